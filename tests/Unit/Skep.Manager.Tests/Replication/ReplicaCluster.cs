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

/// <summary>A safety rule that is left out, by giving the real agent or leader a false input.</summary>
public enum AgentMutant
{
    None,
    TrustsRestartedCopy,
    TrustsOldImage,
    TrustsRestoredCluster,
    GrantsWithoutLeader,
}

/// <summary>The real leader and three real agents, around <see cref="DrbdModel"/> and a database that writes every second.</summary>
internal sealed class ReplicaCluster
{
    public const string Name = "shop_data";

    private const long Size = 1L << 30;
    private const int SecondsUntilDown = 30;

    private readonly FakeTimeProvider _time = new();
    private readonly Dictionary<string, int> _offFor = [];
    private readonly List<string> _trace = [];

    /// <summary>It returns with the volume in use and in sync, on a with the standby b.</summary>
    public ReplicaCluster(AgentMutant mutant = AgentMutant.None)
    {
        Mutant = mutant;
        Hosts = [.. ReplicaWorld.Nodes.Select(node => new SimulatedReplicaHost(this, node))];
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

    public AgentMutant Mutant { get; }

    public LoopHarness Leader { get; } = new(ManagerRules.Create);

    public IReadOnlyList<SimulatedReplicaHost> Hosts { get; }

    public ReplicaWorld World { get; set; } = new(new(), new(), new(), new("a", "b", PairState.Single, 1, 1));

    public string Id { get; } = "";

    public string Service { get; }

    public ReplicatedVolume Volume => Leader.State.Replicas[Id];

    public IReadOnlyDictionary<string, string>? Record =>
        Leader.State.Configs.ByName(RecordLabels.NameOf(Name, RecordLabels.Volume))?.Spec.Annotations.Labels;

    public ReplicationStatus? Status => ReplicationStatus.Parse(Record);

    /// <summary>Hosts whose links to both others are cut.</summary>
    public HashSet<string> CutOff { get; } = [];

    /// <summary>Runs while a report or its answer is on its way, and says whether that is lost.</summary>
    public Func<bool> InTransit { get; set; } = () => false;

    /// <summary>Reports whose agent has given up. They may still arrive.</summary>
    public List<ReplicaReport> Delayed { get; } = [];

    public int Writes { get; private set; }

    /// <summary>Whether the last second's write was acknowledged by a running task.</summary>
    public bool IsWriting { get; private set; }

    public bool IsWhole => IsWriting && Status?.State == ReplicationState.InSync && World.Link is not null;

    /// <summary>The first promise that was broken.</summary>
    public string? Violation { get; private set; }

    public string Trace => string.Join('\n', _trace.TakeLast(60).Append($"{World}").Append($"{Status}"));

    public SimulatedReplicaHost this[string node] => Hosts.Single(host => host.Node == node);

    public void Note(string line) => _trace.Add($"{_time.GetUtcNow():HH:mm:ss} {line}");

    public bool RunsTask(string node) => Leader.TasksOf(Service).Any(task => task.NodeId == node && task.State == Wire.TaskState.Running);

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

    /// <returns>Null if the agent gets no answer.</returns>
    public ReplicaAnswer? Deliver(SimulatedReplicaHost host, ReplicaReport report)
    {
        report = new(report) { NodeId = host.Node };
        if (!host.ReachesManagers)
        {
            return Mutant == AgentMutant.GrantsWithoutLeader && host.Stored is { } stored
                ? new() { Volume = stored.Volume, IsGranted = report.Request == ReplicaReport.Types.Request.Grant }
                : null;
        }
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

    /// <summary>Links break and form, and whatever has the device mounted writes.</summary>
    public void RunKernels()
    {
        bool CanMeet(SimulatedReplicaHost one, SimulatedReplicaHost other) => one.Connecting is { } ours && other.Connecting is { } theirs
            && ours.Secret == theirs.Secret && !CutOff.Contains(one.Node) && !CutOff.Contains(other.Node);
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
