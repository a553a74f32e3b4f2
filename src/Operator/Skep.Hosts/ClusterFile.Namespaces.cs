using Skep.Hosts.Namespaces;
using YamlDotNet.RepresentationModel;

namespace Skep.Hosts;

public static partial class ClusterFile
{
    private static readonly string[] NamespaceKeys = ["cpus", "memory", "tasks", "max-priority", "allow"];

    /// <summary>Reads the key "namespaces". Those that no host names share the common nodes.</summary>
    /// <param name="node">Null if the file has no such key.</param>
    private static List<Types.NamespaceSpec> NamespacesOf(YamlNode? node, ClusterSpec spec, Reader reader)
    {
        var withNodes = spec.Hosts.Select(host => host.Labels).Concat(spec.Groups.Select(group => group.Labels)).Select(labels => labels.GetValueOrDefault(DockerLabels.Namespace)).OfType<string>().ToHashSet();
        var all = reader.Mapping(node, "namespaces");
        if (withNodes.Except(all.Keys).FirstOrDefault() is { } unknown)
            throw new CommandException(
                $"hosts use the namespace '{unknown}', which is not defined. Add it: namespaces: {{{unknown}: {{}}}}");
        if (all.Count > 0 && spec.HasStockManagers)
            throw reader.Wrong(node!, "Docker's built-in managers (stock: true) do not support namespaces. "
                + "Remove namespaces, or migrate to Skep's managers: skep cluster adopt");
        return [.. all.Select(space =>
        {
            var rules = reader.Mapping(space.Value, "a namespace", NamespaceKeys);
            long Limit(string key, Func<string, long> read) => rules.TryGetValue(key, out var value) && reader.Text(value) is var text ? reader.Try(value, () => read(text)) : 0;
            return new Types.NamespaceSpec
            {
                Name = space.Key,
                OwnNodes = withNodes.Contains(space.Key),
                Limits = new() { NanoCPUs = Limit("cpus", NamespaceLimits.NanoCpus), MemoryBytes = Limit("memory", NamespaceLimits.MemoryBytes), Tasks = Limit("tasks", NamespaceLimits.Tasks) },
                MaxPriority = (int)Limit("max-priority", text => NamespaceLimits.MaxPriority(text)),
                Allow = rules.TryGetValue("allow", out var allow) ? [.. (allow is YamlScalarNode { Value.Length: > 0 } ? [allow] : reader.List(allow)).Select(reader.Text)] : [],
            };
        })];
    }
}
