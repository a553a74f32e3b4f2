using Skep.Planning.Projects;
using Skep.Planning.Specs;
using Skep.Volumes.Helpers;

namespace Skep.Volumes.Moving;

/// <summary>
/// Stops services that share data, has something done with it, and starts them again, there or on another node. If anything fails, they run where they were. Each step leaves a note on the
/// services that says how to go on, so whoever is cut off can begin again.
/// </summary>
/// <param name="tell">Says what is done.</param>
public sealed class ServicePause(DockerApi api, TimeSpan patience, Action<string> tell)
{
    private readonly ServicePlaces _places = new(api);
    private readonly MoveRecords _records = new(api, tell);

    public TimeSpan Patience => patience;

    /// <param name="work">What is done while they are stopped.</param>
    /// <param name="undo">What is done if they do not run afterwards, while they are stopped again.</param>
    /// <returns>How long they did not run.</returns>
    /// <exception cref="CommandException">It failed, and they run where they were.</exception>
    public Task<TimeSpan> RunAsync(MovePlan plan, Func<Task> work, Func<Task> undo, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(plan);
        ArgumentNullException.ThrowIfNull(work);
        ArgumentNullException.ThrowIfNull(undo);
        return _records.LockAsync(plan.Volumes, patience, locked => RunLockedAsync(plan, work, undo, locked), cancellation);
    }

    private async Task<TimeSpan> RunLockedAsync(MovePlan plan, Func<Task> work, Func<Task> undo, CancellationToken cancellation)
    {
        await RefuseOneOffsAsync(plan, cancellation);
        // The data may have been copied for hours.
        var services = await Task.WhenAll(plan.Services.Select(async service => service.Again(await ReadAsync(service.Service, cancellation))));
        var pauses = services.Select(service => (service.Service, Note: new PauseNote(plan.Volumes[0].Source, service.Replicas, plan.Stays ? "" : plan.To.ID, service.Before))).ToList();
        await _records.HoldAsync(plan);
        var began = TimeProvider.System.GetTimestamp();
        var hasStarted = false;
        long ready;
        try
        {
            await Task.WhenAll(pauses.Select(pause => StopAsync(pause.Service, pause.Note, cancellation)));
            var stopped = TimeProvider.System.GetTimestamp();
            await StillAsync(plan, cancellation);
            await work();
            await StillAsync(plan, cancellation);
            var worked = TimeProvider.System.GetTimestamp();
            await _records.WriteAsync(plan.Volumes, plan.To, replaces: !plan.Stays);
            var replicas = await Task.WhenAll(services.Select(
                service => _places.StartAsync(service.Service.ID, service.After, service.Replicas, CancellationToken.None)));
            await _records.ReleaseAsync(plan);
            hasStarted = true;
            ready = (await Task.WhenAll(services.Zip(replicas,
                (service, count) => _places.RunAsync(service.Service.ID, service.Name, count, patience, cancellation))))
                .Append(worked).Max();
            if (services.Length > 0)
                tell($"{plan.ServiceNames}: {Seconds(began, stopped)} to stop, {Seconds(stopped, worked)} for the data, {Seconds(worked, ready)} to start");
        }
        catch (Exception e) when (e is CommandException or IOException or OperationCanceledException)
        {
            var (names, place) = (plan.ServiceNames, plan.From.Description.Hostname);
            // They may have acknowledged writes already, which the former data lacks.
            if (hasStarted && e is OperationCanceledException && (await api.ReadAsync<Types.Node>($"/nodes/{plan.To.ID}", CancellationToken.None)).Status.State != "down")
            {
                await FinishAsync(plan);
                throw new CommandException($"{names} had been started on {plan.To.Description.Hostname} already, and stays there");
            }
            tell($"{names}: back to how it was, on {place}");
            var reason = e is OperationCanceledException ? "" : $", because this failed: {e.Message}";
            throw new CommandException(
                await GiveBackAsync(
                    plan, pauses, undo) ? $"{names} {(plan.IsSourceLost ? "wait" : "run")}{(plan.Services.Count == 1 ? "s" : "")} {(plan.IsSourceLost ? "for" : "on")} {place} as before{reason}"
                : $"{names} stays stopped, and its data may be half restored{reason}. Repeat the restore");
        }
        await FinishAsync(plan);
        return TimeProvider.System.GetElapsedTime(began, ready);

        static string Seconds(long from, long to) => TimeProvider.System.GetElapsedTime(from, to).TotalSeconds.ToString("0.0 s", CultureInfo.InvariantCulture);
    }

    /// <summary>A container of skep run cannot be stopped and started again.</summary>
    private async Task RefuseOneOffsAsync(MovePlan plan, CancellationToken cancellation)
    {
        var volumes = plan.Volumes.Select(mount => mount.Source).ToHashSet();
        foreach (var service in await api.ListAsync<Types.Service>("/services", cancellation, ("label", OneOff.ServiceLabel)))
        {
            if (service.Spec.TaskTemplate.Sources().FirstOrDefault(volumes.Contains) is { } volume
                && await api.ListAsync<Types.Task>("/tasks", cancellation, ("service", service.ID)) is var tasks
                && (tasks.Count == 0 || tasks.Any(task => !task.HasEnded())))
            {
                throw new CommandException(
                    $"skep run uses {volume}. Try again when it has ended, or stop it: "
                        + $"docker service rm {service.Spec.Name}");
            }
        }
    }

    /// <summary>Ties services that could run anywhere to the node with their data. Their tasks go on.</summary>
    internal async Task TieAsync(MovePlan plan, CancellationToken cancellation)
    {
        await _records.WriteAsync(plan.Volumes, plan.From, replaces: false);
        await Task.WhenAll(
            plan.Services
            .Where(service => !service.Before.SequenceEqual(service.Service.Spec.TaskTemplate.Placement?.Constraints ?? []))
            .Select(service => _places.PlaceAsync(service.Service.ID, service.Before, cancellation)));
    }

    /// <summary>See <see cref="VolumeLabels.Restoring"/>.</summary>
    internal Task MarkAsync(MovePlan plan, bool isMixed) => Task.WhenAll(plan.Services.Select(service => api.UpdateAsync<Types.ServiceSpec>($"/services/{service.Service.ID}", spec =>
    {
        if (isMixed)
            (spec.Labels ??= [])[VolumeLabels.Restoring] = plan.Volumes[0].Source;
        else
            spec.Labels?.Remove(VolumeLabels.Restoring);
    }, CancellationToken.None)));

    /// <summary>Ends pauses that were cut off. If one of the services has been started on another node, all go on there; else they start where they were.</summary>
    public async Task ContinueAsync(CancellationToken cancellation)
    {
        if ((await PausedAsync(cancellation)).Count == 0 && (await HeldAsync(cancellation)).Count == 0)
            return;
        // Somebody may be working on them just now.
        await using var helpers = new HelperLock(api);
        await helpers.LockAsync(cancellation);
        foreach (var together in await PausedAsync(cancellation))
        {
            var hasStarted = together.Any(pause => pause.Note.HasStarted(pause.Service));
            tell($"skep was cut off while it worked on {together.Key.Volume}: {string.Join(", ", together.Select(pause => pause.Service.Spec.Name))} {(hasStarted ? "had been started on the other node, and stays there" : "starts again where it was")}");
            if (together.Key.To.Length > 0
                && (hasStarted ? together.Key.To : VolumeLabels.NodeIn(together.First().Note.Before)) is { } node)
                await _records.WriteAsync(together.SelectMany(pause => VolumeUse.Volumes(pause.Service)), node);
            foreach (var (service, note) in together.Where(pause => !pause.Note.HasStarted(pause.Service)))
            {
                // A task that is still ending must not meet its successor.
                if (service.Spec.Mode.Replicated!.Replicas == 0)
                    await _places.StoppedAsync(service.ID, service.Spec.Name, patience, cancellation);
                await _places.StartAsync(service.ID, hasStarted ? MovePlan.ConstraintsOn(note.To, note.Before) : note.Before, note.Replicas, cancellation);
            }
            await FinishAsync([.. together.Select(pause => pause.Service)], together.SelectMany(pause => VolumeUse.Volumes(pause.Service)), hasStarted ? together.Key.To : null);
        }
        if (await HeldAsync(cancellation) is [_, ..] held)
        {
            tell($"an interrupted command held {string.Join(", ", held)}, on which services can now start again");
            await _records.ReleaseAsync(held);
        }
    }

    /// <summary>The volumes that are held, but not those that wait for a restore.</summary>
    private async Task<IReadOnlyList<string>> HeldAsync(CancellationToken cancellation)
    {
        var held = (await MoveRecords.ReadAsync(api, cancellation)).Values
            .Where(record => record is { IsHeld: true, IsImporting: false })
            .ToList();
        var mixed = held.Count == 0 ? []
            : await api.ListAsync<Types.Service>("/services", cancellation, ("label", VolumeLabels.Restoring));
        return [.. held.Select(record => record.Volume).Except(mixed.SelectMany(VolumeUse.Volumes).Select(mount => mount.Source))];
    }

    /// <summary>The services that were stopped together, but not those that wait for a restore.</summary>
    private async Task<IReadOnlyList<IGrouping<(string Volume, string To), (Types.Service Service, PauseNote Note)>>> PausedAsync(CancellationToken cancellation) =>
        [.. (await api.ListAsync<Types.Service>("/services", cancellation, ("label", VolumeLabels.Pause))).Select(service => (Service: service, Note: PauseNote.Of(service)!)).Where(pause => pause.Note is not null && pause.Service.Spec.Mode.Replicated is not null)
            .GroupBy(pause => (pause.Note.Volume, pause.Note.To)).Where(together => !together.Any(pause => PauseNote.IsMixed(pause.Service)))];

    /// <exception cref="CommandException">Something writes to the data after all.</exception>
    private async Task StillAsync(MovePlan plan, CancellationToken cancellation)
    {
        foreach (var service in plan.Users)
        {
            if (await _places.RunsAsync(service.ID, cancellation))
                throw new CommandException($"{service.Spec.Name} was started meanwhile, and uses the data");
        }
    }

    private Task FinishAsync(MovePlan plan) => FinishAsync([.. plan.Services.Select(service => service.Service)], plan.Volumes, plan.Stays ? null : plan.To.ID);

    /// <param name="node">To where the volumes have moved, and their jobs follow; null if they stayed.</param>
    private async Task FinishAsync(IReadOnlyList<Types.Service> services, IEnumerable<Types.Mount> volumes, string? node)
    {
        var moved = volumes.Select(volume => volume.Source).ToHashSet();
        foreach (var job in node is null ? [] : (await api.ListAsync<Types.Service>("/services", CancellationToken.None)).Where(service => service.Spec.Mode.ReplicatedJob is not null && VolumeUse.Volumes(service).Any(volume => moved.Contains(volume.Source))))
            await _places.PlaceAsync(job.ID, MovePlan.ConstraintsOn(node!, job.Spec.TaskTemplate.Placement?.Constraints ?? []), CancellationToken.None);
        await Task.WhenAll(services.Select(service => _places.FinishAsync(service.ID, CancellationToken.None)));
    }

    private Task<Types.Service> ReadAsync(Types.Service service, CancellationToken cancellation) => api.ReadAsync<Types.Service>($"/services/{service.ID}", cancellation);

    /// <summary>First all are stopped, wherever they run, and then all start where they were. So there are never two that write, or some on each node.</summary>
    /// <returns>False if they stay stopped, since their data is not whole.</returns>
    private async Task<bool> GiveBackAsync(
        MovePlan plan, IReadOnlyList<(Types.Service Service, PauseNote Note)> pauses, Func<Task> undo)
    {
        await _records.HoldAsync(plan);
        await Task.WhenAll(pauses.Select(pause => StopAsync(pause.Service, pause.Note, CancellationToken.None)));
        await undo();
        await _records.WriteAsync(plan.Volumes, plan.From, replaces: !plan.Stays);
        if ((await Task.WhenAll(pauses.Select(pause => ReadAsync(pause.Service, CancellationToken.None)))).Any(PauseNote.IsMixed))
            return false;
        var started = new List<(Types.Service Service, ulong Replicas)>();
        foreach (var (service, note) in pauses)
        {
            started.Add((service, await _places.StartAsync(service.ID, note.Before, note.Replicas, CancellationToken.None)));
            await _places.FinishAsync(service.ID, CancellationToken.None);
        }
        await _records.ReleaseAsync(plan);
        foreach (var (service, replicas) in plan.IsSourceLost ? [] : started)
            await _places.RunAsync(service.ID, service.Spec.Name, replicas, patience, CancellationToken.None);
        return true;
    }

    private Task StopAsync(Types.Service service, PauseNote note, CancellationToken cancellation) => _places.StopAsync(service.ID, service.Spec.Name, note, patience, cancellation);
}
