namespace Skep.Manager.Life;

/// <summary>
/// A host's life in a cluster: its stage, and the changes that the cluster itself asks for (promotion, demotion, removal). Changes run one at a time.
/// <see cref="HostStages"/> lists which stage may follow which.
/// </summary>
public sealed class HostLife(IHost host, TimeProvider time, ILogger logger) : IAsyncDisposable
{
    /// <summary>How long <see cref="DisposeAsync"/> waits for a change that is under way.</summary>
    private static readonly TimeSpan ChangePatience = TimeSpan.FromSeconds(4);

    private static readonly TimeSpan StagePoll = TimeSpan.FromMilliseconds(20);

    private readonly OneAtATime _changes = new();
    private readonly CancellationTokenSource _closing = new();
    private volatile Part _part = new(HostStage.None);

    /// <summary>Raised when the stage has changed, or something that is shown with it.</summary>
    public event Action? Changed;

    public HostStage Stage => _part.Stage;

    /// <summary>What this host has stored about its place in the cluster; null when it has none.</summary>
    public SwarmNotes? Notes => _part.Notes;

    /// <summary>The running manager; null at every stage but <see cref="HostStage.Member"/>.</summary>
    public IOpenMember? Member => _part.Open;

    /// <summary>Why the stage is <see cref="HostStage.Removed"/> or <see cref="HostStage.Failed"/>; else empty.</summary>
    public string Error => _part.Error;

    /// <summary>Runs a change when no other change is under way.</summary>
    public Task<T> ChangeAsync<T>(Func<Task<T>> change, CancellationToken cancellation) => _changes.DoAsync(change, cancellation);

    /// <summary>Enters <see cref="HostStage.Pending"/>.</summary>
    public Task BeginAsync(SwarmFile file) => BecomeAsync(new Part(HostStage.Pending, NotesOf(file)));

    /// <summary>Enters <see cref="HostStage.Locked"/>.</summary>
    public Task LockAsync() => BecomeAsync(new Part(HostStage.Locked, Notes));

    /// <summary>Enters <see cref="HostStage.Failed"/>.</summary>
    public Task FailAsync(string error) => BecomeAsync(new Part(HostStage.Failed, Notes, Error: error));

    /// <summary>Makes this manager a standby, so that it can leave: until the others go on without it, its vote may be needed.</summary>
    /// <returns>False if it stays a manager, because the others are too few or did not take it in before the cancellation.</returns>
    public async Task<bool> StepDownAsync(CancellationToken cancellation)
    {
        if (_part is not { Open: { Member: { Others.Count: > 0 } member } open })
            return false;
        try
        {
            await member.StepDownAsync(cancellation);
            while (_part.Open == open)
                await Task.Delay(StagePoll, time, cancellation);
            return true;
        }
        catch (Exception e) when (e is ControlException or OperationCanceledException)
        {
            logger.StaysManager(e.Message);
            return false;
        }
    }

    /// <summary>Enters <see cref="HostStage.None"/>. The caller deletes what is left on the disk.</summary>
    public Task LeaveAsync() => BecomeAsync(new Part(HostStage.None));

    /// <summary>Makes the pending host a manager.</summary>
    /// <param name="start">How to open its log.</param>
    /// <param name="founded">The cluster to create; null when the cluster exists.</param>
    public async Task OpenAsync(ReplicaStart start, Wire.Cluster? founded = null)
    {
        var notes = Notes!;
        var open = await host.OpenAsync(notes, start);
        try
        {
            var member = open.Member;
            // This must be on the disk before another manager can hear that this log has entries.
            if (notes.Present.Joining)
                notes.Change(file => file with { Joining = false });
            if (notes.Present.GoesOnAlone)
            {
                await member.Service.SubmitAsync(new ForceNewCluster(InState(notes.Present, member.Service.Self)));
                host.DeleteLogsBut(notes.Change(file => file with { GoesOnAlone = false }));
            }
            if (founded is not null)
            {
                await member.Service.SubmitAsync(new InitCluster(founded, InState(notes.Present, member.Service.Self)));
                // Only now does the log hold a cluster that the next start of skepd can continue.
                notes.Change(file => file);
            }
            member.Serve();
            await open.OpenPortAsync();
        }
        catch
        {
            await open.DisposeAsync();
            throw;
        }
        var roles = new RoleWatch(open.Member, notes, host, time, logger);
        await BecomeAsync(new Part(HostStage.Member, notes, open, roles));
        roles.Begin(() => DemoteAsync(open), reason => RemoveAsync(notes, reason));
    }

    /// <summary>Makes the pending host a standby.</summary>
    public async Task StandByAsync() => BeginStandby(await BecomeStandbyAsync(Notes!.Present));

    /// <summary>Ends what runs. The next start of skepd continues with what is on the disk.</summary>
    public async ValueTask DisposeAsync()
    {
        _closing.Cancel();
        using var limit = new CancellationTokenSource(ChangePatience, time);
        await _changes.RestAsync(limit.Token);
        await EndAsync(_part, next: null, fromWithin: false);
        _closing.Dispose();
    }

    /// <summary>Raises <see cref="Changed"/> for something that is shown with the stage.</summary>
    public void Tell() => Changed?.Invoke();

    /// <summary>Makes this standby a manager, after <c>docker node promote</c>.</summary>
    private Task<bool> PromoteAsync(StandbyWatch standby, ReportedRole role, string manager) => ChangeAsync(async () =>
    {
        if (_part.Standby != standby)
            return false;
        // The role may have changed since it was reported. What the certificate says counts, because the other managers go by it.
        var certified = await host.TakeManagerKeysAsync(manager, _closing.Token);
        if (certified.Role != Wire.NodeRole.Manager)
            return false;
        var raftId = certified.RaftId != 0 ? certified.RaftId : role.RaftId;
        // The log gets a new folder, so that files which an interrupted demotion left behind do no harm.
        var file = standby.Notes.Present with { Standby = false, Joining = true, RaftId = raftId, LogFolder = DataDirectory.NewLogFolder(raftId) };
        host.Write(file);
        await BecomeAsync(new Part(HostStage.Pending, NotesOf(file)), fromWithin: true);
        logger.Promoted();
        try
        {
            host.DeleteLogsBut(file);
            await OpenAsync(ReplicaStart.Join);
        }
        catch (Exception e)
        {
            logger.PromotionFailed(e.Message);
            await FailAsync($"could not become a manager: {e.Message}");
        }
        return true;
    }, _closing.Token);

    /// <summary>Makes this manager a standby, after <c>docker node demote</c>.</summary>
    private Task<bool> DemoteAsync(IOpenMember open) => ChangeAsync(async () =>
    {
        if (_part.Open != open)
            return false;
        logger.Demoted();
        var file = Notes!.Present with { Standby = true, Joining = false, RaftId = 0 };
        var standby = await BecomeStandbyAsync(file);
        try
        {
            // The keys go first, so that no standby ever waits for an unlock key.
            host.DropManagerKeys();
            host.Write(file);
            host.DeleteLogsBut(null);
        }
        catch (Exception e)
        {
            logger.DemotionNotNoted(e.Message);
        }
        BeginStandby(standby);
        return true;
    }, _closing.Token);

    /// <summary>Stops this manager or standby after another manager has removed it. Its state is out of date and must not mislead users.</summary>
    private Task<bool> RemoveAsync(SwarmNotes notes, string reason) => ChangeAsync(async () =>
    {
        // The host may have left by itself meanwhile.
        if (_part.Notes != notes)
            return false;
        logger.Removed(reason);
        await BecomeAsync(new Part(HostStage.Removed, NotesOf(notes.Present), Error: "this node was removed from the swarm: run \"docker swarm leave --force\" and join again"), fromWithin: true);
        return true;
    }, _closing.Token);

    private async Task<StandbyWatch> BecomeStandbyAsync(SwarmFile file)
    {
        var notes = NotesOf(file);
        var standby = new StandbyWatch(notes, host, time, logger);
        await BecomeAsync(new Part(HostStage.Standby, notes, Standby: standby));
        return standby;
    }

    private void BeginStandby(StandbyWatch standby) =>
        standby.Begin((role, manager) => PromoteAsync(standby, role, manager), reason => RemoveAsync(standby.Notes, reason));

    /// <param name="fromWithin">True when the role watch that ends here is the caller. It must not wait for its own end.</param>
    private async Task BecomeAsync(Part next, bool fromWithin = false)
    {
        var former = _part;
        if (former.Stage != next.Stage && !HostStages.MayFollow(former.Stage, next.Stage))
            throw new InvalidOperationException($"{next.Stage} cannot follow {former.Stage}");
        _part = next;
        Changed?.Invoke();
        await EndAsync(former, next, fromWithin);
    }

    private async Task EndAsync(Part former, Part? next, bool fromWithin)
    {
        // From now on only the next stage writes swarm.json.
        if (former.Notes != next?.Notes)
            former.Notes?.End();
        former.Roles?.Dispose();
        var standby = former.Standby?.DisposeAsync().AsTask() ?? Task.CompletedTask;
        if (!fromWithin)
            await standby;
        try
        {
            if (former.Open is not null)
                await former.Open.DisposeAsync();
        }
        catch (Exception e)
        {
            // The next stage begins all the same: else this host would be neither a manager nor a standby.
            logger.ManagerNotEnded(e, e.Message);
        }
    }

    private SwarmNotes NotesOf(SwarmFile file) => new(host.Write, file);

    private static State.Manager InState(SwarmFile file, ManagerSelf self) =>
        new() { Run = self.Run, FormatRun = self.Run, Format = ClusterState.Format, Id = file.ManagerId, RaftId = file.RaftId, Addr = file.AdvertiseAddr, NodeId = file.NodeId };

    /// <summary>A stage, and the objects that belong to it.</summary>
    private sealed record Part(HostStage Stage, SwarmNotes? Notes = null, IOpenMember? Open = null, RoleWatch? Roles = null, StandbyWatch? Standby = null, string Error = "");
}
