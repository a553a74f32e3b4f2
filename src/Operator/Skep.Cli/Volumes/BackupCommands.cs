using System.CommandLine;
using System.Globalization;
using Skep.Client;
using Skep.Docker;
using Skep.View;
using Skep.Volumes;
using Skep.Volumes.Moving;
using Skep.Volumes.Saving;
using Skep.Volumes.Scheduling;
using Skep.Volumes.Storage;

namespace Skep.Cli.Volumes;

/// <summary>skep volume backup, verify and restore.</summary>
internal static class BackupCommands
{
    public static Command CreateBackup(Option<string?> host)
    {
        var (volumes, place, options) = (Volumes(), new StorageOptions(), new VolumeOptions(host));
        var key = new Option<string?>("--key-file")
        {
            Description = "Append the credentials for restoring without the cluster to this file",
            HelpName = "file",
        };
        var running = new Option<bool>("--running")
        {
            Description = "Do not stop the services. Unsafe for databases, which may not start from such a backup",
        };
        return options.Does(new("backup", """
            Back up volumes now. Backups are encrypted and incremental, with restic. Services stop only briefly.
            """) { volumes, place.To, key, place.SshKey, place.KnownHosts, running, options.Socket }, async (arguments, work, cancellation) =>
        {
            var (storage, mayStop) = (await place.ReadAsync(arguments, work.Api, cancellation), !arguments.GetValue(running));
            var known = await new SchedulerService(work.Api).RecordsAsync(work.Progress.Show, cancellation);
            var plans = await PlansAsync(work, arguments.GetValue(volumes), known.Values, cancellation);
            if (plans.Count == 0)
                return;
            if (storage is null && plans.SelectMany(plan => plan.Volumes).FirstOrDefault(volume => !known.ContainsKey(volume.Source)) is { } without)
                throw new CommandException($"{without.Source} has no backups yet: say with --to where they are kept, or give its service x-backup after 'skep volume enable-backups'. For instance: skep volume backup {without.Source} --to s3:https://s3.example.com/backups");
            foreach (var plan in plans)
            {
                var stops = mayStop && VolumeBackups.Stops(plan);
                if (stops)
                    work.SayNotes(plan);
                foreach (var former in plan.Volumes.Select(volume => known.GetValueOrDefault(volume.Source)).Where(record => record?.State.Saved is not null && !Stays(record)))
                    work.Say($"note: the backups of {former!.Volume} in {former.State.Repository} stay there, and only a key file opens them");
                work.Say($"back up  {plan.VolumeNames}  on {plan.From.Description.Hostname}");
                if (stops)
                    work.Say($"stop  {plan.ServiceNames}  for the final sync, then restart it");
            }
            if (!work.Proceed(plans))
                return;
            var backups = await work.BackupsAsync(cancellation);
            if (!plans.SelectMany(plan => plan.Volumes).All(volume => Stays(known.GetValueOrDefault(volume.Source))))
                await StorageOptions.PrepareAsync(work, await work.SavingProgramAsync(cancellation), storage, cancellation);
            await work.EachAsync(plans, async plan =>
            {
                var records = new List<BackupRecord>();
                foreach (var volume in plan.Volumes.Select(volume => volume.Source))
                    records.Add(Stays(known.GetValueOrDefault(volume)) ? known[volume] : await MakeAsync(volume));
                var result = await backups.SaveAsync(plan, records, mayStop, cancellation);
                work.Done($"{result}", new() { ["size"] = result.Size, ["sent"] = result.Sent, ["away"] = result.Away.TotalSeconds }, plan);
            });

            // Until a repository has been made with its password, a record may be replaced, for other credentials.
            bool Stays(BackupRecord? record) => record is not null && (storage is null || (record.IsOpened && record.State.Repository == storage.PlaceOf(record.Volume)));

            Task<BackupRecord> MakeAsync(string volume)
            {
                var password = Passwords.Make();
                if (arguments.GetValue(key) is { } file)
                    SchedulerCommands.AddToKeyFile(file, $"# {volume}\n{storage!.KeyOf(volume, password)}");
                return BackupRecord.MakeAsync(work.Api, volume, storage!, password, known.GetValueOrDefault(volume), origin: null, cancellation);
            }
        });
    }

    public static Command CreateVerify(Option<string?> host)
    {
        var volumes = Volumes();
        return new VolumeOptions(host).Does(new("verify", """
            Test the latest backup. It is restored beside the real data, and an isolated task of the service must
            become healthy with it.
            """) { volumes }, async (arguments, work, cancellation) =>
        {
            var known = await BackupRecord.ListAsync(work.Api, cancellation);
            await work.EachAsync(await PlansAsync(work, arguments.GetValue(volumes), known.Values, cancellation), async plan =>
            {
                var records = RecordsOf(plan, known);
                if (!work.Proceed([plan], asks: false))
                {
                    work.Say($"verify  {plan.VolumeNames}");
                    return;
                }
                work.Done(await (await work.BackupsAsync(cancellation)).VerifyAsync(plan, records, cancellation), [], plan);
            });
        });
    }

    public static Command CreateRestore(Option<string?> host)
    {
        var volume = new Argument<string>("VOLUME") { Description = "Volume name" };
        var node = new Option<string?>("--to")
        {
            Description = "Restore on this node, and move the services there",
            HelpName = "node",
        };
        var before = new Option<DateTime?>("--before")
        {
            Description = "Use the latest backup before this time: a duration ago such as 2h, or a UTC time such as 2026-12-24T03:00",
            HelpName = "time",
            CustomParser = ParseTime,
        };
        return new VolumeOptions(host).Does(new("restore", """
            Restore a volume from its backup. Other volumes of the same services are restored with it. If the services
            do not start, the previous data is put back.
            """) { volume, node, before }, async (arguments, work, cancellation) =>
        {
            var plan = await MovePlan.ReadAsync(work.Api, arguments.GetValue(volume)!, arguments.GetValue(node), isSaved: true, cancellation);
            var records = RecordsOf(plan, await new SchedulerService(work.Api).RecordsAsync(work.Progress.Show, cancellation));
            var until = arguments.GetValue(before) is { } given ? new DateTimeOffset(given.Kind == DateTimeKind.Local ? given.ToUniversalTime() : given, TimeSpan.Zero) : DateTimeOffset.MaxValue;
            ShowRestore(work, plan, records, until);
            if (!work.Proceed([plan]))
                return;
            await RestoreAsync(work, plan, records, until, cancellation);
        });
    }

    /// <summary>The cluster's storage may have backups that an earlier cluster made.</summary>
    /// <exception cref="CommandException">A volume has no backup.</exception>
    public static List<BackupRecord> RecordsOf(MovePlan plan, Dictionary<string, BackupRecord> known) => [.. plan.Volumes.Select(volume =>
        known.TryGetValue(volume.Source, out var record) && (record.State.Saved is not null || record.Labels.ContainsKey(VolumeLabels.Origin)) ? record : throw new CommandException($"{volume.Source} was never saved. See: skep volume ls"))];

    public static void ShowRestore(VolumeWork work, MovePlan plan, List<BackupRecord> records, DateTimeOffset until)
    {
        work.SayNotes(plan);
        foreach (var (service, policy) in BackupPolicy.Of(plan.Users).Where(one => one.Policy.Exclude.Count > 0))
            work.Say($"note: {service.Spec.Name} excludes {string.Join(", ", policy.Exclude)} from backups, which will be empty");
        foreach (var record in records)
        {
            work.Say($"restore  {record.Volume}  on {plan.To.Description.Hostname}, " + (record.State.Saved is not { } saved ? $"if {record.State.Repository} has a backup: this cluster has made none. All present data is lost"
                : string.Create(CultureInfo.InvariantCulture, $"as it was {(saved > until ? "before" : "at")} {(saved > until ? until : saved).UtcDateTime:yyyy-MM-dd HH:mm} UTC. What was written since then is lost ({Quantities.Time(Lost(plan, saved > until ? until : saved).Ticks * 100)})")));
        }
    }

    public static async Task RestoreAsync(VolumeWork work, MovePlan plan, List<BackupRecord> records, DateTimeOffset until, CancellationToken cancellation)
    {
        if (!plan.Stays)
            await new ImageTrial(work.Api, work.CredentialsAsync).RunAsync(plan, work.Progress.Show, cancellation);
        var (saved, away) = await (await work.BackupsAsync(cancellation)).RestoreAsync(plan, records, until, cancellation);
        var since = plan.IsSourceLost ? $"; {plan.VolumeNames} lost at most the last {Quantities.Time(Lost(plan, saved).Ticks * 100)}" : string.Create(CultureInfo.InvariantCulture, $", after {away.TotalSeconds:0.0} s without service");
        work.Done(string.Create(CultureInfo.InvariantCulture, $"{plan.ServiceNames} run{(plan.Services.Count == 1 ? "s" : "")} on {plan.To.Description.Hostname} with the data of {saved.UtcDateTime:yyyy-MM-dd HH:mm} UTC{since}"),
            new() { ["saved"] = saved.ToString("O"), ["lost"] = Lost(plan, saved).TotalSeconds, ["away"] = away.TotalSeconds }, plan);
    }

    /// <summary>Nothing was written after a node went down, which was its last change or before.</summary>
    private static TimeSpan Lost(MovePlan plan, DateTimeOffset saved) => (plan.IsSourceLost && plan.From.UpdatedAt?.ToDateTimeOffset() is { } down && down > saved ? down : DateTimeOffset.UtcNow) - saved;

    /// <summary>A time, or a duration before now.</summary>
    private static DateTime? ParseTime(System.CommandLine.Parsing.ArgumentResult result)
    {
        var text = result.Tokens[0].Value;
        if (DateTime.TryParse(text, out var time))
            return time;
        if (Docker.GoDuration.TryParse(text, out var nanoseconds, hasDays: true))
            return DateTime.UtcNow.AddTicks(-nanoseconds / TimeSpan.NanosecondsPerTick);
        result.AddError($"invalid time '{text}' for --before: use a duration such as 2h, or a time such as 2026-12-24T03:00");
        return null;
    }

    private static Argument<string[]> Volumes() => new("VOLUME")
    {
        Description = "Volumes (default: all that have backup storage)",
        Arity = ArgumentArity.ZeroOrMore,
    };

    private static async Task<List<MovePlan>> PlansAsync(VolumeWork work, string[]? names, IEnumerable<BackupRecord> records, CancellationToken cancellation)
    {
        if (names is null or [])
        {
            var used = (await work.Api.ListAsync<Types.Service>("/services", cancellation)).SelectMany(VolumeUse.Volumes).Select(volume => volume.Source).ToHashSet();
            foreach (var record in records.Where(record => !used.Contains(record.Volume)))
                work.Say($"note: no service uses {record.Volume} any more, so it is left out. To forget it: docker secret rm {record.Name}");
            names = [.. records.Select(record => record.Volume).Where(used.Contains).Order(StringComparer.Ordinal)];
        }
        if (names.Length == 0)
            throw new CommandException("no volume has a place for backups yet: give a service x-backup after 'skep volume enable-backups', or type skep volume backup VOLUME --to STORAGE");
        var plans = new List<MovePlan>();
        await work.EachAsync(names.Where(name => !plans.Exists(plan => plan.Volumes.Any(volume => volume.Source == name))), async name =>
        {
            var plan = await MovePlan.ReadAsync(work.Api, name, to: null, isSaved: false, cancellation);
            // One wrong label leaves out one service.
            BackupPolicy.Of(plan.Users);
            plans.Add(plan);
        });
        return plans;
    }
}
