using Skep.Docker;
using Skep.Leader.Automation;
using Skep.Wire;

namespace Skep.Leader.Holding;

/// <summary>Frees the room that a service holds, once nothing can bring its former tasks back.</summary>
public sealed class RoomReleaseRule : IRule
{
    /// <summary>A command renews its lease every few seconds. After this time it counts as killed.</summary>
    private static readonly TimeSpan LeaseTimeout = TimeSpan.FromMinutes(1);

    /// <summary>When a pause has ended, its tasks have this long to get their node.</summary>
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan StartInterval = TimeSpan.FromSeconds(1);

    /// <summary>The services and leases that only a command or a start keeps holding, with the time of the next check.</summary>
    private readonly Dictionary<string, DateTimeOffset> _due = [];
    private readonly WorkSet<string> _changed = new();
    private ClusterState _state = new();
    private DateTimeOffset _began;

    public bool HasWork => _changed.Count > 0;

    public DateTimeOffset? NextDue => _due.Count == 0 ? null : _due.Values.Min();

    public void Rebuild(ClusterState state, DateTimeOffset now)
    {
        (_state, _began) = (state, now);
        foreach (var service in state.Services.Values.Where(HeldRooms.HoldsRoom))
            _changed.Add(service.Id);
        foreach (var lease in state.Configs.Values.Where(config => config.RemovedServices.Count > 0))
            _changed.Add(lease.Id);
    }

    public void Note(Change change)
    {
        if (change is ServiceChange service && service.New.HoldsRoom())
            _changed.Add(service.Either.Id);
        else if (change is ConfigChange { New: { RemovedServices.Count: > 0 } lease })
            _changed.Add(lease.Id);
        else if (change is ConfigChange { New: null, Old.Spec.Annotations: var gone }
            && gone.Label(RecordLabels.Kind) == RecordLabels.Lease)
            Recheck(DateTimeOffset.MaxValue);
        else if (change is ReplicaChange replica && replica.Old?.Epoch != replica.New?.Epoch)
            _state.Services.MayMount(replica.Either.Name).Where(HeldRooms.HoldsRoom).ToList().ForEach(holder => _changed.Add(holder.Id));
    }

    public void Run(Turn turn)
    {
        Recheck(turn.Now);
        while (!turn.Exhausted && _changed.TryTake(out var id))
        {
            if (turn.State.Services.TryGetValue(id, out var service))
                Check(turn, service);
            else if (turn.State.Configs.TryGetValue(id, out var lease) && lease.RemovedServices.Count > 0)
                Check(turn, lease);
        }
    }

    /// <summary>A paused update waits for a rollback.</summary>
    internal static bool IsUpdateOpen(Service service) =>
        service.IsUpdating() || service.UpdateStatus?.State == UpdateStatus.Types.UpdateState.Paused;

    private void Check(Turn turn, Service service)
    {
        if (!service.HoldsRoom() || service.IsStoppedForData() || IsUpdateOpen(service))
            return;
        var kept = ReplicaRooms.Of(turn.State, service);
        if (service.Automation.HeldRoom.SequenceEqual(kept))
            return;
        if (NextCheck(turn, service) is { } next)
        {
            _due[service.Id] = next;
            return;
        }
        service = service.Clone();
        service.Automation.HeldRoom.Clear();
        service.Automation.HeldRoom.Add(kept);
        // A service that is updated after its release has ended would count as changed by hand.
        turn.Emit(new Mutation { PutService = new() { Service = service }, KeepsUpdatedAt = true });
    }

    private void Check(Turn turn, Config lease)
    {
        if (Since(lease.Meta) + LeaseTimeout is var ends && ends > turn.Now)
            _due[lease.Id] = ends;
        else
            RemovedServices.Release(turn, lease);
    }

    private void Recheck(DateTimeOffset dueBy)
    {
        foreach (var (id, due) in _due)
        {
            if (due <= dueBy && _due.Remove(id))
                _changed.Add(id);
        }
    }

    /// <returns>Null if the room is no longer needed.</returns>
    private DateTimeOffset? NextCheck(Turn turn, Service service)
    {
        // A deployment rolls back completed updates too, and a volume command moves a service back that fails on its new node.
        var commandEnds = LeasesOf(service).Select(turn.State.Configs.ByName).OfType<Config>()
            .Max(lease => (DateTimeOffset?)(Since(lease.Meta) + LeaseTimeout));
        if (commandEnds > turn.Now)
            return commandEnds;
        var counts = turn.State.Tasks.CountsOf(service.Id);
        var isStarting = (ulong)counts.Serving < (service.Spec.Replicated?.Replicas ?? (ulong)counts.WantedRunning);
        return isStarting && turn.Now < Since(service.Meta) + StartTimeout ? turn.Now + StartInterval : null;
    }

    /// <summary>Time without a leader does not count.</summary>
    private DateTimeOffset Since(Meta meta) => meta.UpdatedAt.ToDateTimeOffset() is var time && time > _began ? time : _began;

    private static IEnumerable<string> LeasesOf(Service service)
    {
        if (RemovedServices.ProjectLeaseOf(service.Spec.Annotations) is { } lease)
            yield return lease;
        foreach (var mount in service.Spec.Task.Container?.Mounts.Where(mount => mount.Type == Mount.Types.Type.Volume) ?? [])
            yield return RecordLabels.LeaseOf(RecordLabels.DataLease, mount.Source);
    }
}
