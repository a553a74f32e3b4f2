using Skep.Docker;
using Skep.Planning;
using Skep.Planning.Specs;
using Skep.Planning.Starting;
using Skep.Stacks.Records;

namespace Skep.Stacks.Engine;

/// <summary>Guards the volumes of a deployment whose first start is pending, and records how it ends.</summary>
/// <param name="before">The cluster as the plan saw it.</param>
internal sealed class UntriedVolumes(DeployContext context, DeployPlan plan, ClusterFacts before, Leases leases, TimeSpan timeout)
{
    /// <summary>A crash that no command has seen belongs to the first start if it came this soon after the data.</summary>
    private static readonly TimeSpan UnwatchedTime = TimeSpan.FromHours(1);

    /// <summary>Services that have run this long while no command watched have passed.</summary>
    private static readonly TimeSpan ProvenTime = TimeSpan.FromSeconds(10);

    private readonly VolumeRecordStore _store = new(context.Api, context.NewId);
    private readonly List<string> _pending = [.. plan.Volumes.Where(volume => volume.IsUntried).Select(volume => volume.Name)];
    private FirstStartWatch? _watch;
    private long _began;

    /// <summary>Whether <see cref="CheckAsync"/> needs the tasks of all services.</summary>
    public bool IsWatching => _pending.Count > 0;

    /// <summary>Judges what a killed command has left, before this one changes a service.</summary>
    /// <exception cref="CommandException">That first start has failed.</exception>
    public async Task BeginAsync(CancellationToken cancellation)
    {
        if (!IsWatching)
            return;
        var services = plan.Services.Where(step => !step.IsSkipped).Select(step => step.Wanted with { Spec = step.Spec }).ToList();
        var ended = before.Tasks.SelectMany(tasks => tasks).Where(task => task.HasEnded()).ToList();
        var unwatched = await UnwatchedAsync(ended, cancellation);
        // The first start is over once a task has been up for long enough, whatever becomes of it or its successors.
        var proven = await new ProvenTasks(context, ProvenTime).FindAsync(unwatched.Where(task => task.JobIteration is null), cancellation);
        unwatched.RemoveAll(task => proven.Exists(first =>
            first.ServiceID == task.ServiceID && first.CreatedAt?.ToDateTimeOffset() <= task.CreatedAt?.ToDateTimeOffset()));
        _watch = new(context, services, ended.Except(unwatched).Select(task => task.ID).ToHashSet());
        _began = context.Clock.GetTimestamp();
        await CheckAsync(before.Services, before.Tasks);

        var inherited = plan.Volumes.Where(volume => volume is { IsUntried: true, ChangesRecord: false })
            .Select(volume => volume.Name).ToList();
        bool HasPassed(string volume) => _watch.Start.IsUpSince(volume, before.Time - ProvenTime) || AreProven(volume, proven);
        await SettleAsync(inherited.Where(HasPassed), FirstStart.Passed);
        bool WouldBeStopped(FirstTask first) => inherited.Contains(first.Volume)
            && plan.Services.Any(step => step.Name == first.Service.Name && step.RestartsTasks);
        if (await WhileStartingAsync(_watch, WouldBeStopped, cancellation) is { } stuck)
        {
            throw new CommandException($"{stuck.Service.Name} has not finished its first start on {stuck.Volume}, "
                + $"and a restart could leave that volume half initialised. See: skep logs {stuck.Service.Name}");
        }
        await _watch.CheckAsync(_pending, Describe);
    }

    /// <inheritdoc cref="FirstStartWatch.CheckAsync" path="/exception"/>
    public Task CheckAsync(IReadOnlyList<Types.Service> services, ILookup<string, Types.Task> tasks)
    {
        if (_watch is null || !IsWatching)
            return Task.CompletedTask;
        _watch.Observe(services, tasks);
        return _watch.CheckAsync(_pending, Describe);
    }

    /// <summary>For a deployment whose services are all ready.</summary>
    public Task PassAsync() => SettleAsync(
        _pending.Except(plan.Services.Where(step => step.IsStranded).SelectMany(step => step.Wanted.Data))
            .Where(volume => _watch?.Start.Tries(volume) == true),
        FirstStart.Passed);

    /// <summary>For a deployment that is about to be undone, which stops its tasks wherever they are.</summary>
    /// <param name="cancellation">Ends the wait for first starts that have nothing to do with the failure.</param>
    /// <returns>A sentence for each volume that may be half initialised.</returns>
    public async Task<IEnumerable<string>> FailAsync(CancellationToken cancellation)
    {
        if (_watch is null || !IsWatching)
            return [];
        // The crash that has failed the deployment counts, whatever the other services have done since.
        var crashed = _pending.FindAll(volume => _watch.Start.FindCrash(volume) is not null);
        await SettleAsync(crashed, FirstStart.Failed);
        await ObserveAsync(_watch);
        try
        {
            await WhileStartingAsync(_watch, _ => true, cancellation);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            // The user does not want to wait.
        }
        var stopped = _pending.FindAll(_watch.IsDamaged);
        await SettleAsync(stopped, FirstStart.Failed);
        // The rollback returns an abandoned volume to its former copy.
        return plan.Volumes.IntersectBy(crashed.Concat(stopped), volume => volume.Name).Select(volume => volume.IsAbandoned
            ? $"The new copy of {volume.Name} on {volume.Hostname} may be half initialised"
            : $"{volume.Name} may be half initialised. {FirstStarts.Remedy(volume.Name, plan.Project, before)}");
    }

    private static string Describe(FirstTask crash) => $"{crash.Service.Name} failed during its first start on {crash.Volume}";

    private bool AreProven(string volume, List<Types.Task> proven) =>
        before.Services.Where(service => !service.Spec.IsJob() && service.Spec.TaskTemplate.Writes(volume)).ToList()
            is [_, ..] writers
        && writers.TrueForAll(writer => proven.Exists(task => task.ServiceID == writer.ID && task.Spec.Writes(volume)));

    /// <summary>The tasks that have ended on data that a killed command had just provided.</summary>
    private async Task<List<Types.Task>> UnwatchedAsync(List<Types.Task> ended, CancellationToken cancellation)
    {
        var unwatched = new List<Types.Task>();
        foreach (var volume in plan.Volumes.Where(volume => volume is { IsUntried: true, ChangesRecord: false }))
        {
            var config = await context.Api.ConfigRecords.FindAsync(volume.NewRecord!.ConfigName, cancellation);
            var since = config?.UpdatedAt?.ToDateTimeOffset();
            unwatched.AddRange(ended.Where(task => task.UpdatedAt?.ToDateTimeOffset() - since is { Ticks: > 0 } age && age < UnwatchedTime
                && task.Spec.Writes(volume.Name)));
        }
        return unwatched;
    }

    /// <returns>A task that is still starting at the timeout.</returns>
    private async Task<FirstTask?> WhileStartingAsync(FirstStartWatch watch, Func<FirstTask, bool> matters, CancellationToken cancellation)
    {
        while (_pending.Select(watch.Start.FindStarting).OfType<FirstTask>().FirstOrDefault(matters) is { } starting)
        {
            if (context.Clock.GetElapsedTime(_began) > timeout)
                return starting;
            cancellation.ThrowIfCancellationRequested();
            context.Progress.Waiting($"waiting until {starting.Service.Name} has finished its first start on {starting.Volume}");
            await leases.PauseAsync(cancellation);
            await ObserveAsync(watch);
        }
        return null;
    }

    private async Task ObserveAsync(FirstStartWatch watch)
    {
        var (services, tasks) = await new ClusterReader(context, plan.Project).ServicesAsync(_ => true, CancellationToken.None);
        watch.Observe(services, tasks);
    }

    private async Task SettleAsync(IEnumerable<string> volumes, FirstStart outcome)
    {
        foreach (var volume in volumes.ToList())
        {
            await leases.KeepAsync(CancellationToken.None);
            var records = await _store.ReadAllAsync(CancellationToken.None);
            if (records.GetValueOrDefault(volume) is { FirstStart: FirstStart.Pending } record)
                await _store.WriteAsync(volume, record with { FirstStart = outcome }, CancellationToken.None);
            _pending.Remove(volume);
        }
    }
}
