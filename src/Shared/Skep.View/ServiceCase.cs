using Skep.Docker;
using Skep.View.Health;

namespace Skep.View;

/// <summary>A service whose tasks do not simply run, and what is known around it.</summary>
/// <param name="Groups">Its tasks that wait, start or have failed a short time ago.</param>
public sealed record ServiceCase(ServiceRow Service, IReadOnlyList<TaskGroup> Groups, DateTimeOffset Now)
{
    /// <summary>What keeps its waiting tasks from each node. It is called only when tasks wait; an empty list if that is not known.</summary>
    public Func<IReadOnlyList<NodeObstacles>> Obstacles { get; init; } = () => [];

    /// <summary>What it asks for. It is called only when there is something to explain.</summary>
    public Func<ServiceNeeds> Needs { get; init; } = () => ServiceNeeds.None;

    /// <summary>Tells if the node with its data is lost. Then no other node helps: the service would start there without.</summary>
    public Func<Problem?> LostData { get; init; } = () => null;

    /// <summary>Gets a volume's name in its record. Returns null unless that record is in doubt.</summary>
    public Func<string, Problem?> DoubtOf { get; init; } = _ => null;

    /// <summary>The running services that it may call. They are looked up when they are read.</summary>
    public IEnumerable<Dependency> Dependencies { get; init; } = [];

    public IReadOnlyList<NodeRow> Nodes { get; init; } = [];

    /// <summary>All services.</summary>
    public IReadOnlyList<ServiceRow> Services { get; init; } = [];

    /// <summary>Since when its tasks have failed without a longer pause; null if nobody has counted.</summary>
    public DateTimeOffset? FailsSince { get; init; }

    /// <summary>All its tasks: by slot, and the newest first within one. It is called only while the service lacks some.</summary>
    public Func<IEnumerable<TaskRow>> Tasks { get; init; } = () => [];

    /// <summary>The tasks of another service, by its ID. It is called only for those that publish the same host port.</summary>
    public Func<string, IEnumerable<TaskRow>> TasksOf { get; init; } = _ => [];

    /// <summary>Those of its project, the newest first; empty if it belongs to none.</summary>
    public Func<IEnumerable<ReleaseRow>> Releases { get; init; } = () => [];

    /// <summary>Whether to include transient problems, and those that are over.</summary>
    public bool IsVerbose { get; init; }

    /// <summary>Critical if nothing of it works. A task that fails every few seconds runs now and then, and does not count as one that works.</summary>
    public Severity Severity => Service.Wanted > 0 && (Service.Running == 0 || Groups.Where(group => group.Repeats > 1
        || !TaskStates.IsFailure(group.State)).Sum(group => group.Places) >= Service.Wanted) ? Severity.Critical : Severity.Warning;

    internal Problem Problem(Cause cause, string text, Remedy remedy, DateTimeOffset? since = null) =>
        new(cause, Severity, Subject.Of(Service), text, remedy, since);

    /// <summary>Returns, for a node's name, the other services that hold a port there.</summary>
    internal Func<string, IReadOnlyList<string>> HoldersOf(int port)
    {
        var publishers = (
            from other in Services
            let published = other.Publishing(port)
            where other.Id != Service.Id && published is not null
            select (other.Name, Nodes: published is { IsHost: true } ? NodesOf(other) : null)).ToList();
        return node => [.. publishers.Where(other => other.Nodes?.Contains(node) ?? true).Select(other => other.Name)];
    }

    private HashSet<string> NodesOf(ServiceRow service) =>
        [.. TasksOf(service.Id).Where(task => task.State is >= TaskState.Assigned and <= TaskState.Running).Select(task => task.Node)];

    /// <summary>Publishes one of its ports as the next one that no service has.</summary>
    internal Remedy AnotherPort(int port)
    {
        if (Service.Publishing(port) is not { } found)
            return Remedy.None;
        var free = port + 1;
        while (Services.Any(other => other.Publishing(free) is not null))
            free++;
        var rest = $"mode={(found.IsHost ? "host" : "ingress")},target={found.Target}{(found.IsTcp ? "" : $",protocol={found.Protocol}")}";
        return Run.Update(Service.Name, $"--publish-rm {rest} --publish-add {rest},published={free}");
    }
}
