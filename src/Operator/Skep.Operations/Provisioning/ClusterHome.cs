using Skep.Client;
using Skep.Hosts;
using Skep.Machines;
using YamlDotNet.RepresentationModel;

namespace Skep.Operations.Provisioning;

/// <summary>
/// The clusters of this folder, in belt's layout: .skep/NAME/config.yaml has the driver and its settings, .skep/active names the chosen cluster, and .skep/NAME/active its
/// chosen node. Where there is a folder .belt, that one is used. What belongs to the cluster itself stands in .skep/NAME/cluster.yaml, as skep up writes it.
/// </summary>
/// <param name="folder">The folder; empty for the one in which the user is.</param>
public sealed class ClusterHome(string folder)
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    public static ClusterHome Here { get; } = new("");

    private string Root => Directory.Exists(Path.Combine(folder, ".belt")) ? Path.Combine(folder, ".belt") : Path.Combine(folder, ".skep");

    /// <summary>The file that describes the cluster, where the user names none.</summary>
    public string DefaultFile => File.Exists(Path.Combine(folder, "cluster.yaml")) || Active is not { } name ? Path.Combine(folder, "cluster.yaml") : FileOf(name);

    public IReadOnlyList<string> Names =>
        Directory.Exists(Root) ? [.. Directory.EnumerateDirectories(Root).Where(folder => File.Exists(Path.Combine(folder, "config.yaml"))).Select(folder => Path.GetFileName(folder)).Order(StringComparer.Ordinal)] : [];

    /// <summary>The chosen cluster; null if there is none.</summary>
    public string? Active => Read(Path.Combine(Root, "active"), "cluster") is { } name && File.Exists(ConfigOf(name)) ? name : null;

    /// <exception cref="CommandException">No cluster is chosen.</exception>
    public string Chosen => Active ?? throw new NoMachineException(Names.Count == 0
        ? "no machine template in this directory. To create one: skep machine template create NAME --driver digitalocean"
        : $"no machine template is selected. Run 'skep machine template use NAME' with one of: {string.Join(", ", Names)}");

    public void Use(string cluster)
    {
        if (!Names.Contains(cluster))
            throw new CommandException(
                $"no such machine template: {cluster}. Available: {string.Join(", ", Names.DefaultIfEmpty("none"))}");
        Write(Path.Combine(Root, "active"), "cluster", cluster);
    }

    /// <summary>The node of a cluster to which docker commands go; null if none is chosen.</summary>
    public string? ActiveNode(string cluster) => Read(Path.Combine(Root, cluster, "active"), "host");

    public void UseNode(string cluster, string node) => Write(Path.Combine(Root, cluster, "active"), "host", node);

    public string ConfigOf(string cluster) => Path.Combine(Root, cluster, "config.yaml");

    public string FileOf(string cluster) => Path.Combine(Root, cluster, "cluster.yaml");

    /// <exception cref="CommandException">The template is damaged, or names no driver.</exception>
    public (string Driver, MachineTemplate Template) TemplateOf(string cluster)
    {
        var templates = MachineTemplate.Parse(TextFile.Read(ConfigOf(cluster)), ConfigOf(cluster));
        return templates.Count > 0 ? (templates.First().Key, templates.First().Value) : throw new CommandException($"{ConfigOf(cluster)} names no driver");
    }

    public void Save(string cluster, string driver, MachineTemplate template)
    {
        Directory.CreateDirectory(Path.Combine(Root, cluster));
        // It may hold a token that somebody asked to keep.
        TextFile.Write(ConfigOf(cluster), template.Write(driver), OwnerOnly);
    }

    /// <summary>Groups of machines in a cluster's file take from the template beside it what they do not say themselves.</summary>
    public static IReadOnlyList<MachineGroup> Complete(IReadOnlyList<MachineGroup> groups, string file)
    {
        var home = new ClusterHome(Path.GetFullPath(Path.Combine(file, "../../..")));
        if (groups.Count == 0 || home.ClusterOf(file) is not { } cluster)
            return groups;
        var (driver, template) = home.TemplateOf(cluster);
        return [.. groups.Select(group => group.Driver != driver ? group : group with { Settings = group.Settings.Settings.Aggregate(template, (settings, own) => settings.With(own.Key, own.Value)) })];
    }

    /// <summary>Whether a cluster.yaml is that of one of these clusters.</summary>
    public bool Owns(string file) => ClusterOf(file) is not null;

    private string? ClusterOf(string file)
    {
        var name = Path.GetFileName(Path.GetFullPath(Path.Combine(file, "..")));
        return Path.GetFullPath(FileOf(name)) == Path.GetFullPath(file) && File.Exists(ConfigOf(name)) ? name : null;
    }

    private static string? Read(string file, string key)
    {
        if (!File.Exists(file))
            return null;
        var yaml = new YamlStream();
        yaml.Load(new StringReader(TextFile.Read(file)));
        return yaml.Documents.Count > 0 && yaml.Documents[0].RootNode is YamlMappingNode values && values.Children.TryGetValue(key, out var value) && value is YamlScalarNode { Value.Length: > 0 } text ? text.Value : null;
    }

    private static void Write(string file, string key, string value) => TextFile.Write(file, $"{key}: {value}\n");
}
