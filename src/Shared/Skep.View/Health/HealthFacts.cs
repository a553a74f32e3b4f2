using Skep.Routes;

namespace Skep.View.Health;

/// <summary>A config, without its content.</summary>
public sealed record ConfigRow(string Name, IReadOnlyDictionary<string, string> Labels, DateTimeOffset UpdatedAt);

/// <summary>What the conditions are judged from.</summary>
internal sealed class HealthFacts(IReadOnlyList<NodeRow> nodes, IReadOnlyList<ServiceRow> services, DateTimeOffset now)
{
    public DateTimeOffset Now => now;

    public IReadOnlyList<NodeRow> Nodes => nodes;

    public IReadOnlyList<ServiceRow> Services => services;

    public required Dictionary<string, NodeRow> NodesById { get; init; }

    public Dictionary<string, ServiceRow> ServicesById { get; } = services.ToDictionary(service => service.Id);

    /// <summary>Skep's own services are under the empty name.</summary>
    public ILookup<string, ServiceRow> Applications { get; } = services.ToLookup(service => service.Application);

    /// <summary>That of the reader; empty for the whole cluster.</summary>
    public required string Namespace { get; init; }

    /// <summary>By skep cluster pause.</summary>
    public required bool IsPaused { get; init; }

    /// <summary>Whether the cluster is the copy of a recovery drill.</summary>
    public required bool IsDrill { get; init; }

    public required bool IsSkep { get; init; }

    public required IReadOnlyList<ManagerRow> Managers { get; init; }

    public required IReadOnlyList<ConfigRow> Configs { get; init; }

    public required IReadOnlyList<ScheduleRow> Schedules { get; init; }

    /// <summary>How the last commit of each followed repository stands.</summary>
    public required IReadOnlyList<Problem> Repositories { get; init; }

    /// <summary>Null unless the cluster backs itself up.</summary>
    public required BackupState? ClusterBackup { get; init; }

    public required IReadOnlyList<Problem> FullNetworks { get; init; }

    public required IEnumerable<NetworkUse> NetworkUses { get; init; }

    /// <summary>Reads the routes of a namespace, by the suffix of its objects.</summary>
    public required Func<string, Addresses> ReadAddresses { get; init; }

    /// <summary>The conditions that <see cref="ConditionTable"/> has judged so far.</summary>
    public IReadOnlyList<Condition> Judged { get; set; } = [];

    public required ReleaseRecords Releases { get; init; }

    public ClusterConditions Cluster => field ??= new(this);

    /// <summary>The cluster and each namespace have their own. One that routes need is listed even if it does not run.</summary>
    public IReadOnlyList<ProxyConditions> Proxies => field ??=
    [
        .. services.Where(service => service.Labels.ContainsKey(RouteLabels.Ports) || Split(service.Name).Name == EdgeNames.Edge)
            .GroupBy(service => Split(service.Name).Suffix)
            .Select(routed => new ProxyConditions(this, routed.Key, [.. routed])),
    ];

    public required DataProblems Data { get; init; }

    /// <summary>Why the tasks of a service do not run, by its ID.</summary>
    public required ILookup<string, Problem> Causes { get; init; }

    public required Func<string, IEnumerable<TaskRow>> TasksOfService { get; init; }

    public required Func<string, IEnumerable<TaskRow>> TasksOnNode { get; init; }

    /// <summary>Costs a look at the service's tasks.</summary>
    public required Func<ServiceRow, ServiceCase> CaseOf { get; init; }

    /// <summary>An admin sees the objects of a namespace with its name behind an @.</summary>
    public static (string Name, string Suffix) Split(string name) =>
        name.LastIndexOf('@') is >= 0 and var at ? (name[..at], name[at..]) : (name, "");

    /// <summary>The IDs of the services that have a problem already.</summary>
    public HashSet<string> Explained() =>
        [.. Judged.SelectMany(condition => condition.Causes).Where(cause => !cause.IsAboutData).Select(cause => cause.Subject.Id)];

    public ServiceRow? Named(string name) => Applications[""].FirstOrDefault(service => service.Name == name);

    /// <returns>The ID if no node has it.</returns>
    public string NodeName(string id) => NodesById.GetValueOrDefault(id)?.Name ?? id;

    public List<TaskRow> RunningTasks(ServiceRow service) =>
        [.. TasksOfService(service.Id).Where(task => task.IsServing())];

    public string Ago(DateTimeOffset time) => $"{ServiceProblems.Ago(now - time)} ago";
}
