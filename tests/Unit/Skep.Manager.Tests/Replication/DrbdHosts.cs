using Skep.Replication;
using Skep.Wire;

namespace Skep.UnitTests.Replication;

/// <summary>A safety rule that is left out, by giving the real agent or leader a false input.</summary>
public enum AgentMutant
{
    None,
    TrustsRestartedCopy,
    TrustsOldImage,
    TrustsRestoredCluster,
    GrantsWithoutLeader,
}

/// <summary>Three hosts around <see cref="DrbdModel"/>, with a database that writes when it can. A subclass has the managers.</summary>
internal abstract class DrbdHosts
{
    protected DrbdHosts(AgentMutant mutant) =>
        (Mutant, Hosts) = (mutant, [.. ReplicaWorld.Nodes.Select(node => new SimulatedReplicaHost(this, node))]);

    public AgentMutant Mutant { get; }

    public IReadOnlyList<SimulatedReplicaHost> Hosts { get; }

    public ReplicaWorld World { get; set; } = new(new(), new(), new(), new("a", "b", PairState.Single, 1, 1));

    /// <summary>Hosts whose links to both others are cut.</summary>
    public HashSet<string> CutOff { get; } = [];

    public int Writes { get; private set; }

    /// <summary>Whether the last second's write was acknowledged by a running task.</summary>
    public bool IsWriting { get; private set; }

    /// <summary>The first promise that was broken.</summary>
    public string? Violation { get; protected set; }

    public SimulatedReplicaHost this[string node] => Hosts.Single(host => host.Node == node);

    public abstract void Note(string line);

    public abstract bool RunsTask(string node);

    /// <returns>Null if the agent gets no answer.</returns>
    public abstract Task<ReplicaAnswer?> DeliverAsync(SimulatedReplicaHost host, ReplicaReport report);

    /// <summary>Links break and form, and whatever has the device mounted writes.</summary>
    public void RunKernels()
    {
        bool CanMeet(SimulatedReplicaHost one, SimulatedReplicaHost other) => one.Connecting is { } ours && other.Connecting is { } theirs
            && ours.Secret == theirs.Secret && !IsCut(one.Node, other.Node);
        if (World.Link is var (first, second))
        {
            World = !CanMeet(this[first], this[second]) ? DrbdModel.Disconnect(World, first)
                : DrbdModel.FinishSync(World, first) ?? DrbdModel.FinishSync(World, second) ?? World;
        }
        else if (Hosts.SelectMany((one, index) => Hosts.Skip(index + 1), (one, other) => (one, other))
            .Where(pair => CanMeet(pair.one, pair.other)).ToList() is [var (one, other), ..])
        {
            Meet(one, other);
        }
        IsWriting = false;
        foreach (var host in Hosts)
        {
            host.Fence();
            if (host.IsServing && DrbdModel.Write(World, host.Node) is { } written)
                (World, Writes, IsWriting) = (written, Writes + 1, IsWriting || RunsTask(host.Node));
            Violation ??= Writes > 0 ? World.Violation : null;
        }
    }

    protected virtual bool IsCut(string one, string other) => CutOff.Contains(one) || CutOff.Contains(other);

    private void Meet(SimulatedReplicaHost one, SimulatedReplicaHost other)
    {
        var met = one.Model.Disk == DiskState.Inconsistent && other.Model.Disk == DiskState.Inconsistent
            ? World with { Link = (one.Node, other.Node) }
            : DrbdModel.Connect(World, one.Node, other.Node, other.Connecting!.Value.Discards)
                ?? DrbdModel.Connect(World, other.Node, one.Node, one.Connecting!.Value.Discards);
        World = met ?? World;
        foreach (var host in new[] { one, other })
        {
            host.Connecting = met is null ? null : host.Connecting!.Value with { Discards = false };
            host.CurrentCall = met is null ? host.CurrentCall : null;
        }
    }
}
