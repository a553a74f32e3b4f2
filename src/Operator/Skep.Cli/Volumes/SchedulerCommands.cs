using System.CommandLine;
using System.Text.Json.Nodes;
using Skep.Cli.Deploy;
using Skep.Client;
using Skep.Docker;
using Skep.Planning;
using Skep.Stacks.Engine;
using Skep.Volumes;
using Skep.Volumes.ClusterBackups;
using Skep.Volumes.Scheduling;
using Skep.Volumes.Storage;

namespace Skep.Cli.Volumes;

/// <summary>skep volume up and down: backups that the cluster makes itself.</summary>
internal static class SchedulerCommands
{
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
        var force = new Option<bool>("--force") { Description = "Accept a storage that has backups with another key" };
        return options.Does(new("enable-backups", """
            Enable scheduled backups and restore tests. They cover services with x-backup or the skep.backup label, and the
            cluster's state and images. The storage and key are tested from the nodes. Run it again to change the storage.
            """) { place.To, keyFile, place.SshKey, place.KnownHosts, force, options.Socket }, async (arguments, work, cancellation) =>
        {
            if (work.Image is null)
                await Hosts.AddonRun.RefuseDowngradeAsync(work.Api, Skep.Hosts.Addons.Addon.Backups, cancellation);
            var scheduler = new SchedulerService(work.Api);
            var (storage, former, file, hasKey) = (await place.ReadAsync(arguments, work.Api, cancellation), await scheduler.StorageAsync(cancellation), arguments.GetValue(keyFile), await scheduler.HasKeyAsync(cancellation));
            var address = storage?.Address ?? former;
            if (address is null || (!hasKey && (file is null || storage is null)))
                throw new CommandException($"say where backups are kept, and where their key is written: {VolumeLabels.UpCommand}");
            var isNewStorage = former is not null && former != address;
            if (isNewStorage)
            {
                work.Say($"The backups in {former} stay there, and can only be read with restic and the key file. "
                    + $"No volume has a backup in {address} until its next one.");
            }
            var given = file is null ? null : KeyFile.FindKey(file);
            if (file is not null && given is null && hasKey)
                throw new CommandException($"the cluster has a key for backups already, which is not in {file}: leave out --key-file");
            if (given is not null && await scheduler.CheckKeyAsync(given, address, cancellation))
            {
                work.Say(storage is null ? throw new CommandException($"{file} has another key than the cluster. To replace that, give --to too")
                    : $"The key in {file} replaces the cluster's, with which it has made no backup in {address}.");
            }
            var isDryRun = !work.Proceed([], asks: isNewStorage);
            var (socket, timeout) = await scheduler.OptionsAsync(cancellation);
            var program = await work.SavingProgramAsync(cancellation, isNewStorage: former != address);
            if (socket is not null && !arguments.IsGiven(options.Socket))
                program = program with { Socket = socket };
            var plans = new List<DeployPlan>();
            if (await StorageOptions.PrepareAsync(work, program, storage, cancellation) is { } server)
                plans.Add(server);
            plans.AddRange(await NodeStorage.UpgradeAsync(work.Api, program, plans, isDryRun, work.Say, cancellation));
            if (!isDryRun)
                await SetUpAsync(work.ContextWith(program), storage, file, arguments.GetValue(force), cancellation);
            plans.Add(await scheduler.UpAsync(program, storage, (arguments.IsGiven(options.Timeout) ? null : timeout)
                ?? work.Context.Timeout, isDryRun, work.Say, cancellation));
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
            var context = work.ContextWith(program) with { Deploy = work.Context.Deploy with { Progress = new LogProgress(), User = "the scheduler" } };
            var place = new ClusterStorage(BackupStorage.Read(storage), arguments.GetRequiredValue(origin), key);
            await ServiceProgram.RunAsync(async stop =>
            {
                // The failure of one ends the other, and so the container.
                using var both = CancellationTokenSource.CreateLinkedTokenSource(stop);
                Task[] loops = [new BackupScheduler(context, place).RunAsync(both.Token), new ClusterBackupSchedule(context, place).RunAsync(both.Token)];
                await Task.WhenAny(loops);
                await both.CancelAsync();
                await Task.WhenAll(loops);
            }, cancellation);
        });
    }

    /// <summary>Tests the storage and the key, and only then gives the key to its file and to the cluster.</summary>
    /// <param name="storage">Null for the cluster's storage.</param>
    /// <param name="file">Null for the cluster's key.</param>
    private static async Task SetUpAsync(
        VolumeContext context, BackupStorage? storage, string? file, bool isForced, CancellationToken cancellation)
    {
        var cluster = storage is null || file is null ? await ClusterStorage.ReadAsync(context, cancellation) : null;
        var present = file is null ? cluster!.Key : KeyFile.FindKey(file);
        var key = present ?? Passwords.Make();
        await new StorageCheck(context) { AllowsOtherKey = isForced }.RunAsync(storage ?? cluster!.Storage, key, beforeWriting: () =>
        {
            if (present is not null)
                return;
            KeyFile.AddKey(file!, key);
            context.Report($"Created a new key in {file}. It does not open the backups of an earlier cluster.");
        }, cancellation);
        await new SchedulerService(context.Api).PutKeyAsync(key, cancellation);
    }

    /// <summary>The scheduler's log has what was done, and no progress.</summary>
    private sealed class LogProgress : IDeployProgress
    {
        public void Planned(DeployPlan plan) => Report($"deploying {plan.Project}");

        public void Report(string line) => Console.WriteLine(line);

        public void Waiting(string line)
        {
        }
    }
}
