using System.Globalization;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Dispatch;
using Skep.Dispatch.Leader;
using Skep.Errands.Faults;
using Skep.Log;
using Skep.Log.Replication;
using Skep.Leader;
using Skep.Manager;
using Skep.Manager.Life;
using Skep.Raft;
using Skep.Security;
using Skep.Security.Managers;
using Skep.Simulation.Engine;
using Skep.State;
using Skep.Storage;
using Skep.Work;

namespace Skep.Simulation.Managers;

/// <summary>
/// A member of the cluster in the simulated world: the <see cref="ClusterMember"/> that skepd has too, on a log whose thread, disk and network are the
/// simulation's.
/// </summary>
internal sealed class ManagerProcess : IOpenMember, ITransport, IReplica
{
    private static readonly TimeSpan RenewalCheck = TimeSpan.FromSeconds(1);

    private readonly World _world;
    private readonly ManagerHost _host;
    private readonly SkepdProcess _skepd;
    private readonly SnapshotTransfer _snapshots;
    private readonly Dictionary<ManagerHost, Connection> _connections = [];
    private LogStore? _log;
    private ReplicaLoop? _loop;
    private bool _isClosed;

    public ManagerProcess(World world, ManagerHost host, SkepdProcess skepd, SwarmNotes notes)
    {
        (_world, _host, _skepd, RaftId) = (world, host, skepd, notes.Present.RaftId);
        Thread = new ReplicaThread(world, host, this);
        _snapshots = new SnapshotTransfer(world, host, this);
        Member = new ClusterMember(notes, host.Random.Next().ToString(CultureInfo.InvariantCulture), new MemberWorld
        {
            Time = skepd.Time,
            Loggers = skepd.Logger,
            NewBytes = skepd.NewBytes,
            ChannelTo = ChannelTo,
            SeenByNodes = manager => world.Seams.SeenByNodes(manager, skepd.Time),
            IsBehind = () => host.Handshakes.IsBehind(world.Loop.Now),
            Dispatch = world.Options.Dispatch,
            Errands = new(
                Loads: new SimulatedLoads(world, host.Random, skepd.Time),
                Repositories: new SimulatedRepository(world, host.Random, skepd.Time),
                Faults: new FaultOutlet(new StateAlerts(), [new ReportReceiver(world, world.Reports, host.Random, skepd.Time)])),
        });
        Leader = new LeaderService(Service);
        Service.Failed += fault => world.Loop.Fail("managers do not stop by themselves", $"{host.Name}: {fault}");
        Store.SubscriberFailed += fault => world.Loop.Fail("no listener of the state fails", $"{host.Name}: {fault}");
        Store.Subscribe(Hash.Update, () => Store.Read(state =>
        {
            Hash.Reset(state);
            return 0;
        }));
    }

    public TimeProvider Time => _skepd.Time;

    public ClusterMember Member { get; }

    public ulong RaftId { get; }

    public bool IsAlive => _skepd.IsAlive && !_isClosed;

    public StateStore Store => Member.Store;

    public StateHash Hash { get; } = new();

    public ManagerService Service => Member.Service;

    public LeaderService Leader { get; }

    public DispatcherService Dispatcher => Member.Nodes.Dispatcher;

    public ReplicaThread Thread { get; }

    public ReplicaLoop Loop => _loop!;

    public LogStore Log => _log!;

    public bool IsLeader => Loop.IsLeader;

    public ulong Term => Loop.Term;

    public ulong LeaderId => Loop.LeaderId;

    public bool LeadsAlone => Loop.LeadsAlone;

    public Membership Membership => Loop.Membership;

    /// <summary>Opens the log, brings the state up to it, and takes part in the group.</summary>
    public void Open(string directory, ReplicaStart start)
    {
        var random = _host.Random;
        var machine = new WitnessedMachine(_world, _host, this, _world.Seams.Machine(new SwarmStateMachine(Store), _host));
        var options = new ReplicaOptions
        {
            Directory = directory,
            NodeId = RaftId,
            Start = start,
            Files = _world.Seams.Files(_host.Disk),
            Cipher = PlainRecordCipher.Instance,
            Seed = random.Next(),
            NewFileId = () => (ulong)random.NextInt64(),
            TickInterval = _world.Options.TickInterval,
            SnapshotInterval = _world.Options.SnapshotInterval,
            Log = new LogOptions { SegmentBytes = 16 << 10, LogEntriesForSlowFollowers = 20, KeepOldSnapshots = _world.Options.KeepOldSnapshots },
            LeadershipChanged = (leads, term) =>
            {
                _world.Trace.Note($"{_host.Name} {(leads ? "leads in" : "leads no more in")} term {term}");
                Member.Leadership.OnChanged(leads, term);
            },
            LeaderChanged = Member.Leader.OnChanged,
        };
        _log = LogStoreOpener.Start(options, machine, NullLogger.Instance);
        _loop = new ReplicaLoop(options, machine, this, _log, _snapshots.WriteInBackground, _skepd.Logger);
        _world.Trace.Note($"{_host.Name} opens its log at {Loop.LastApplied}");
        Member.TakePart(this);
        Thread.Post(Loop.Start);
        var lastTick = _skepd.Time.GetTimestamp();
        _skepd.Time.CreateTimer(_ => RenewCertificate(), null, RenewalCheck, RenewalCheck);
        _skepd.Time.CreateTimer(_ => Thread.Post(Tick), null, _world.Options.TickInterval, _world.Options.TickInterval);

        void Tick()
        {
            Loop.Tick(_skepd.Time.GetElapsedTime(lastTick) * _world.Options.TickLateness);
            lastTick = _skepd.Time.GetTimestamp();
        }
    }

    public Task OpenPortAsync()
    {
        _host.Process = this;
        return Task.CompletedTask;
    }

    public async ValueTask DisposeAsync()
    {
        if (!IsAlive)
            return;
        await Member.StopAsync(() =>
        {
            ClosePort();
            return ValueTask.CompletedTask;
        });
        if (!IsAlive)
            return;
        Thread.Guard(Loop.Close);
        Die();
        Member.Dispose();
    }

    /// <summary>Nothing of it happens any more.</summary>
    public void Die()
    {
        _isClosed = true;
        ClosePort();
        _log?.Dispose();
    }

    public void Send(IReadOnlyList<Message> messages)
    {
        foreach (var message in messages.Select(_world.Seams.Outgoing))
        {
            if (_world.HostOf(message.To) is not { } to)
                continue;
            if (message.Type == MessageType.Snapshot)
            {
                _snapshots.Send(to, message);
                continue;
            }
            var sent = _world.Network.Send(_host.Number, to.Number, () =>
            {
                if (to.Process is { } process && process.RaftId == message.To)
                    process.Receive(_host, message);
            });
            if (!sent)
                Thread.Post(() => Loop.ReportUnreachable(message.To));
        }
    }

    public void Receive(ManagerHost from, Message message)
    {
        var incoming = _world.Seams.Incoming(message);
        // What a mutant makes of a message is not the sender's fault.
        if (ReferenceEquals(incoming, message) && RefusalOf(from, message) is { } refusal)
        {
            _world.Trace.Note($"{_host.Name} refused {message.Type} of {from.Name}: {refusal}");
            return;
        }
        Thread.Post(() => Loop.Step(incoming));
    }

    /// <summary>As the cluster port asks for each message; the certificate says who sends, and as which Raft member.</summary>
    public string? RefusalOf(ManagerHost from, Message message) =>
        Member.RefusalOf(from.Certificate, message);

    /// <summary>What the cluster port answers to a skepd that asks for its role.</summary>
    public async Task<ReportedRole> RoleOfAsync(string managerId, ulong raftId)
    {
        await Service.ReadBarrierAsync();
        return Store.Read(state => state.Managers.GetValueOrDefault(managerId) is { } manager
            ? ReportedRole.From(ManagersService.RoleOf(manager, ManagersService.Peers(state), raftId, Membership.Contains))
            : new ReportedRole { Removed = "by the state" });
    }

    public Task<ulong> ProposeAsync(ReadOnlyMemory<byte> entry, ProposalSequence? sequence, object? note, CancellationToken cancellation) =>
        _world.Seams.Propose(entry, note, (data, made) => Ask<ulong>(completion => Loop.Propose(data, completion, sequence, made), cancellation));

    public Task ReadBarrierAsync(CancellationToken cancellation = default) => Ask<ulong>(Loop.ReadIndex, cancellation);

    public Task<Raft.Status> StatusAsync(CancellationToken cancellation = default) => Ask<Raft.Status>(completion => completion.TrySetResult(Loop.Status), cancellation);

    public Task<ulong> ChangeMembershipAsync(ConfChange change, CancellationToken cancellation = default) =>
        Ask<ulong>(completion => Loop.ProposeConfChange(change, completion), cancellation);

    public Task<TransferStatus> TransferLeaderAsync(ulong target, CancellationToken cancellation = default) =>
        Ask<TransferStatus>(completion => completion.TrySetResult(Loop.TransferLeader(target)), cancellation);

    /// <summary>Looks at the member after it has worked.</summary>
    public void AfterTurn() => _world.Leaders.Look(_host, Loop);

    private Task<T> Ask<T>(Action<TaskCompletionSource<T>> ask, CancellationToken cancellation)
    {
        var completion = new TaskCompletionSource<T>();
        Thread.Post(() => ask(completion));
        return completion.Task.OrCancelledAsync(cancellation);
    }

    /// <summary>As <see cref="ManagerCertificateRenewal"/> does, which has keys and signatures besides.</summary>
    private void RenewCertificate()
    {
        if (IsAlive)
            _host.Certificate = Store.Read(state => ManagerCertificateRenewal.IdentityOf(state, _host.Certificate, RaftId));
    }

    private void ClosePort()
    {
        if (_host.Process == this)
            _host.Process = null;
    }

    private LeaderChannel? ChannelTo(ulong raftId) => _world.HostOf(raftId) is { } there ? new LeaderChannel(_world, () => ConnectionTo(there)) : null;

    // Null: nobody listens there, or the way is cut.
    private (Connection Connection, ManagerProcess Process)? ConnectionTo(ManagerHost there)
    {
        if (!IsAlive || there.Process is not { } leader)
            return null;
        if (!_connections.TryGetValue(there, out var connection) || connection.IsBroken)
        {
            if (_world.Network.IsCut(_host.Number, there.Number) || _world.Network.IsCut(there.Number, _host.Number))
                return null;
            _connections[there] = connection = _world.Connect(_host.Number, there, leader);
        }
        return (connection, leader);
    }
}
