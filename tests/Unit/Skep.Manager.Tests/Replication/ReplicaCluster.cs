using Microsoft.Extensions.Time.Testing;
using Skep.Docker;
using Skep.Leader.Replicas;
using Skep.Leader.Volumes;
using Skep.Manager;
using Skep.Replication;
using Skep.State;
using Skep.UnitTests.Leader;
using Skep.Wire;
using Xunit;

namespace Skep.UnitTests.Replication;

/// <summary>The real leader and three real agents, around <see cref="DrbdModel"/> and a database that writes every second.</summary>
internal sealed class ReplicaCluster : DrbdHosts
{
    public const string Name = "shop_data";

    private const long Size = 1L << 30;
    private const int SecondsUntilDown = 30;

    private readonly FakeTimeProvider _time = new();
    private readonly Dictionary<string, int> _offFor = [];
    private readonly List<string> _trace = [];

    /// <summary>It returns with the volume in use and in sync, on a with the standby b.</summary>
    public ReplicaCluster(AgentMutant mutant = AgentMutant.None)
        : base(mutant)
    {
        foreach (var id in (string[])["second", "third"])
        {
            var manager = new Skep.State.Manager(Leader.State.Managers["manager"]) { Id = id, RaftId = (ulong)id.Length };
            Leader.Emit(new Mutation { PutManager = new() { Manager = manager } });
        }
        foreach (var node in ReplicaWorld.Nodes)
        {
            Leader.UpdateNode(Leader.AddNode(node), changed => (changed.Spec.Annotations ??= new()).Labels.Add(
                new Dictionary<string, string> { [ReplicaLabels.Host] = "true", [ReplicaLabels.Address] = node }));
        }
        Leader.Engines.Outcome = task => ReplicaTasks.HasData(Leader.State, task.Spec.Spec) && !this[task.NodeId].IsServing
            ? Wire.TaskState.Failed
            : Wire.TaskState.Running;
        Service = Leader.CreateService(Specs.Replicated("db", 1, spec =>
        {
            spec.Task.Container.Mounts.Add(new Mount { Type = Mount.Types.Type.Volume, Source = Name, Target = "/data" });
            spec.Task.Placement = new() { Constraints = { NodeConstraint.Pin("a") } };
        }));
        Leader.Settle();
        Id = Leader.Call<ReplicatedVolume>(new ReplicateVolumeRequest { Name = Name, Size = Size, OwnerId = "a", StandbyId = "b" }).Id;
        RunUntil(() => IsWhole, seconds: 60);
    }

    public LoopHarness Leader { get; } = new(ManagerRules.Create);

    public string Id { get; } = "";

    public string Service { get; }

    public ReplicatedVolume Volume => Leader.State.Replicas[Id];

    public IReadOnlyDictionary<string, string>? Record =>
        Leader.State.Configs.ByName(RecordLabels.NameOf(Name, RecordLabels.Volume))?.Spec.Annotations.Labels;

    public ReplicationStatus? Status => ReplicationStatus.Parse(Record);

    /// <summary>Runs while a report or its answer is on its way, and says whether that is lost.</summary>
    public Func<bool> InTransit { get; set; } = () => false;

    /// <summary>Reports whose agent has given up. They may still arrive.</summary>
    public List<ReplicaReport> Delayed { get; } = [];

    public bool IsWhole => IsWriting && Status?.State == ReplicationState.InSync && World.Link is not null;

    public string Trace => string.Join('\n', _trace.TakeLast(60).Append($"{World}").Append($"{Status}"));

    public override void Note(string line) => _trace.Add($"{_time.GetUtcNow():HH:mm:ss} {line}");

    public override bool RunsTask(string node) =>
        Leader.TasksOf(Service).Any(task => task.NodeId == node && task.State == Wire.TaskState.Running);

    public void PowerOff(string node)
    {
        Note($"{node} loses power");
        var host = this[node];
        host.LoseDevice();
        (host.IsOn, host.Agent, _offFor[node]) = (false, null, 0);
        Leader.Engines.Dead.Add(node);
    }

    public void PowerOn(string node)
    {
        Note($"{node} starts");
        (this[node].IsOn, this[node].IsDiskBroken) = (true, false);
        _offFor.Remove(node);
        Leader.Engines.Dead.Remove(node);
        foreach (var task in Leader.TasksOf(Service).Where(task => task.NodeId == node && task.State == Wire.TaskState.Running))
            Leader.Engines.Fail(task.Id);
        Leader.Settle();
        Leader.Arrive(node);
        Leader.Engines.Wake();
    }

    public void Restore(ReplicatedVolume saved)
    {
        Note($"the cluster is restored to epoch {saved.Epoch}");
        var restored = Mutant == AgentMutant.TrustsRestoredCluster
            ? new(saved) { Epoch = Volume.Epoch + 1 }
            : RestoredRecords.Restored(saved, Leader.Now);
        Delayed.Clear();
        Leader.Emit(new Mutation { PutReplicatedVolume = restored });
    }

    public override Task<ReplicaAnswer?> DeliverAsync(SimulatedReplicaHost host, ReplicaReport report) =>
        System.Threading.Tasks.Task.FromResult(host.ReachesManagers ? Deliver(host, report) : null);

    /// <returns>The seconds that it took.</returns>
    public int RunUntil(Func<bool> isDone, int seconds)
    {
        for (var second = 1; second <= seconds; second++)
        {
            Run(1);
            Assert.True(Violation is null, $"{Violation}\n{Trace}");
            if (isDone())
                return second;
        }
        throw new TimeoutException(Trace);
    }

    public void Run(int seconds)
    {
        for (; seconds > 0 && Violation is null; seconds--)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            Leader.Advance(TimeSpan.FromSeconds(1));
            foreach (var node in _offFor.Keys.ToList().Where(node => ++_offFor[node] == SecondsUntilDown))
                Leader.LoseNode(node);
            RunKernels();
            foreach (var host in Hosts.Where(host => host.IsOn))
                Step(host);
            Leader.Settle();
            if (Leader.State.Replicas.ByName(Name) is { HasData: true, RestoredAt: 0 } volume
                && (Leader.ActiveTasksOf(Service).Any(task => task.NodeId.Length > 0 && task.NodeId != volume.Owner.NodeId)
                    || VolumeRecord.Parse(Record)!.NodeId != volume.Owner.NodeId))
                Violation ??= "a task or the record is not on the owner";
        }
    }

    private ReplicaAnswer? Deliver(SimulatedReplicaHost host, ReplicaReport report)
    {
        report = new(report) { NodeId = host.Node };
        if (InTransit())
        {
            Delayed.Add(report);
            return null;
        }
        var answer = Leader.Call<ReplicaAnswer>(report).Clone();
        if (Mutant == AgentMutant.TrustsOldImage)
            answer.Volume?.ReplicaOn(host.Node)?.Status.Serial = 0;
        return InTransit() ? null : answer;
    }

    private void Step(SimulatedReplicaHost host)
    {
        if (host.Agent is null
            && (host.Stored is not null || Leader.State.Replicas.GetValueOrDefault(Id)?.ReplicaOn(host.Node) is not null))
            host.Agent = new(host.Node, Id, host, _time);
        if (host.Agent?.StepAsync(CancellationToken.None) is { } step)
            step.GetAwaiter().GetResult();
        if (host.Agent?.HasEnded == true)
            host.Agent = null;
    }
}
