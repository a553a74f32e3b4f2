namespace Skep.View.Health;

/// <summary>A config, without its content.</summary>
public sealed record ConfigRow(string Name, IReadOnlyDictionary<string, string> Labels, DateTimeOffset UpdatedAt);

/// <summary>What the conditions are judged from.</summary>
internal sealed class HealthFacts(IReadOnlyList<NodeRow> nodes, IReadOnlyList<ServiceRow> services, DateTimeOffset now)
{
    public DateTimeOffset Now => now;

    public IReadOnlyList<NodeRow> Nodes => nodes;

    public IReadOnlyList<ServiceRow> Services => services;

    public Dictionary<string, NodeRow> NodesById => field ??= nodes.ToDictionary(node => node.Id);

    public Dictionary<string, ServiceRow> ServicesById { get; } = services.ToDictionary(service => service.Id);

    /// <summary>Skep's own services are under the empty name.</summary>
    public ILookup<string, ServiceRow> Applications { get; } = services.ToLookup(service => service.Application);

    /// <summary>That of the reader; empty for the whole cluster.</summary>
    public required string Namespace { get; init; }

    /// <summary>By skep cluster pause.</summary>
    public required bool IsPaused { get; init; }

    public required ReleaseRecords Releases { get; init; }

    public required DataTroubles Data { get; init; }

    /// <summary>Why the tasks of a service do not run, by its ID.</summary>
    public required ILookup<string, Trouble> Causes { get; init; }

    public required Func<string, IEnumerable<TaskRow>> TasksOfService { get; init; }

    public required Func<string, IEnumerable<TaskRow>> TasksOnNode { get; init; }

    /// <summary>Costs a look at the service's tasks.</summary>
    public required Func<ServiceRow, ServiceCase> CaseOf { get; init; }

    /// <summary>An admin sees the objects of a namespace with its name behind an @.</summary>
    public static (string Name, string Suffix) Split(string name) =>
        name.LastIndexOf('@') is >= 0 and var at ? (name[..at], name[at..]) : (name, "");

    /// <summary>A skep command between backticks, with the namespace that the suffix names.</summary>
    public static string Skep(string suffix, string arguments) => suffix.Length == 0 ? $"`skep {arguments}`" : $"`SKEP_NAMESPACE={suffix[1..]} skep {arguments}`";

    public ServiceRow? Named(string name) => Applications[""].FirstOrDefault(service => service.Name == name);

    /// <returns>The ID if no node has it.</returns>
    public string NodeName(string id) => NodesById.GetValueOrDefault(id)?.Name ?? id;

    public List<TaskRow> RunningTasks(ServiceRow service) =>
        [.. TasksOfService(service.Id).Where(task => task is { State: "running", DesiredState: "running" })];

    public string Ago(DateTimeOffset time) => $"{ServiceTroubles.Ago(now - time)} ago";
}
