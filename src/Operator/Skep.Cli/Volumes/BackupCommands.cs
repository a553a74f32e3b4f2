using System.CommandLine;
using System.Text.Json.Nodes;
using Skep.Client;
using Skep.Volumes;
using Skep.Volumes.Moving;
using Skep.Volumes.Restoring;
using Skep.Volumes.Saving;
using Skep.Volumes.Storage;

namespace Skep.Cli.Volumes;

/// <summary>skep volume backup and verify.</summary>
internal static class BackupCommands
{
    public static Command CreateBackup(Option<string?> host)
    {
        var (volumes, place, options) = (Volumes(), new StorageOptions(), new VolumeOptions(host));
        var project = VolumeOptions.Project("Back up all volumes of this project at one moment, or none");
        var key = new Option<string?>("--key-file")
        {
            Description = "Append the credentials for restoring without the cluster to this file",
            HelpName = "file",
        };
        var running = new Option<bool>("--running")
        {
            Description = "Do not stop the services. Unsafe for databases, which may not start from such a backup",
        };
        var force = new Option<bool>("--force")
        {
            Description = "Back up an empty or unknown volume, and accept a new repository. The last backup before stays protected",
        };
        return options.Does(new("backup", """
            Back up volumes now. Backups are encrypted and incremental, with restic. Services stop only briefly, and those
            of one project at the same moment.
            """) { volumes, project, place.To, key, place.SshKey, place.KnownHosts, running, force, options.Socket }, async (arguments, work, cancellation) =>
        {
            var storage = await place.ReadAsync(arguments, work.Api, cancellation);
            var backup = new VolumeBackup(work.Context)
            {
                MayStop = !arguments.GetValue(running),
                IsForced = arguments.GetValue(force),
                IsAllOrNothing = arguments.GetValue(project) is not null,
            };
            if (backup.IsForced && arguments.GetValue(volumes) is null or [] && !backup.IsAllOrNothing)
                throw new CommandException("--force needs the name of a volume or project");
            var plans = await PlansAsync(work, arguments.GetValue(volumes), arguments.GetValue(project), cancellation);
            if (plans.Count == 0 || (backup.IsAllOrNothing && work.Faults.Count > 0))
                return;
            var known = await BackupRecord.ListAsync(work.Api, cancellation);
            var names = plans.SelectMany(plan => plan.Names).ToList();
            if (storage is null && !await ClusterStorage.ExistsAsync(work.Api, cancellation)
                && names.Find(name => !known.ContainsKey(name)) is { } without)
            {
                throw new CommandException($"{without} has no backups yet: say with --to where they are kept, or run 'skep volume enable-backups'. "
                    + $"For instance: skep volume backup {without} --to s3:https://s3.example.com/backups");
            }
            foreach (var plan in plans)
                Show(work, plan, backup.MayStop && VolumeBackup.Stops(plan), plan.Names.Select(known.GetValueOrDefault).Where(IsLeft));
            if (!work.Proceed(plans))
                return;

            var locations = storage is null ? await ClusterStorage.LocateAsync(work.Context, names, cancellation) : await LocateAsync();
            var jobs = plans.Select(plan => new BackupJob(plan, [.. plan.Names.Select(name => locations[name])]));
            await work.EachAsync(VolumeBackup.ByProject(jobs), async together =>
            {
                foreach (var result in await backup.RunAsync(together, cancellation))
                    Report(work, result);
            }, together => string.Join(", ", together.Select(job => job.Plan.VolumeNames)));

            bool IsLeft(BackupRecord? record) =>
                record is not null && storage is not null && record.State.Repository != storage.PlaceOf(record.Volume);

            async Task<Dictionary<string, BackupLocation>> LocateAsync()
            {
                await StorageOptions.PrepareAsync(work, await work.SavingProgramAsync(cancellation), storage, cancellation);
                var own = new List<BackupLocation>();
                foreach (var plan in plans)
                    own.AddRange(await new OwnStorage(work.Context, storage).LocateAsync(plan, Keep, cancellation));
                return own.ToDictionary(location => location.Volume);
            }

            void Keep(BackupLocation location)
            {
                if (arguments.GetValue(key) is { } file)
                    KeyFile.Ensure(file, $"# {location.Volume}\n{location.Settings}");
                else if (!known.ContainsKey(location.Volume))
                    work.Say($"warning: only the cluster has the password of {location.Place}. To keep it elsewhere, add --key-file FILE");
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
            await work.EachAsync(await PlansAsync(work, arguments.GetValue(volumes), project: null, cancellation), async plan =>
            {
                if (!work.Proceed([plan], asks: false))
                {
                    work.Say($"verify  {plan.VolumeNames}");
                    return;
                }
                var locations = await ClusterStorage.LocateAsync(work.Context, [.. plan.Names], cancellation);
                if (plan.Names.FirstOrDefault(name => !locations.ContainsKey(name)) is { } unsaved)
                    throw new CommandException($"{unsaved} has no backup. See: skep volume ls");
                work.Done(await new RestoreTest(work.Context).RunAsync(new(plan, [.. locations.Values]), cancellation), [], plan);
            }, plan => plan.VolumeNames);
        });
    }

    /// <param name="replaced">The records that another storage replaces.</param>
    private static void Show(VolumeWork work, MovePlan plan, bool stops, IEnumerable<BackupRecord?> replaced)
    {
        if (stops)
            work.SayNotes(plan);
        foreach (var former in replaced.OfType<BackupRecord>().Where(record => record.State.Saved is not null))
            work.Say($"note: the backups of {former.Volume} in {former.State.Repository} stay there. To use them, give that storage with --to again");
        work.Say($"back up  {plan.VolumeNames}  on {plan.From.Description.Hostname}");
        if (stops)
            work.Say($"stop  {plan.ServiceNames}  for the final sync, then restart it");
    }

    private static void Report(VolumeWork work, BackupResult result)
    {
        if (result.Error is not null)
        {
            work.Faults.Add($"{result}");
            return;
        }
        var snapshots = new JsonObject(result.Snapshots.Select(volume => KeyValuePair.Create(volume.Key, (JsonNode?)volume.Value.Id)));
        work.Done($"{result}",
            new() { ["size"] = result.Size, ["sent"] = result.Sent, ["away"] = result.Away.TotalSeconds, ["snapshots"] = snapshots }, result.Plan);
    }

    private static Argument<string[]> Volumes() => new("VOLUME")
    {
        Description = "Volumes (default: all that have backup storage)",
        Arity = ArgumentArity.ZeroOrMore,
    };

    private static async Task<List<MovePlan>> PlansAsync(
        VolumeWork work, string[]? names, string? project, CancellationToken cancellation)
    {
        var map = await VolumeMap.ReadAsync(work.Api, cancellation);
        if (project is not null)
        {
            names = names is [_, ..] ? throw new CommandException("name either volumes or a project") : [.. map.VolumesOf(project)];
            if (names.Length == 0)
                throw new CommandException($"no service of a project {project} has a named volume. See: skep volume ls");
        }
        else if (names is null or [])
        {
            var used = map.Services.SelectMany(VolumeUse.Volumes).Select(volume => volume.Source).ToHashSet();
            var records = await BackupRecord.ListAsync(work.Api, cancellation);
            foreach (var record in records.Values.Where(record => !used.Contains(record.Volume)))
                work.Say($"note: no service uses {record.Volume} any more, so it is left out");
            var scheduled = await ClusterStorage.ExistsAsync(work.Api, cancellation) ? VolumeUse.Scheduled(map.Services) : [];
            names = [.. records.Keys.Where(used.Contains).Union(scheduled).Order(StringComparer.Ordinal)];
        }
        if (names.Length == 0)
            throw new CommandException("no volume has a place for backups yet: give a service x-backup after 'skep volume enable-backups', or type skep volume backup VOLUME --to STORAGE");
        var plans = new List<MovePlan>();
        await work.EachAsync(names.Where(name => !plans.Exists(plan => plan.Names.Contains(name))), name =>
        {
            var plan = map.Plan(name, to: null, isSaved: false);
            // One wrong label leaves out one service.
            BackupPolicy.Of(plan.Users);
            plans.Add(plan);
            return Task.CompletedTask;
        });
        return plans;
    }
}
