using Skep.View;
using Skep.Volumes.Helpers;
using Skep.Volumes.Moving;

namespace Skep.Volumes.Saving;

/// <summary>What a backup did.</summary>
/// <param name="Size">The bytes of the volumes.</param>
/// <param name="Sent">Those that the repositories lacked.</param>
/// <param name="Away">How long the services did not run.</param>
public sealed record BackupResult(MovePlan Plan, long Size, long Sent, TimeSpan Away)
{
    public override string ToString() =>
        $"{Plan.VolumeNames}: {Quantities.Size(Size)} saved, {Quantities.Size(Sent)} were new{(Away > TimeSpan.Zero ? string.Create(CultureInfo.InvariantCulture, $"; {Plan.ServiceNames} stood still for {Away.TotalSeconds:0.0} s") : "")}";
}

/// <summary>Saves volumes, brings them back, and tries whether that works. Their services run meanwhile, and stop only for what changed since, or to exchange the data.</summary>
/// <param name="host">The address of the cluster's API; null for docker's own choice.</param>
/// <param name="pause">Stops the services.</param>
/// <param name="show">Says how far something is.</param>
public sealed class VolumeBackups(DockerApi api, string? host, VolumeProgram program, ServicePause pause, Action<string> show)
{
    /// <summary>Whether a backup stops the services: yes, unless all that speak of backups say no. Databases that are copied while they run may not start from the copy.</summary>
    public static bool Stops(MovePlan plan)
    {
        ArgumentNullException.ThrowIfNull(plan);
        return plan.Services.Any(service => service.Replicas > 0) && BackupPolicy.Of(plan.Users).Select(one => one.Policy.Stops).DefaultIfEmpty(true).Contains(true);
    }

    /// <param name="plan">Volumes that are used together, and so are saved at the same moment.</param>
    /// <param name="records">One for each volume.</param>
    /// <param name="mayStop">False if the services go on, whatever they say.</param>
    /// <exception cref="CommandException">It failed. Older backups are still there.</exception>
    public Task<BackupResult> SaveAsync(MovePlan plan, IReadOnlyList<BackupRecord> records, bool mayStop, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(plan);
        var running = BackupPolicy.Of(plan.Services.Where(service => service.Replicas > 0).Select(service => service.Service));
        var mounts = plan.Volumes.Select(Helper.MountOf).Concat(running.Any(one => (one.Policy.Before ?? one.Policy.After) is not null) ? [program.SocketMount] : []);
        return NotingAsync(records, VolumeLabels.Failure, () => WithHelperAsync(plan, records, mounts, async (helper, stop) =>
        {
            if (BackupPolicy.Of(plan.Users.Except(running.Select(one => one.Service))).FirstOrDefault(one => one.Policy is { Before: not null, Exclude.Count: > 0 }).Service is { } resting)
                throw new CommandException($"{resting.Spec.Name} does not run, so it makes no dump, and the backup would lack its data");
            // Nothing stops for a storage that does not answer.
            foreach (var record in records)
            {
                show($"{record.State.Repository} is opened");
                await helper.AskAsync($"{LedRestic.Open} {record.Volume}", stop);
                if (!record.IsOpened)
                    await record.NoteAsync(api, stop, (VolumeLabels.Opened, "true"));
            }
            foreach (var (service, policy) in running)
            {
                if (policy.After is { } after)
                    await helper.AskAsync(LedRestic.Line([LedRestic.After, service.Spec.Name, service.ID, .. after]), stop);
                if (policy.Before is not { } before)
                    continue;
                show($"{service.Spec.Name} runs its command 'before'");
                await helper.AskAsync(LedRestic.Line([LedRestic.Before, service.Spec.Name, service.ID, .. before]), stop);
            }
            return await SendAsync(helper, plan, records, mayStop && Stops(plan), stop);
        }, cancellation), cancellation);
    }

    /// <summary>Brings volumes back, on the node to which the plan leads.</summary>
    /// <param name="until">The newest backups up to this time are taken.</param>
    /// <returns>The moment that the data shows, and how long the services did not run.</returns>
    /// <exception cref="CommandException">It failed. The message says what the services do.</exception>
    public Task<(DateTimeOffset Saved, TimeSpan Away)> RestoreAsync(MovePlan plan, IReadOnlyList<BackupRecord> records, DateTimeOffset until, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(plan);
        return WithHelperAsync(plan, records, plan.Volumes.Select(Helper.MountOf), async (helper, stop) =>
        {
            var saved = await FetchAsync(helper, records, until, stop);
            var isExchanged = false;
            var away = await pause.RunAsync(plan, ExchangeAsync, async () =>
            {
                try
                {
                    if (isExchanged)
                        await ExchangeAsync();
                }
                catch (Exception e) when (e is CommandException or IOException)
                {
                    // If the services would get this data, their mark keeps them stopped.
                }
            }, stop);
            await helper.AskAsync(LedRestic.Clear, stop);
            return (saved, away);

            // It takes a moment, and nobody should leave it half done. If a node's crash does, nothing may start with that.
            async Task ExchangeAsync()
            {
                await pause.MarkAsync(plan, isMixed: plan.Stays || plan.IsMixed);
                await helper.AskAsync(LedRestic.Exchange, CancellationToken.None);
                isExchanged = !isExchanged;
                await pause.MarkAsync(plan, isMixed: plan.IsMixed && !isExchanged);
            }
        }, cancellation);
    }

    /// <summary>Restores the newest backups into other volumes of the same node, and starts the services with them a second time. The real ones notice nothing.</summary>
    /// <returns>What was found, in words.</returns>
    /// <exception cref="CommandException">The backups do not come back, or the services do not get healthy with them.</exception>
    public Task<string> VerifyAsync(MovePlan plan, IReadOnlyList<BackupRecord> records, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(plan);
        var trial = new RestoreTrial(api, plan);
        return NotingAsync(records, VolumeLabels.VerifyFailure, () => WithHelperAsync(plan, records, trial.Mounts, async (helper, stop) =>
        {
            await helper.AskAsync(LedRestic.Scratch, stop);
            await helper.AskAsync($"{LedRestic.Room} {records.Sum(record => record.State.Size)}", stop);
            var saved = await FetchAsync(helper, records, DateTimeOffset.MaxValue, stop);
            await helper.AskAsync(LedRestic.Exchange, stop);
            await helper.AskAsync(LedRestic.Clear, stop);
            show($"{plan.ServiceNames}: a second one starts with the restored data");
            await trial.RunAsync(pause.Patience, stop);
            foreach (var record in records)
                await record.NoteAsync(api, stop, (VolumeLabels.Verified, DateTimeOffset.UtcNow));
            return string.Create(CultureInfo.InvariantCulture, $"{plan.VolumeNames}: the backup of {saved.UtcDateTime:yyyy-MM-dd HH:mm} UTC restores{(plan.Services.Count > 0 ? $", and {plan.ServiceNames} ran with it" : "")}");
        }, cancellation), cancellation);
    }

    private async Task<BackupResult> SendAsync(Leader helper, MovePlan plan, IReadOnlyList<BackupRecord> records, bool stops, CancellationToken cancellation)
    {
        var policies = BackupPolicy.Of(plan.Users);
        var excluded = policies.SelectMany(one => one.Policy.ExcludedOf(one.Service)).ToList();
        var disk = (await helper.AskAsync(stops ? LedRestic.Room : $"{LedRestic.Room} 0", cancellation))[0];
        var (saved, away, sent) = (DateTimeOffset.UtcNow, TimeSpan.Zero, 0L);
        if (stops)
        {
            // A copy within the node takes less time than restic, so the services need not wait for that.
            await helper.AskAsync(LedRestic.Copy, cancellation, Progress("copied"));
            await helper.AskAsync(LedRestic.Copy, cancellation, Progress("changes"));
            away = await pause.RunAsync(plan, async () =>
            {
                saved = DateTimeOffset.UtcNow;
                await helper.AskAsync(LedRestic.CopyStill, cancellation, Progress("the last changes"));
            }, () => Task.CompletedTask, cancellation);
        }
        var sizes = new List<long>();
        foreach (var record in records)
        {
            var said = await helper.AskAsync(LedRestic.Line([stops ? LedRestic.SaveCopy : LedRestic.Save, record.Volume, saved.ToString("O"), .. excluded]), cancellation, Progress($"{record.Volume} saved"));
            sizes.Add(Leader.Number(said[0]));
            sent += Leader.Number(said[1]);
        }
        // It counts when all volumes have it.
        foreach (var (record, bytes) in records.Zip(sizes))
            await record.NoteAsync(api, cancellation, (VolumeLabels.Saved, saved), (VolumeLabels.Size, bytes), (VolumeLabels.Away, Math.Round(away.TotalSeconds, 1)), (VolumeLabels.Disk, disk));
        await helper.AskAsync(LedRestic.Finish, cancellation);
        foreach (var record in records)
        {
            show($"{record.Volume}: old backups go");
            await helper.AskAsync(LedRestic.Line([LedRestic.Forget, record.Volume, .. BackupPolicy.Kept(policies.Select(one => one.Policy))]), cancellation);
        }
        return new(plan, sizes.Sum(), sent, away);
    }

    /// <returns>The moment that the data shows.</returns>
    private async Task<DateTimeOffset> FetchAsync(Leader helper, IReadOnlyList<BackupRecord> records, DateTimeOffset until, CancellationToken cancellation)
    {
        var what = $"{string.Join(", ", records.Select(record => record.Volume))} fetched";
        return DateTimeOffset.Parse((await helper.AskAsync($"{LedRestic.Fetch} {until.UtcDateTime:O}", cancellation, (done, _) => show($"{what}: {Quantities.Size(done)}")))[0], CultureInfo.InvariantCulture);
    }

    /// <summary>Writes down why work failed, or that it did not.</summary>
    private async Task<T> NotingAsync<T>(IReadOnlyList<BackupRecord> records, string label, Func<Task<T>> work, CancellationToken cancellation)
    {
        try
        {
            var result = await work();
            await NoteAsync(null);
            return result;
        }
        catch (Exception e) when (e is (CommandException and not Stacks.Records.LeaseBusyException) or IOException)
        {
            await NoteAsync(new(DateTimeOffset.UtcNow, e.Message));
            throw;
        }

        Task NoteAsync(BackupFailure? failure) => Task.WhenAll(records.Select(record => record.NoteAsync(api, cancellation, (label, failure))));
    }

    private Task<T> WithHelperAsync<T>(MovePlan plan, IReadOnlyList<BackupRecord> records, IEnumerable<Types.Mount> mounts, Func<Leader, CancellationToken, Task<T>> work, CancellationToken cancellation) => NodeWatch.DuringAsync(api, [plan.To], async stop =>
    {
        var folders = records.Select(record => record.State.Repository).Where(Path.IsPathRooted).Select(repository => Path.GetDirectoryName(repository)!).Distinct();
        await using var services = new HelperServices(api, host, program);
        await using var helper = await services.StartAsync(new("keep", plan.To, ["volume", "keep"],
        [
            .. mounts,
            new() { Type = "tmpfs", Target = VolumeProgram.Home },
            // A volume without a name goes with its container.
            new() { Type = "volume", Target = VolumeProgram.Copies },
            .. folders.Select(folder => new Types.Mount { Type = "bind", Source = folder, Target = folder }),
        ], [.. records.Select(record => record.Secret)]), other: null, stop);
        try
        {
            var result = await work(helper, stop);
            await helper.AskAsync(LedRestic.Finish, stop);
            return result;
        }
        catch (CommandException)
        {
            // The first failure is the one to tell.
            await ((Task)helper.AskAsync(LedRestic.Finish, stop)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    }, cancellation);

    private Action<long, long> Progress(string what) => (done, total) => show($"{what}: {Quantities.Size(Math.Min(done, total))} of {Quantities.Size(total)}");
}
