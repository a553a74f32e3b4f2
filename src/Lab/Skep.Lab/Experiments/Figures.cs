using System.Text.Json;
using System.Text.Json.Serialization;

namespace Skep.Lab.Experiments;

/// <summary>The outcome of an experiment. The JSON has these names in snake case. Scripts rely on them, and docs/internals/lab.md lists them.</summary>
internal sealed record Figures
{
    public required string Experiment { get; init; }

    /// <summary>"skep" or "dockerd".</summary>
    public required string Peer { get; init; }

    public required int Nodes { get; init; }

    public required int Tasks { get; init; }

    public required int Managers { get; init; }

    public int Sites { get; init; } = 1;

    public required int Seed { get; init; }

    /// <summary>Whether all tasks were RUNNING before the time limit.</summary>
    public bool Reached { get; init; }

    /// <summary>What the experiment was doing when the time limit ended it; null when it ended by itself.</summary>
    public string? EndedWhile { get; init; }

    public long NodesJoined { get; init; }

    /// <summary>The time from the first agent to the last; null when not all joined.</summary>
    public double? JoinedS { get; init; }

    public double JoinsPerS { get; init; }

    /// <summary>How long it took to create all networks, one after the other; null without networks.</summary>
    public double? NetworksMadeS { get; init; }

    /// <summary>The time from the first service on a network of its own until the tasks of all ran.</summary>
    public double? NetworksRunningS { get; init; }

    /// <summary>How long the scale command itself took.</summary>
    public double? ScaleMs { get; init; }

    /// <summary>The time from the scale command until all tasks were RUNNING, as <c>docker service ls</c> counts; null when that was not reached.</summary>
    public double? RunningS { get; init; }

    /// <summary>The same for two thirds of the tasks: those whose nodes keep their sessions when one of three managers is killed.</summary>
    public double? TwoThirdsRunningS { get; init; }

    /// <summary>How many tasks were RUNNING at the end.</summary>
    public long TasksRunning { get; init; }

    /// <summary>How many tasks were taken from engines although they should run, or were not RUNNING any more a moment after all were.</summary>
    public long TasksLost { get; init; }

    /// <summary>How many tasks were stopped or removed on a node that never failed.</summary>
    public long TasksDisplaced { get; init; }

    /// <summary>How many engines the managers marked as down. None has failed.</summary>
    public int NodesFalselyDown { get; init; }

    /// <summary>How many tasks were started again on the same engine.</summary>
    public long TasksRestarted { get; init; }

    /// <summary>The time from the kill of the leader to the first acknowledged write that was sent after it.</summary>
    public double? FailoverS { get; init; }

    /// <summary>How many tasks were RUNNING when the leader was killed.</summary>
    public long? KilledAtRunning { get; init; }

    /// <summary>How many services were created around the kill with an acknowledgement.</summary>
    public int WritesAcknowledged { get; init; }

    /// <summary>How many of these were missing at the end.</summary>
    public int WritesLost { get; init; }

    /// <summary>The longest time, during the burst, from the command that created a service of one replica until it ran.</summary>
    public double? ProbeRunningS { get; init; }

    /// <summary>The same for services that were created after writes had resumed.</summary>
    public double? ProbeAfterKillS { get; init; }

    /// <summary>How many such services were created.</summary>
    public int Probes { get; init; }

    public double? ServiceLsMsP50 { get; init; }

    public double? ServiceLsMsP99 { get; init; }

    public double? ServiceLsMsMax { get; init; }

    public double? NodeLsMsP50 { get; init; }

    public double? NodeLsMsP99 { get; init; }

    public double? NodeLsMsMax { get; init; }

    /// <summary>How many reads failed during the burst.</summary>
    public int ApiErrors { get; init; }

    /// <summary>The CPU time of all managers while the nodes were idle, in percent of one core; null when that was not measured.</summary>
    public double? IdleManagerCpuPercent { get; init; }

    /// <summary>The user and system time of all managers since their start.</summary>
    public double ManagerCpuS { get; init; }

    /// <summary>The same from the scale command on.</summary>
    public double ManagerCpuBurstS { get; init; }

    public double AgentsCpuS { get; init; }

    public double AgentsCpuBurstS { get; init; }

    /// <summary>The peak of the manager that used the most memory.</summary>
    public double ManagerRssMb { get; init; }

    public double AgentsRssMb { get; init; }

    /// <summary>How much was written to the logs of all managers, in MB of 2^20 bytes.</summary>
    public double LogMb { get; init; }

    /// <summary>How LogMb was measured.</summary>
    public required string LogMeasured { get; init; }

    public double SnapshotMb { get; init; }

    public long LateHeartbeats { get; init; }

    public long Reconnects { get; init; }

    /// <summary>How the agents report statuses.</summary>
    public string StatusCalls { get; init; } = "";

    public required string StartLatencyS { get; init; }

    public required int Processors { get; init; }

    /// <summary>The CPU limit of each manager; null for none.</summary>
    public double? ManagerCpus { get; init; }

    /// <summary>See <see cref="HandshakeCost"/>.</summary>
    public double TlsHandshakeMs { get; init; }

    /// <summary>The machine's load average before the experiment, which shows what else was running.</summary>
    public required double LoadAverage { get; init; }

    /// <summary>Whether the goal was reached, nothing was lost that had been acknowledged or had run, and nothing was evicted.</summary>
    [JsonIgnore]
    public bool IsGood => Reached && TasksLost == 0 && WritesLost == 0 && TasksDisplaced == 0 && NodesFalselyDown == 0;

    public string ToJson() => JsonSerializer.Serialize(this, FiguresJson.Default.Figures);

    /// <summary>The names and values of the JSON, in its order, without those that are null.</summary>
    public IReadOnlyList<(string Name, string Value)> Rows() =>
        [.. JsonSerializer.SerializeToNode(this, FiguresJson.Default.Figures)!.AsObject().Where(p => p.Value is not null).Select(p => (p.Key, p.Value!.ToString()))];
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(Figures))]
internal sealed partial class FiguresJson : JsonSerializerContext;
