using Skep.Stacks.Records;

namespace Skep.Volumes.Moving;

/// <summary>Ends the pauses of commands that have failed or were killed. See <see cref="VolumePhase"/>.</summary>
public sealed class PauseRecovery(VolumeContext context)
{
    private readonly ServicePlaces _places = new(context);
    private readonly MoveRecords _records = new(context);

    /// <summary>Leaves alone the pauses of commands that still run.</summary>
    /// <param name="volumes">Null for all.</param>
    public async Task RunAsync(IReadOnlySet<string>? volumes, CancellationToken cancellation)
    {
        foreach (var pause in (await FindAsync(volumes, cancellation)).Where(pause => pause.Phase != VolumePhase.Swapping))
        {
            var names = pause.Names.ToHashSet();
            await using var leases = new Leases(context.Deploy, "skep volume");
            try
            {
                await leases.LockVolumesAsync(names, TimeSpan.Zero, cancellation);
            }
            catch (LeaseBusyException)
            {
                continue;
            }
            await using var renewal = leases.Renew(cancellation);
            if ((await FindAsync(names, renewal.Token)).All(found => found.Phase == VolumePhase.Swapping))
                continue;
            // This also waits for a command of release 0.2.0, which holds no lease.
            await context.Helpers.RemoveAsync(names, renewal.Token);
            foreach (var outcome in await ResumeAsync(names, leases))
                context.Report($"cleaned up after an interrupted command on the volume {string.Join(", ", pause.Names)}: {outcome}");
        }
    }

    /// <summary>The same for the pauses that concern a command, which should not wait for the leases of other projects.</summary>
    /// <param name="subjects">The volumes and projects that it names; empty for all.</param>
    public async Task RunForAsync(IReadOnlyCollection<string> subjects, CancellationToken cancellation)
    {
        var related = (await FindAsync(volumes: null, cancellation)).Where(pause => subjects.Count == 0
            || pause.Names.Concat(pause.Users.Select(VolumeOwners.ProjectOf)).Any(subjects.Contains));
        if (related.SelectMany(pause => pause.Names).ToHashSet() is { Count: > 0 } volumes)
            await RunAsync(volumes, cancellation);
    }

    /// <summary>The same for the leader.</summary>
    public async Task<RecoveryOutcome> RunForLeaderAsync(IReadOnlySet<string> volumes, CancellationToken cancellation)
    {
        await RunAsync(volumes, cancellation);
        var left = await FindAsync(volumes, cancellation);
        return left.Count == 0 ? new(true, "the leader has ended its pause")
            : left.Any(pause => pause.Phase == VolumePhase.Swapping)
                ? RecoveryOutcome.Of(RecoveryDoubt.ReplacedData, "it may be half restored")
            : new(false, "another command has taken over");
    }

    /// <param name="leases">Those of the volumes.</param>
    /// <returns>What has become of each pause, for the user.</returns>
    internal async Task<IReadOnlyList<string>> ResumeAsync(IReadOnlySet<string> volumes, Leases leases)
    {
        var outcomes = new List<string>();
        foreach (var pause in await FindAsync(volumes, CancellationToken.None))
            outcomes.Add(await ResumeAsync(pause, leases));
        return [.. outcomes.Distinct()];
    }

    private async Task<string> ResumeAsync(Pause pause, Leases leases)
    {
        var stopped = pause.Stopped.ToList();
        var names = stopped.Count == 0 ? "its services" : string.Join(", ", stopped.Select(one => one.Service.Spec.Name));
        if (pause.Phase == VolumePhase.Swapping)
            return $"The data may be half restored, so {names} cannot start. "
                + $"Repeat the restore with the same options. For the newest backup: skep volume restore {pause.Restored}";

        await leases.KeepAsync(CancellationToken.None);
        var target = pause.Target;
        if (target is not null)
        {
            var node = await context.Api.Nodes.FindAsync(target, CancellationToken.None);
            await _records.PlaceAsync(pause.Volumes, node
                ?? MovePlan.Removed(target, pause.Records.FirstOrDefault(record => record.NodeId == target)));
        }
        foreach (var (service, note) in stopped.Where(one => !one.Note.HasStarted(one.Service)))
        {
            // A task that is still ending must not meet its successor.
            if (service.Spec.Mode.Replicated!.Replicas == 0)
                await _places.WaitUntilStoppedAsync(service.ID, service.Spec.Name, CancellationToken.None);
            await leases.KeepAsync(CancellationToken.None);
            var constraints = target is null ? note.Before : MovePlan.ConstraintsOn(target, note.Before);
            await _places.StartAsync(service.ID, constraints, note.Replicas,
                isFirstStart: pause.Records.Any(record => record.FirstStart == FirstStart.Pending));
        }
        var records = await MoveRecords.ReadAsync(context.Api, CancellationToken.None);
        var home = records.GetValueOrDefault(pause.Volumes[0].Source);
        if (home is not null)
            await _places.PlaceJobsAsync(pause.Users.Where(job => IsPinnedElsewhere(job, home)), home.NodeId);
        await _records.UpdateAsync(pause.Names, record => record with { IsHeld = false });
        foreach (var (service, _) in stopped)
            await _places.FinishAsync(service.ID);

        var place = home is null ? "" : $" on {home.Hostname}";
        if (target is not null)
            return $"{names} already had its data{place}, and stays there";
        // Nothing tells whether a restore in place has swapped the data, so this does not say which data they have.
        var outcomes = stopped.GroupBy(one => one.Note.Replicas > 0, one => one.Service.Spec.Name)
            .Select(group => string.Join(", ", group) + (group.Key ? $" can run{place} again" : $" stays stopped{place}"));
        return string.Join(". ", outcomes.DefaultIfEmpty("no service was left paused"));
    }

    internal static bool IsPinnedElsewhere(Types.Service service, VolumeRecord home) =>
        NodeConstraint.NodeIn(service.Spec.TaskTemplate.Placement?.Constraints) is { } node && node != home.NodeId && node != home.Hostname;

    private async Task<IReadOnlyList<Pause>> FindAsync(IReadOnlySet<string>? volumes, CancellationToken cancellation)
    {
        var records = await MoveRecords.ReadAsync(context.Api, cancellation);
        var services = await context.Api.Services.ListAsync(cancellation);
        return [.. Pause.Find(services, records).Where(pause => volumes?.Overlaps(pause.Names) != false)];
    }
}
