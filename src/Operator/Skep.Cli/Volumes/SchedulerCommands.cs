using System.CommandLine;
using System.Text.Json.Nodes;
using Skep.Cli.Deploy;
using Skep.Client;
using Skep.Docker;
using Skep.Planning;
using Skep.Volumes.Scheduling;
using Skep.Volumes.Storage;

namespace Skep.Cli.Volumes;

/// <summary>skep volume up and down: backups that the cluster makes itself.</summary>
internal static class SchedulerCommands
{
    private const string KeyLine = "SKEP_BACKUP_KEY=";

    public static Command CreateUp(Option<string?> host)
    {
        var (place, options) = (new StorageOptions(), new VolumeOptions(host));
        var keyFile = new Option<string?>("--key-file")
        {
            Description =
                "File with the backup encryption key; a new key is added if it has none. Required the first time. Keep it "
                + "outside the cluster",
            HelpName = "file",
        };
        return options.Does(new("enable-backups", """
            Enable scheduled backups and restore tests. They cover services with x-backup or the skep.backup label.
            Run it again to change the storage, or after upgrading skep.
            """) { place.To, keyFile, place.SshKey, place.KnownHosts, options.Socket }, async (arguments, work, cancellation) =>
        {
            var scheduler = new SchedulerService(work.Api);
            var (storage, former, file, hasKey) = (await place.ReadAsync(arguments, work.Api, cancellation), await scheduler.StorageAsync(cancellation), arguments.GetValue(keyFile), await scheduler.HasKeyAsync(cancellation));
            var address = storage?.Address ?? former;
            if (address is null || (file is null && !hasKey))
                throw new CommandException($"say where backups are kept, and where their key is written: {VolumeLabels.UpCommand}");
            var isNewStorage = former is not null && former != address;
            if (isNewStorage)
            {
                work.Say($"The backups in {former} stay there, and can only be read with restic and the key file. "
                    + $"No volume has a backup in {address} until its next one.");
            }
            var isDryRun = !work.Proceed([], asks: isNewStorage);
            var (socket, timeout) = await scheduler.OptionsAsync(cancellation);
            var program = await work.SavingProgramAsync(cancellation, isNewStorage: former != address);
            if (socket is not null && !arguments.IsGiven(options.Socket))
                program = program with { Socket = socket };
            if (file is not null && !isDryRun)
                await scheduler.PutKeyAsync(KeyIn(file, mayMake: !hasKey), cancellation);
            var plans = new List<DeployPlan>();
            if (await StorageOptions.PrepareAsync(work, program, storage, cancellation) is { } server)
                plans.Add(server);
            plans.AddRange(await NodeStorage.UpgradeAsync(work.Api, program, plans, isDryRun, work.Say, cancellation));
            plans.Add(await scheduler.UpAsync(program, storage, (arguments.IsGiven(options.Timeout) ? null : timeout)
                ?? work.Pause.Patience, isDryRun, work.Say, cancellation));
            var keep = file is null ? "" : $" Keep {file} outside of the cluster.";
            work.Done(
                isDryRun ? $"enable  scheduled backups to {address}"
                    : $"Services with 'x-backup: daily' are saved to {address}.{keep} To try it at once: skep volume backup",
                new() { ["storage"] = address, ["plans"] = new JsonArray([.. plans.Select(plan => PlanJson.Of(plan))]) });
        });
    }

    public static Command CreateDown(Option<string?> host)
    {
        var confirmation = new Confirmation();
        var json = CommonOptions.Json();
        return new Command("disable-backups", """
            Disable scheduled backups. Existing backups can still be restored.
            """) { confirmation.DryRun, confirmation.Yes, json }.Does(async (arguments, cancellation) =>
        {
            using var api = DockerApi.Connect(arguments.GetValue(host));
            CommonOptions.TextOutput(arguments.GetValue(json)).WriteLine("This disables all scheduled backups.");
            if (confirmation.Proceed(arguments))
                await new SchedulerService(api).DownAsync(cancellation);
            if (arguments.GetValue(json))
                Console.WriteLine(ChangeList.ToJson(["disable scheduled backups"]));
        });
    }

    public static Command CreateSchedule(Option<string?> host)
    {
        var options = new VolumeOptions(host);
        var origin = new Option<string>("--origin") { Description = "ID of the storage's secret", Required = true };
        var command = new Command("schedule", "Run scheduled backups. Used inside the scheduler's container.") { origin, options.Socket };
        command.Hidden = true;
        return options.Does(command, async (arguments, work, cancellation) =>
        {
            var program = await work.SavingProgramAsync(cancellation) with { IsInside = true };
            var (storage, key) = (await File.ReadAllTextAsync(SchedulerService.StoragePath, cancellation), await File.ReadAllTextAsync(SchedulerService.KeyPath, cancellation));
            await ServiceProgram.RunAsync(new BackupScheduler(work.Api, program, BackupStorage.Read(storage), arguments.GetRequiredValue(origin), key, work.Pause.Patience, Console.WriteLine).RunAsync, cancellation);
        });
    }

    /// <summary>Adds to a file with keys, which only its owner reads.</summary>
    public static void AddToKeyFile(string file, string text) => TextFile.Write(file, $"{(File.Exists(file) ? $"{TextFile.Read(file).TrimEnd()}\n" : "")}{text}", UnixFileMode.UserRead | UnixFileMode.UserWrite);

    private static string KeyIn(string file, bool mayMake)
    {
        if (File.Exists(file) && TextFile.Read(file).Split('\n', StringSplitOptions.TrimEntries).LastOrDefault(line => line.Length > KeyLine.Length && line.StartsWith(KeyLine, StringComparison.Ordinal)) is { } present)
            return present[KeyLine.Length..];
        var key = mayMake ? Passwords.Make() : throw new CommandException($"the cluster has a key for backups already, which is not in {file} and cannot be read back: leave out --key-file");
        AddToKeyFile(file, $"# restic's password for STORAGE/VOLUME: printf %s VOLUME | openssl sha256 -r -hmac \"$SKEP_BACKUP_KEY\" | cut -c-64\n{KeyLine}{key}\n");
        return key;
    }
}
