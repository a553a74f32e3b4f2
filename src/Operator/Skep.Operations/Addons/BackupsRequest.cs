using Skep.Client;
using Skep.Docker;
using Skep.Hosts.Addons;
using Skep.Operations.Data;
using Skep.Planning;
using Skep.Stacks.Engine;
using Skep.Stacks.Records;
using Skep.Volumes;
using Skep.Volumes.Scheduling;
using Skep.Volumes.Storage;

namespace Skep.Operations.Addons;

/// <summary>Scheduled backups and restore tests.</summary>
public sealed record BackupsRequest() : AddonRequest(Addon.Backups)
{
    /// <summary>The key and the storage belong together, so only one command at a time may set them.</summary>
    private const string SettingsLock = $"{VolumeLabels.Stack}_settings";

    public StorageChoice? Storage { get; init; }

    /// <summary>The file with the encryption key. It gets a new key if it has none.</summary>
    public string? KeyFile { get; init; }

    /// <summary>Whether a storage may have backups with another key.</summary>
    public bool IsForced { get; init; }

    /// <summary>The Docker socket on the nodes.</summary>
    public string? Socket { get; init; }

    public TimeSpan? Timeout { get; init; }

    /// <summary>Gets the address of the storage that is in use afterwards.</summary>
    public Action<string> StorageChosen { get; init; } = _ => { };

    internal override async Task<IReadOnlyList<DeployPlan>> UpAsync(OperationContext context, DockerApi api,
        CancellationToken cancellation)
    {
        var session = new VolumeSession(context, api, new()
        {
            Image = Image,
            Socket = Socket ?? VolumeProgram.UsualSocket,
            Timeout = Timeout ?? DeployOptions.DefaultTimeout,
            IsDryRun = IsDryRun,
        });
        await session.ResumeInterruptedAsync(subjects: [], cancellation);
        var scheduler = new SchedulerService(api);
        var storage = Storage is null ? null : await Storage.ReadAsync(context, api, cancellation);
        var former = await scheduler.StorageAsync(cancellation);
        var address = await CheckAsync(context, scheduler, storage, former, cancellation);
        context.Proceed(IsDryRun, asks: former is not null && former != address);

        var (socket, timeout) = await scheduler.OptionsAsync(cancellation);
        var program = await session.ResticProgramAsync(cancellation, isNewStorage: former != address);
        program = program with { Socket = Socket ?? socket ?? program.Socket };
        List<DeployPlan> plans = await session.PrepareStorageAsync(program, storage, cancellation) is { } server ? [server] : [];
        plans.AddRange(await NodeStorage.UpgradeAsync(api, program, plans, IsDryRun, session.Report, cancellation));
        var volumes = session.ContextWith(program);
        await using var leases = new Leases(volumes.Deploy, "skep volume enable-backups");
        if (!IsDryRun)
            await leases.LockDataAsync([SettingsLock], volumes.Timeout, cancellation);
        await using var renewal = leases.Renew(cancellation);
        if (!IsDryRun)
            await SetUpKeyAsync(volumes, storage, renewal.Token);
        plans.Add(await scheduler.UpAsync(
            program, storage, Timeout ?? timeout ?? DeployOptions.DefaultTimeout, IsDryRun, session.Report, renewal.Token));

        var keep = KeyFile is null ? "" : $" Keep {KeyFile} outside of the cluster.";
        session.Report(IsDryRun
            ? $"enable  scheduled backups to {address}"
            : $"Services with 'x-backup: daily' are saved to {address}.{keep} To try it at once: skep volume backup");
        StorageChosen(address);
        session.ThrowIfFailed();
        return plans;
    }

    internal static async Task<IReadOnlyList<string>> DownAsync(
        OperationContext context, DockerApi api, bool isDryRun, CancellationToken cancellation)
    {
        context.Report("This disables all scheduled backups.");
        if (context.Proceed(isDryRun))
            await new SchedulerService(api).DownAsync(cancellation);
        return ["disable scheduled backups"];
    }

    /// <summary>Reports what changes about the storage and the key.</summary>
    /// <returns>The storage's address.</returns>
    private async Task<string> CheckAsync(
        OperationContext context, SchedulerService scheduler, BackupStorage? storage, string? former, CancellationToken cancellation)
    {
        var (address, hasKey) = (storage?.Address ?? former, await scheduler.HasKeyAsync(cancellation));
        if (address is null || (!hasKey && (KeyFile is null || storage is null)))
            throw new CommandException(
                $"specify the backup storage, and a file for the encryption key: {VolumeLabels.UpCommand}");
        if (former is not null && former != address)
        {
            context.Report($"The backups in {former} stay there, and can only be read with restic and the key file. "
                + $"No volume has a backup in {address} until its next one.");
        }
        var given = KeyFile is null ? null : Data.KeyFile.FindKey(KeyFile);
        if (KeyFile is not null && given is null && hasKey)
        {
            throw new CommandException($"the cluster already has a backup key, and {KeyFile} has none. Leave out --key-file. "
                + "To change the key, write SKEP_BACKUP_KEY= and the output of `openssl rand -hex 32` to that file, "
                + "and give --to an empty storage");
        }
        if (given is null || !await scheduler.CheckKeyAsync(given, address, cancellation))
            return address;
        if (storage is null)
            throw new CommandException($"{KeyFile} has a different backup key than the cluster. "
                + "To replace the cluster's key, also pass --to STORAGE");
        context.Report(
            $"The key in {KeyFile} replaces the cluster's backup key. No backup in {address} was made with the old key.");
        return address;
    }

    /// <summary>Tests the storage and the key, and only then gives the key to its file and to the cluster.</summary>
    /// <param name="storage">Null for the cluster's storage.</param>
    private async Task SetUpKeyAsync(VolumeContext context, BackupStorage? storage, CancellationToken cancellation)
    {
        var cluster = storage is null || KeyFile is null ? await ClusterStorage.ReadAsync(context, cancellation) : null;
        var present = KeyFile is null ? cluster!.Key : Data.KeyFile.FindKey(KeyFile);
        var key = present ?? Passwords.Make();
        await new StorageCheck(context) { AllowsOtherKey = IsForced }.RunAsync(storage ?? cluster!.Storage, key, beforeWriting: () =>
        {
            if (present is not null)
                return;
            Data.KeyFile.AddKey(KeyFile!, key);
            context.Report($"Created a new key in {KeyFile}. To read the backups of an earlier cluster, you need its key file.");
        }, cancellation);
        await new SchedulerService(context.Api).PutKeyAsync(key, cancellation);
    }
}
