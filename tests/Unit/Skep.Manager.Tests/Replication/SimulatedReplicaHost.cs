using Skep.Replication;
using Skep.Wire;
using Task = System.Threading.Tasks.Task;

namespace Skep.UnitTests.Replication;

/// <summary>A host for the real agent: its files, and what drbd.sh does to <see cref="DrbdModel"/>.</summary>
internal sealed class SimulatedReplicaHost(DrbdHosts cluster, string node) : ICopyHost
{
    private int _calls;

    public string Node => node;

    public bool IsOn { get; set; } = true;

    public bool IsDiskBroken { get; set; }

    public bool IsDiskFull { get; set; }

    public bool ReachesManagers { get; set; } = true;

    public CopyAgent? Agent { get; set; }

    public StoredReplica? Stored { get; set; }

    public bool IsConfigured { get; private set; }

    /// <summary>Null while it is stand-alone.</summary>
    public (string Secret, bool Discards)? Connecting { get; set; }

    public bool IsServing { get; private set; }

    /// <summary>The last call of the fence handler, unless a connection has come since.</summary>
    public string? CurrentCall { get; set; }

    public List<string> WaitingCalls { get; } = [];

    public List<CopyAction> Actions { get; } = [];

    public ReplicaHost Model
    {
        get => cluster.World[node];
        set => cluster.World = cluster.World.With(node, value);
    }

    private string? Peer => cluster.World.PeerOf(node);

    /// <summary>The kernel does so when a primary has lost its peer.</summary>
    public void Fence()
    {
        if (Model is { IsPrimary: true, IsAlone: false, IsUpToDate: true } && Peer is null && CurrentCall is null)
            WaitingCalls.Add(CurrentCall = $"{++_calls}");
    }

    public void LoseDevice()
    {
        cluster.World = DrbdModel.CutPower(cluster.World, node);
        (IsConfigured, Connecting, IsServing, CurrentCall) = (false, null, false, null);
        WaitingCalls.Clear();
    }

    public StoredReplica? Load() => Stored;

    public void Store(StoredReplica? replica) => Stored = IsDiskBroken ? throw new ReplicaException("I/O error") : replica;

    public DrbdState? ReadDrbd(ReplicatedVolume volume)
    {
        var disk = cluster.Mutant == AgentMutant.TrustsRestartedCopy && Model.Disk == DiskState.Consistent
            ? DiskState.UpToDate : Model.Disk;
        return !IsConfigured ? null : new(Model.IsPrimary, disk)
        {
            PeerDisk = Peer is null ? null : cluster.World[Peer].Disk,
            IsPeerPrimary = Peer is not null && cluster.World[Peer].IsPrimary,
            IsStandAlone = Connecting is null,
        };
    }

    public bool IsPublished(ReplicatedVolume volume) => IsServing;

    public IReadOnlyList<string> FenceCalls(ReplicatedVolume volume) => [.. WaitingCalls];

    public void AnswerFence(string call, bool isGranted)
    {
        if (WaitingCalls.Remove(call) && isGranted && call == CurrentCall)
            Model = Model with { IsAlone = true, HasChanged = true };
    }

    public Task RunAsync(CopyAction action, StoredReplica replica, CancellationToken cancellation)
    {
        try
        {
            Run(action, replica);
            Actions.Add(action);
            return Task.CompletedTask;
        }
        catch (ReplicaException e)
        {
            return Task.FromException(e);
        }
    }

    public async Task<ReplicaAnswer> ReportAsync(ReplicaReport report, CancellationToken cancellation) =>
        await cluster.DeliverAsync(this, report) ?? (cluster.Mutant == AgentMutant.GrantsWithoutLeader && Stored is { } stored
            ? new() { Volume = stored.Volume, IsGranted = report.Request == ReplicaReport.Types.Request.Grant }
            : throw new ReplicaException("timeout"));

    public void Log(string line) => cluster.Note($"{node}: {line}");

    private void Run(CopyAction action, StoredReplica replica)
    {
        switch (action)
        {
            case CopyAction.Resize or CopyAction.CopyOut when IsDiskFull:
                throw new ReplicaException("no room");
            case CopyAction.Create:
                cluster.World = cluster.World with { HasSpare = cluster.World.HasSpare || Model.HasAll };
                Model = new() { Disk = DiskState.Inconsistent };
                break;
            case CopyAction.Attach:
                IsConfigured = IsDiskBroken ? throw new ReplicaException("I/O error") : true;
                break;
            case CopyAction.Connect or CopyAction.ConnectAndDiscard:
                Connecting = (replica.Secret, action == CopyAction.ConnectAndDiscard);
                Model = Model with { Formed = replica.Formed };
                break;
            case CopyAction.Disconnect:
                (cluster.World, Connecting) = (DrbdModel.Disconnect(cluster.World, node), null);
                break;
            case CopyAction.Initialise:
                foreach (var host in new[] { node, Peer! })
                    cluster.World = cluster.World.With(host, cluster.World[host] with { Disk = DiskState.UpToDate, HasAll = true });
                break;
            case CopyAction.Promote:
                Model = Peer is null || cluster.World[Peer].IsPrimary ? throw new ReplicaException("refused")
                    : Model with { IsPrimary = true };
                break;
            case CopyAction.PromoteAlone or CopyAction.Force:
                Model = Model with { Disk = DiskState.UpToDate, IsPrimary = true, IsAlone = true, HasChanged = true };
                break;
            case CopyAction.Publish:
                IsServing = true;
                break;
            case CopyAction.Demote or CopyAction.Evict:
                IsServing = false;
                Model = Model with { IsPrimary = action == CopyAction.Demote && cluster.RunsTask(node) };
                break;
            case CopyAction.Down or CopyAction.Release:
                cluster.World = (action == CopyAction.Down ? DrbdModel.ShutDown(cluster.World, node) : null) ?? cluster.World;
                LoseDevice();
                break;
            case CopyAction.CopyIn or CopyAction.CopyOut when cluster.RunsTask(node):
                throw new InvalidOperationException($"{action} beside a running task");
            case CopyAction.CopyOut:
                IsServing = false;
                break;
        }
    }
}
