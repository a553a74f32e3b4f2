using Skep.Stacks.Records;
using Skep.Volumes.Databases;
using Skep.Volumes.Helpers;
using Skep.Volumes.Moving;

namespace Skep.Volumes;

/// <summary>A pause whose work is done, and whose services have been started.</summary>
/// <param name="Away">How long the services did not run.</param>
/// <param name="WereRunning">Whether all of them ran before.</param>
/// <param name="Failure">Why one does not run now; null if all do.</param>
internal sealed record PauseResult(TimeSpan Away, bool WereRunning, CommandException? Failure);

/// <summary>
/// Takes a move, backup or restore from one <see cref="VolumePhase"/> to the next, and undoes it. It holds the data
/// leases until it is disposed, so one command at a time works on a volume. It holds the volume leases, which block
/// deployments, only from the stop until the services run.
/// </summary>
/// <param name="activity">For those who wait: "skep volume move".</param>
internal sealed class VolumeCommand(VolumeContext context, string activity) : IAsyncDisposable
{
    private readonly ServicePlaces _places = new(context);
    private readonly MoveRecords _records = new(context);
    private readonly Leases _dataLeases = new(context.Deploy, activity);
    private readonly Leases _volumeLeases = new(context.Deploy, "skep volume");
    private readonly List<MovePlan> _plans = [];
    private LeaseRenewal? _dataRenewal, _volumeRenewal;
    private IReadOnlyDictionary<string, FirstStart>? _newData;
    private DataStart? _start;
    private ulong[] _replicas = [];
    private bool _wereRunning;
    private long _stoppingAt, _stoppedAt, _startingAt;

    /// <summary>The methods here set the phases from <see cref="VolumePhase.Stopped"/> on.</summary>
    public VolumePhase Phase { get; set; }

    /// <summary>Cancelled with the command, or when a lease is lost.</summary>
    public CancellationToken Token => (_volumeRenewal ?? _dataRenewal!).Token;

    private bool IsPaused => Phase is VolumePhase.Stopped or VolumePhase.Swapping or VolumePhase.Starting;

    private List<MovedService> Services => [.. _plans.SelectMany(plan => plan.Services)];

    private HashSet<string> Volumes => [.. _plans.SelectMany(plan => plan.Names)];

    /// <summary>Takes the data leases, and cleans up after a command that was killed while it had them.</summary>
    /// <exception cref="LeaseBusyException">Another command has one of the volumes.</exception>
    public async Task BeginAsync(HashSet<string> volumes, CancellationToken cancellation)
    {
        await _dataLeases.LockDataAsync(volumes, context.Timeout, cancellation);
        _dataRenewal = _dataLeases.Renew(cancellation);
        await context.Helpers.RemoveAsync(volumes, Token);
        await new PauseRecovery(context).RunAsync(volumes, Token);
    }

    /// <summary>The same, and refuses plans that are outdated by then.</summary>
    public async Task BeginAsync(IReadOnlyList<MovePlan> plans, CancellationToken cancellation)
    {
        await BeginAsync(plans.SelectMany(plan => plan.LockedNames).ToHashSet(), cancellation);
        foreach (var plan in plans)
            await plan.RefreshAsync(context.Api, Token);
    }

    /// <param name="newData">By volume: what is known of the data that it will get. A pending first start is watched.</param>
    public async Task StopServicesAsync(IReadOnlyList<MovePlan> plans, IReadOnlyDictionary<string, FirstStart>? newData = null)
    {
        await _volumeLeases.LockVolumesAsync(plans.SelectMany(plan => plan.Names), context.Timeout, Token);
        (_volumeRenewal, _newData) = (_volumeLeases.Renew(Token), newData);
        // The data may have been copied for hours.
        _plans.Clear();
        foreach (var plan in plans)
            _plans.Add(await plan.RefreshAsync(context.Api, Token));
        await _places.RefuseOneOffsAsync(Volumes, Token);
        foreach (var plan in _plans)
            await new JournalGuard(context).CheckStopAsync(plan, newData?.Keys ?? [], Token);
        _wereRunning = await _places.AreRunningAsync(Services, Token);

        (Phase, _stoppingAt) = (VolumePhase.Stopped, context.Clock.GetTimestamp());
        foreach (var plan in _plans)
            await _records.PlaceAsync(plan.Volumes, plan.From, record => record with { IsHeld = true });
        await Task.WhenAll(_plans.SelectMany(plan => plan.Services, (plan, service) => _places.StopAsync(plan, service, Token)));
        _stoppedAt = context.Clock.GetTimestamp();
        await _places.CheckStoppedAsync(_plans, Token);
        var untried = newData?.Where(data => data.Value == FirstStart.Pending).Select(data => data.Key);
        _start = await DataStart.OfStoppedAsync(context, Services, [.. untried ?? []], Token);
    }

    /// <summary>From here, the swap goes to its end. If a crash prevents that, nothing may start on what it leaves.</summary>
    /// <param name="marked">The plans whose current data will be half restored for a while.</param>
    public async Task BeginSwapAsync(IEnumerable<MovePlan> marked)
    {
        Token.ThrowIfCancellationRequested();
        Phase = VolumePhase.Swapping;
        foreach (var plan in marked)
        {
            // skep why reads only the labels, so they come first and go last.
            await _places.MarkRestoringAsync(plan, isRestoring: true);
            await _records.UpdateAsync(plan.Names, record => WithNewData(record) with { IsRestoring = true });
        }
    }

    public async Task EndSwapAsync(IEnumerable<MovePlan> marked)
    {
        foreach (var plan in marked)
        {
            // The data that was half restored must not become the current copy again.
            await _records.PlaceAsync(plan.Volumes, plan.To);
            await _records.UpdateAsync(plan.Names, record => WithNewData(record) with { IsRestoring = false });
            await _places.MarkRestoringAsync(plan, isRestoring: false);
        }
    }

    /// <summary>Writes the targets into the records, and starts the services there.</summary>
    public async Task StartServicesAsync()
    {
        await _places.CheckStoppedAsync(_plans, Token);
        await _volumeLeases.KeepAsync(Token);
        (Phase, _startingAt) = (VolumePhase.Starting, context.Clock.GetTimestamp());
        foreach (var plan in _plans)
            await _records.PlaceAsync(plan.Volumes, plan.To, WithNewData);
        _replicas = await Task.WhenAll(Services.Select(
            service => _places.StartAsync(service.Service.ID, service.After, service.Replicas, _start!.IsFirstStart)));
        foreach (var plan in _plans.Where(plan => !plan.Stays))
            await _places.PlaceJobsAsync(plan.Users, plan.To.ID);
        await _records.UpdateAsync(Volumes, record => record with { IsHeld = false });
    }

    /// <summary>Waits until the services run or have failed, and ends the pause.</summary>
    public async Task<PauseResult> WaitForServicesAsync(TimeSpan? monitor = null)
    {
        var started = Services.Zip(_replicas, (service, count) => new StartedService(service.Service.ID, service.Name, count)).ToList();
        var (readyAt, failure) = (_startingAt, default(CommandException));
        try
        {
            var targets = _plans.ConvertAll(plan => plan.To);
            readyAt = await NodeWatch.DuringAsync(context, targets, stop => _start!.WaitAsync(started, monitor, stop), Token);
        }
        catch (CommandException e)
        {
            failure = e;
        }
        await _start!.RecordAsync(hasSucceeded: failure is null);
        foreach (var service in started)
            await _places.FinishAsync(service.Id);
        Phase = VolumePhase.Finishing;
        await ReleaseVolumesAsync();

        if (_replicas.Any(count => count > 0) && failure is null)
        {
            context.Report($"{string.Join(", ", started.Select(service => service.Name))}: {Seconds(_stoppingAt, _stoppedAt)} to stop, "
                + $"{Seconds(_stoppedAt, _startingAt)} for the data, {Seconds(_startingAt, readyAt)} to start");
        }
        return new(context.Clock.GetElapsedTime(_stoppingAt, readyAt), _wereRunning, failure);
    }

    /// <summary>Whether <see cref="UndoAsync"/> handles it. An interruption needs no undo while the services run.</summary>
    public bool IsFailure(Exception e) => e is CommandException || (IsPaused && e is IOException or OperationCanceledException);

    /// <summary>Undoes the phase, which stays as it is.</summary>
    /// <returns>The error for the user. If services were stopped, it says where they are.</returns>
    public async Task<CommandException> UndoAsync(Exception cause)
    {
        var error = IsPaused ? await ResumeServicesAsync(cause) : (CommandException)cause;
        await ReleaseVolumesAsync();
        return error;
    }

    public async ValueTask DisposeAsync()
    {
        await ReleaseVolumesAsync();
        await (_dataRenewal?.DisposeAsync() ?? default);
        await _dataLeases.DisposeAsync();
    }

    private async Task<CommandException> ResumeServicesAsync(Exception cause)
    {
        var reason = cause is OperationCanceledException ? "the command was interrupted" : cause.Message.TrimEnd('.');
        try
        {
            var outcomes = await new PauseRecovery(context).ResumeAsync(Volumes, _volumeLeases);
            return new(string.Join(". ", outcomes.Prepend(reason)));
        }
        catch (CommandException e)
        {
            return new($"{reason}. {string.Join(", ", _plans.Select(plan => plan.ServiceNames))} may still be stopped "
                + $"({e.Message}). To see which node has the current data: skep volume ls. "
                + "Repeat the command with the same options, which starts the services again");
        }
    }

    private async Task ReleaseVolumesAsync()
    {
        await (_volumeRenewal?.DisposeAsync() ?? default);
        _volumeRenewal = null;
        await _volumeLeases.DisposeAsync();
    }

    private VolumeRecord WithNewData(VolumeRecord record) =>
        _newData?.TryGetValue(record.Volume, out var state) == true ? record with { FirstStart = state } : record;

    private string Seconds(long from, long to) =>
        context.Clock.GetElapsedTime(from, to).TotalSeconds.ToString("0.0 s", CultureInfo.InvariantCulture);
}
