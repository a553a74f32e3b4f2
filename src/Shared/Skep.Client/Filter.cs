using System.Text.Json;
using Skep.Docker;
using Skep.Docker.Json;

namespace Skep.Client;

/// <summary>A filter of the API's lists. An object must match all labels, and one value of each other key.</summary>
public readonly record struct Filter(string Key, string Value)
{
    /// <summary>Tasks that the managers want to run.</summary>
    public static Filter DesiredRunning => new("desired-state", TaskState.Running.Name());

    public static Filter Managers => new("role", SwarmRole.Manager.ToString());

    public static Filter SwarmScope => new("scope", "swarm");

    public static Filter Name(string prefix) => new("name", prefix);

    public static Filter Id(string prefix) => new("id", prefix);

    public static Filter Label(string key) => new("label", key);

    public static Filter Label(string key, string value) => Label($"{key}={value}");

    public static Filter Stack(string name) => Label(DockerLabels.Stack, name);

    /// <param name="label">KEY or KEY=VALUE.</param>
    public static Filter NodeLabel(string label) => new("node.label", label);

    /// <summary>The tasks of a service. The API answers 404 if there is no such service.</summary>
    public static Filter Service(string idOrName) => new("service", idOrName);

    /// <summary>The tasks on a node.</summary>
    public static Filter Node(string idOrName) => new("node", idOrName);

    public static Filter Runtime(string runtime) => new("runtime", runtime);

    public static Filter Driver(string driver) => new("driver", driver);

    /// <summary>The containers that mount a volume.</summary>
    public static Filter Volume(string name) => new("volume", name);

    /// <summary>The images whose name matches a pattern.</summary>
    public static Filter Reference(string pattern) => new("reference", pattern);

    /// <summary>The events of one kind of object.</summary>
    public static Filter Type(string kind) => new("type", kind);

    internal static string AddTo(string path, Filter[] filters) =>
        filters.Length == 0 ? path : $"{path}{(path.Contains('?', StringComparison.Ordinal) ? '&' : '?')}{Query(filters)}";

    /// <summary>The query parameter <c>filters=…</c>.</summary>
    public static string Query(params IEnumerable<Filter> filters)
    {
        var byKey = filters.GroupBy(filter => filter.Key, filter => filter.Value)
            .ToDictionary(group => group.Key, group => group.ToList());
        var json = JsonSerializer.Serialize(byKey, GoJson.TypeOf<Dictionary<string, List<string>>>());
        return "filters=" + Uri.EscapeDataString(json);
    }
}
