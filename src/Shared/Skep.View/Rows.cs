using System.Collections.ObjectModel;
using System.Text.Json.Serialization;
using Skep.Docker;

namespace Skep.View;

/// <summary>A node as people are shown it.</summary>
/// <param name="Availability">active, pause or drain.</param>
/// <param name="Labels">The node's labels, and those of its engine with "engine." in front.</param>
/// <param name="Cpus">Cores that its engine has.</param>
/// <param name="Memory">Bytes that its engine has.</param>
/// <param name="ReservedCpus">Cores that its tasks reserve.</param>
/// <param name="ReservedMemory">Bytes that its tasks reserve.</param>
/// <param name="Tasks">Tasks that should run there.</param>
/// <param name="Message">What the managers say of its state; empty if nothing.</param>
public sealed record NodeRow(
    string Id,
    string Name,
    NodeState State,
    string Availability,
    ManagerRole Manager,
    string Address,
    string Engine,
    IReadOnlyDictionary<string, string> Labels,
    double Cpus,
    long Memory,
    double ReservedCpus,
    long ReservedMemory,
    int Tasks,
    string Message)
{
    /// <summary>What it uses; null where that is not known.</summary>
    public Usage? Used { get; init; }

    /// <summary>When its state or its settings changed last; null if that is not known.</summary>
    public DateTimeOffset? Since { get; init; }

    /// <summary>When its engine first registered after its last start; null if that is not known.</summary>
    [JsonIgnore]
    public DateTimeOffset? StartedAt { get; init; }

    public bool TakesTasks() => State == NodeState.Ready && Availability == "active";

    public bool IsLost() => State is NodeState.Down or NodeState.Disconnected;

    /// <summary>Makes <see cref="Labels"/>. Pictures of thousands of nodes are made many times a minute, so it copies only what it must.</summary>
    public static IReadOnlyDictionary<string, string> LabelsOf(IReadOnlyDictionary<string, string>? ofNode, IReadOnlyDictionary<string, string>? ofEngine)
    {
        ofNode ??= ReadOnlyDictionary<string, string>.Empty;
        if (ofEngine is not { Count: > 0 })
            return ofNode;
        var all = new Dictionary<string, string>(ofNode);
        foreach (var (name, value) in ofEngine)
            all[$"engine.{name}"] = value;
        return all;
    }
}

/// <summary>A service as people are shown it.</summary>
/// <param name="Mode">replicated, global, replicated-job or global-job.</param>
/// <param name="Stack">The stack that it belongs to; empty for none.</param>
/// <param name="Update">The state of its last update, in stock's words; empty if there was none.</param>
/// <param name="UpdateMessage">What the managers say of that update.</param>
/// <param name="Updated">Running tasks that have the newest spec.</param>
/// <param name="UpdatedAt">When the service was changed last.</param>
/// <param name="Completed">Tasks that have completed and are not started again: those of a job, and those whose restart policy wants it so.</param>
public sealed record ServiceRow(
    string Id,
    string Name,
    string Image,
    string Mode,
    string Stack,
    long Running,
    long Wanted,
    IReadOnlyList<PublishedPort> Ports,
    string Update,
    string UpdateMessage,
    long Updated,
    DateTimeOffset UpdatedAt,
    long Completed = 0)
{
    /// <summary>Constraints that no node can ever meet (see <see cref="PlacementKeys"/>).</summary>
    public IReadOnlyList<string> Impossible { get; init; } = [];

    /// <summary>Where the cluster's edges take requests for it, like https://app.example.com.</summary>
    public IReadOnlyList<string> Addresses { get; init; } = [];

    /// <summary>What its running tasks run, the most frequent first. Only there when one service is asked for.</summary>
    public IReadOnlyList<ImageUse> Images { get; init; } = [];

    /// <summary>What its tasks use together; null where that is not known.</summary>
    public Usage? Used { get; init; }

    [JsonIgnore]
    public IReadOnlyDictionary<string, string> Labels { get => field ?? ReadOnlyDictionary<string, string>.Empty; init; }

    /// <summary>Whether its tasks run only when its schedule is due.</summary>
    public bool IsScheduled { get; init; }

    /// <summary>Its stack, or else its own name. Empty for Skep's own services and for those of skep run.</summary>
    public string Application => (Stack.Length > 0 ? Stack : Name) is var name
        && !name.StartsWith("skep-", StringComparison.Ordinal) && !Labels.ContainsKey(RecordLabels.RunProject) ? name : "";

    /// <returns>The entry of <see cref="Ports"/> with that published port; null if there is none.</returns>
    public PublishedPort? Publishing(long port) => Ports.FirstOrDefault(one => one.Published == port);

    [JsonIgnore]
    public bool IsJob => IsScheduled || Mode.EndsWith("-job", StringComparison.Ordinal);

    /// <summary>Whether it has all the tasks that it should have. A job's tasks come and go.</summary>
    [JsonIgnore]
    public bool IsWhole => IsJob || Running + Completed >= Wanted;

    /// <summary>Whether all that it had to do is done.</summary>
    [JsonIgnore]
    public bool HasEnded => Running == 0 && Completed > 0 && (IsJob ? Wanted == 0 : IsWhole);

    [JsonIgnore]
    public bool IsStandingStill => Update is "paused" or "rollback_paused";

    /// <summary>good, warning or critical; change while it is updated, and off if nothing of it should run any more.</summary>
    public string Health =>
        IsStandingStill || !IsWhole ? Running == 0 ? "critical" : "warning"
        : Update is "updating" or "rollback_started" ? "change"
        : HasEnded || (Wanted == 0 && !IsJob) ? "off"
        : "good";

    /// <summary>How many of its tasks run, as lists say it.</summary>
    public string Standing => string.Create(System.Globalization.CultureInfo.InvariantCulture, $"{(HasEnded ? $"{Completed:N0} done" : IsJob ? $"{Completed:N0} done, {Running:N0} running" : $"{Running:N0} of {Wanted:N0}")}");
}

/// <param name="Tasks">How many tasks run this image.</param>
public sealed record ImageUse(string Image, int Tasks);

/// <summary>The services of a stack together.</summary>
/// <param name="Whole">Services with as many running tasks as they should have.</param>
public sealed record StackRow(string Name, int Services, int Whole, long Running, long Wanted)
{
    /// <summary>What it follows, and how the last commit stands; null if it follows nothing.</summary>
    public string? Repository { get; init; }

    /// <summary>What its tasks use together; null where that is not known.</summary>
    public Usage? Used { get; init; }
}

/// <summary>A task as people are shown it.</summary>
/// <param name="Name">Like web.2, or web.NODEID for a global service.</param>
/// <param name="Node">The node's name; empty while it has none.</param>
/// <param name="Since">When it reached its state.</param>
/// <param name="Error">Why it waits or has failed; empty if there is nothing to say.</param>
public sealed record TaskRow(
    string Id,
    string Name,
    string ServiceId,
    string Service,
    string NodeId,
    string Node,
    string Image,
    TaskState State,
    TaskState DesiredState,
    DateTimeOffset Since,
    string Error,
    int? ExitCode,
    string? ContainerId)
{
    public DateTimeOffset Created { get; init; }

    /// <summary>What it uses; null where that is not known.</summary>
    public Usage? Used { get; init; }

    /// <summary>Whether it runs, and is meant to go on running.</summary>
    public bool IsServing() => State == TaskState.Running && DesiredState == TaskState.Running;

    /// <summary>Whether the managers have told it to stop.</summary>
    public bool IsGivenUp() => DesiredState is TaskState.Shutdown or TaskState.Remove;
}

/// <summary>A swarm network with its addresses.</summary>
/// <param name="Size">Addresses for tasks, services and nodes; 0 where it is not known.</param>
public sealed record NetworkRow(string Id, string Name, string Driver, string Subnet, long Size, long Used, bool IsIngress)
{
    /// <summary>The flags with which docker makes another one like it; empty for none.</summary>
    [JsonIgnore]
    public string Options { get; init; } = "";

    /// <summary>How many addresses a subnet has for containers; null if it is none of IPv4. Its first and last one and the gateway's are taken.</summary>
    public static long? AddressesIn(string subnet) =>
        System.Net.IPNetwork.TryParse(subnet, out var network) && network.BaseAddress.AddressFamily == System.Net.Sockets.AddressFamily.InterNetwork ? Math.Max(0, (1L << (32 - network.PrefixLength)) - 3) : null;

    public static string OptionsOf(bool isAttachable, bool isInternal, bool isEncrypted) => $"{(isAttachable ? " --attachable" : "")}{(isInternal ? " --internal" : "")}{(isEncrypted ? " --opt encrypted" : "")}";
}

/// <summary>A part of a long list.</summary>
/// <param name="Total">How many rows the filter lets through.</param>
public sealed record RowPage<T>(int Total, IReadOnlyList<T> Rows);

/// <summary>Which rows of a list are wanted.</summary>
/// <param name="Filter">Words that must all stand in a row, in any column; a word with a "-" in front must not. Empty for every row.</param>
/// <param name="Service">Only tasks of this service, by id, or only this service in a list of services; empty for all.</param>
/// <param name="Node">Only tasks of this node, by id, or only this node in a list of nodes; empty for all.</param>
/// <param name="Faults">Only rows with something wrong.</param>
/// <param name="Skip">How many rows come before the first one that is wanted.</param>
/// <param name="Sort">The column that the list is sorted by (<see cref="RowOrder"/>); with a "-" in front, the other way round. Empty for the list's own order.</param>
/// <param name="Stack">Only services of this stack, or only this stack in a list of stacks, by name; empty for all.</param>
public sealed record RowQuery(string Filter = "", string Service = "", string Node = "", bool Faults = false, int Skip = 0, int Take = 100, string Sort = "", string Stack = "")
{
    /// <summary>Whether Skep's own services, secrets and configs are left out.</summary>
    public bool HidesSystem { get; init; }

    /// <summary>No answer has more rows than this.</summary>
    public const int MaxTake = 1000;
}
