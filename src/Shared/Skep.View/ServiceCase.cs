using System.Globalization;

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
    public Func<Trouble?> LostData { get; init; } = () => null;

    public IReadOnlyList<NodeRow> Nodes { get; init; } = [];

    /// <summary>All services.</summary>
    public IReadOnlyList<ServiceRow> Services { get; init; } = [];

    /// <summary>Since when its tasks have failed without a longer pause; null if nobody has counted.</summary>
    public DateTimeOffset? FailsSince { get; init; }

    /// <summary>All its tasks: by slot, and the newest first within one. It is called only while the service lacks some.</summary>
    public Func<IEnumerable<TaskRow>> Tasks { get; init; } = () => [];

    /// <summary>Whether also that is told which will probably mend itself, or has done so.</summary>
    public bool TellsAll { get; init; }

    /// <summary>Critical if nothing of it works. A task that fails every few seconds runs now and then, and does not count as one that works.</summary>
    public string Severity => Service.Wanted > 0 && (Service.Running == 0 || Groups.Where(group => group.Repeats > 1 || !TaskStates.IsFailure(group.State)).Sum(group => group.Places) >= Service.Wanted) ? "critical" : "warning";

    internal Trouble Trouble(string text, string remedy = "", DateTimeOffset? since = null) => new(Severity, "service", Service.Id, Service.Name, text, remedy, Since: since);

    /// <param name="cause">See <see cref="View.Trouble.Cause"/>.</param>
    /// <param name="task">The task that explains it, if its container ever ran.</param>
    internal Trouble Failure(string text, string remedy, DateTimeOffset? since, string cause, TaskRow task) => Trouble(text, remedy, since) with { Cause = cause, LogOf = task.ContainerId is null ? null : task.Id };

    /// <summary>Other services that publish a port.</summary>
    internal IReadOnlyList<string> HoldersOf(string port) =>
        [.. Services.Where(other => other.Id != Service.Id && other.Ports.Any(published => published.Contains($":{port}->", StringComparison.Ordinal))).Select(other => other.Name)];

    /// <summary>Publishes one of its ports as the next one that no service has.</summary>
    internal string AnotherPort(string port)
    {
        // Like host:80->8080/tcp.
        if (!int.TryParse(port, CultureInfo.InvariantCulture, out var number) || Service.Publishing(number) is not { } found)
            return "";
        do
            number++;
        while (Services.Any(other => other.Publishing(number) is not null));
        var target = found[(found.IndexOf("->", StringComparison.Ordinal) + 2)..].Split('/');
        var mode = found.StartsWith("host", StringComparison.Ordinal) ? "host" : "ingress";
        var rest = $"mode={mode},target={target[0]}{(target[^1] == "tcp" ? "" : $",protocol={target[^1]}")}";
        return $"`docker service update --publish-rm {rest} --publish-add {rest},published={number} {Service.Name}`";
    }
}
