using System.Text.Json.Nodes;
using Skep.Compose;
using Skep.Compose.Model;
using YamlDotNet.RepresentationModel;

namespace Skep.Operations.Sources;

/// <summary>Skep's own lines in a service. As JSON, docker compose leaves them out, like all keys of a service that begin with x-.</summary>
internal static class ComposeExtensions
{
    private const string Ports = "x-ports";
    private const string Replicated = Docker.ReplicaLabels.ComposeKey;

    /// <summary>Each x-NAME is another way to write the labels skep.NAME and skep.NAME.KEY.</summary>
    private static readonly string[] s_labels = ["backup", "schedule", "scale", "rebalance", "affinity", "priority"];

    /// <param name="yaml">The project as docker compose prints it.</param>
    /// <exception cref="FormatException">One has the wrong form.</exception>
    public static void Add(Project project, string yaml)
    {
        var stream = new YamlStream();
        stream.Load(new StringReader(yaml));
        foreach (var (name, service) in project.Services)
        {
            if (stream.Documents[0].RootNode["services"][name] is not YamlMappingNode { Children: var settings })
                continue;
            string[] topLevel = [Translation.DataFoldersKey, Translation.IsolationKey, Docker.MountStorage.ComposeKey];
            if (Array.Find(topLevel, key => settings.ContainsKey(key)) is { } misplaced)
                throw new FormatException(
                    $"services.{name}.{misplaced} belongs at the top level of the file, beside services");
            if (settings.ContainsKey(Replicated))
                throw new FormatException($"services.{name}.{Replicated} belongs to a volume, under the top-level key volumes");
            RefuseMistakes($"services.{name}", settings);
            if (settings.TryGetValue(Ports, out var addresses))
                service.Addresses = Words(addresses) ?? throw new FormatException(
                    $"services.{name}.{Ports} must be a list, such as {Ports}: [\"app.example.com:8000/https\"]");
            foreach (var key in s_labels.Where(key => settings.ContainsKey($"x-{key}")))
                AddLabels(service.SkepLabels, $"skep.{key}", settings[$"x-{key}"], $"services.{name}.x-{key}");
            MoveFolders(service, $"services.{name}.x-backup.folders");
        }
        foreach (var (name, volume) in project.Volumes ?? new Dictionary<string, Volume?>())
        {
            if (volume is not null && stream.Documents[0].RootNode["volumes"][name] is YamlMappingNode { Children: var settings })
                volume.ReplicatedSize = ReplicatedSizeOf($"volumes.{name}", settings);
        }
    }

    /// <summary>With a misspelled key, the volume would silently have one copy.</summary>
    private static string? ReplicatedSizeOf(string place, IDictionary<YamlNode, YamlNode> settings)
    {
        if (settings.Keys.Select(key => $"{key}").FirstOrDefault(key => Docker.Spelling.Correct(key, [Replicated]) is not null)
            is { } wrong)
            throw new FormatException($"{place}.{wrong} is unknown: did you mean {Replicated}?");
        return !settings.TryGetValue(Replicated, out var value) ? null
            : value is YamlMappingNode { Children: { Count: 1 } keys } && keys.TryGetValue("size", out var size) ? $"{size}"
            : throw new FormatException($"{place}.{Replicated} takes only a size, such as {Replicated}: {{size: 20G}}");
    }

    /// <summary>The folders of x-backup have a label of their own. Alone, they ask for the default schedule.</summary>
    private static void MoveFolders(Service service, string place)
    {
        if (!service.SkepLabels.Remove($"{Docker.VolumeLabels.Policy}.folders", out var value))
            return;
        List<string> paths = value.StartsWith('[') ? [.. JsonNode.Parse(value)!.AsArray().Select(path => $"{path}")] : [value];
        if (paths.Find(path => path.Contains(Docker.MountStorage.PathSeparator, StringComparison.Ordinal)) is { } wrong)
            throw new FormatException($"{place}: '{wrong}' has a colon. List only the path on the host, such as /srv/pg");
        if (paths.Count > 0)
            service.SkepLabels[Docker.SavedFolder.Label] = string.Join(Docker.MountStorage.PathSeparator, paths);
        var labels = new[] { service.Labels, service.Deploy?.Labels, service.SkepLabels };
        if (!labels.Any(some => some?.Keys.Any(Docker.VolumeLabels.IsPolicy) == true))
            service.SkepLabels[Docker.VolumeLabels.Policy] = "daily";
    }

    /// <summary>Compose accepts any x- key, so a job with a misplaced or misspelled schedule would run at once.</summary>
    private static void RefuseMistakes(string place, IDictionary<YamlNode, YamlNode> settings)
    {
        string[] known = [.. s_labels, Ports[2..]];
        static IEnumerable<string> Extensions(IEnumerable<YamlNode> keys) =>
            keys.Select(key => $"{key}").Where(key => key.StartsWith("x-", StringComparison.Ordinal)).Select(key => key[2..]);
        foreach (var key in Extensions(settings.Keys))
        {
            if (Docker.Spelling.Correct(key, known) is { } meant)
                throw new FormatException($"{place}.x-{key} is unknown: did you mean x-{meant}?");
        }
        if (settings.TryGetValue("deploy", out var deploy) && deploy is YamlMappingNode inner
            && Extensions(inner.Children.Keys).FirstOrDefault(key => known.Contains(Docker.Spelling.Correct(key, known) ?? key)) is { } misplaced)
            throw new FormatException($"{place}.deploy.x-{misplaced} belongs in the service itself, beside deploy");
    }

    /// <summary>The keys of a mapping are joined by dots, and a list is written as JSON.</summary>
    private static void AddLabels(Dictionary<string, string> labels, string label, YamlNode value, string place)
    {
        switch (value)
        {
            case YamlScalarNode { Value: null or "" or "null" } or YamlMappingNode { Children.Count: 0 }:
                throw new FormatException($"{place} has no value");
            case YamlMappingNode mapping:
                foreach (var (key, inner) in mapping)
                    AddLabels(labels, $"{label}.{key}", inner, $"{place}.{key}");
                break;
            case YamlScalarNode:
                labels[label] = $"{value}";
                break;
            default:
                labels[label] = new JsonArray([.. (Words(value) ?? throw new FormatException(
                    $"{place} must be a list of strings")).Select(word => (JsonNode)word)]).ToJsonString();
                break;
        }
    }

    private static List<string>? Words(YamlNode node) => node is YamlSequenceNode list && list.All(word => word is YamlScalarNode) ? [.. list.Select(word => $"{word}")] : null;
}
