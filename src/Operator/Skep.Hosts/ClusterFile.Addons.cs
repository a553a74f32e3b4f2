using Skep.Hosts.Addons;
using YamlDotNet.RepresentationModel;

namespace Skep.Hosts;

public static partial class ClusterFile
{
    private static List<AddonSpec> AddonsOf(YamlNode? node, Reader reader) =>
    [
        .. reader.Mapping(node, "addons", [.. Addon.All.Select(addon => addon.Key)])
            .Select(entry => AddonOf(Addon.All.First(addon => addon.Key == entry.Key), entry.Value, reader)),
    ];

    private static AddonSpec AddonOf(Addon addon, YamlNode node, Reader reader)
    {
        if (node is YamlScalarNode)
        {
            return reader.Text(node) switch
            {
                "" or "true" or "True" or "TRUE" => new(addon, IsWanted: true, []),
                "false" or "False" or "FALSE" => addon.Down is not null ? new(addon, IsWanted: false, [])
                    : throw reader.Wrong(node, $"{addon.Title} cannot be turned off here: skep starts it whenever it is needed"),
                var text => throw reader.Wrong(node, $"{addon.Key} must be true, false, or the options of 'skep {addon.Up}', not '{text}'"),
            };
        }
        // The commands take an empty value for an empty list.
        IEnumerable<string> Values(YamlNode value) =>
            value is YamlSequenceNode list ? list.Children.Select(reader.Text).DefaultIfEmpty("") : [reader.Text(value)];
        var options = reader.Mapping(node, addon.Key).SelectMany(option => Values(option.Value), (option, value) => (option.Key, value));
        return new(addon, IsWanted: true, [.. options]);
    }
}
