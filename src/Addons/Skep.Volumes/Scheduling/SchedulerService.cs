using Skep.Stacks;
using Skep.Volumes.Helpers;
using Skep.Volumes.Saving;
using Skep.Volumes.Storage;

namespace Skep.Volumes.Scheduling;

/// <summary>The service on a manager in which the <see cref="BackupScheduler"/> runs, and its two secrets. They are no part of the stack, and outlive it.</summary>
public sealed class SchedulerService(DockerApi api)
{
    public const string KeyPath = "/run/secrets/backup-key";
    public const string StoragePath = "/run/secrets/backup-storage";

    private const string Name = "scheduler";
    private const string KeyName = $"{VolumeProgram.Stack}_backup-key";
    private const string StorageName = $"{VolumeProgram.Stack}_backup-storage-";

    /// <summary>Of the key's secret: tells whether a key is the same.</summary>
    private const string Fingerprint = "skep.backup.fingerprint";

    private const long Memory = 512 << 20;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>The records of all volumes. Only the scheduler can make those of services that have just asked for backups, so it gets a moment for that.</summary>
    public async Task<Dictionary<string, BackupRecord>> RecordsAsync(Action<string> show, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(show);
        var services = await api.ListAsync<Types.Service>("/services", cancellation);
        var storage = services.Any(service => service.Spec.Name == VolumeLabels.Scheduler) ? (await SecretsAsync(StorageName, cancellation)).LastOrDefault()?.ID : null;
        var wanted = services.Where(service => storage is not null && VolumeLabels.HasSchedule(service.Spec.Labels)).SelectMany(VolumeUse.Volumes).ToList();
        for (var began = TimeProvider.System.GetTimestamp(); ; await Task.Delay(Pause, cancellation))
        {
            var records = await BackupRecord.ListAsync(api, cancellation);
            if (wanted.Find(volume => records.GetValueOrDefault(volume.Source)?.IsUpToDate(storage!) != true) is not { } missing || TimeProvider.System.GetElapsedTime(began) > Patience)
                return records;
            show($"{missing.Source} gets its place for backups");
        }
    }

    public async Task<bool> HasKeyAsync(CancellationToken cancellation) => (await SecretsAsync(KeyName, cancellation)).Count > 0;

    /// <returns>The address of the cluster's storage; null if it has none.</returns>
    public async Task<string?> StorageAsync(CancellationToken cancellation) => (await SecretsAsync(StorageName, cancellation)).LastOrDefault()?.Spec.Labels?.GetValueOrDefault(VolumeLabels.Repository);

    /// <exception cref="CommandException">The cluster has another one.</exception>
    public async Task PutKeyAsync(string key, CancellationToken cancellation)
    {
        // No volume has an empty name.
        var fingerprint = Passwords.Of(key, "")[..12];
        if (await SecretsAsync(KeyName, cancellation) is not [var present, ..])
            await MakeSecretAsync(KeyName, key, Fingerprint, fingerprint, cancellation);
        else if (present.Spec.Labels?.GetValueOrDefault(Fingerprint) != fingerprint)
            throw new CommandException("the cluster's backups have another key than this file: leave out --key-file, and keep the file of the first 'skep volume up'");
    }

    /// <param name="storage">Null for the present one.</param>
    /// <param name="patience">How long a service may take to stop, and to start.</param>
    public async Task UpAsync(VolumeProgram program, BackupStorage? storage, TimeSpan patience, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(program);
        if (storage is not null)
            await MakeSecretAsync(StorageName + Passwords.Make()[..8], storage.Text, VolumeLabels.Repository, storage.Address, cancellation);
        var (key, storages) = ((await SecretsAsync(KeyName, cancellation))[0], await SecretsAsync(StorageName, cancellation));
        var spec = program.Lasting(["volume", "schedule", "--host", $"unix://{VolumeProgram.UsualSocket}", "--origin", storages[^1].ID, "--image", program.Image, "--docker-socket", program.Socket, "--timeout", $"{(int)patience.TotalSeconds}"],
            program.SocketMount, Constraint.OnManager, await HelperServices.NeedNetworkAsync(api, cancellation), Memory);
        spec.TaskTemplate.ContainerSpec!.Secrets = [StackObjects.Secret(key.ID, KeyName, KeyPath), StackObjects.Secret(storages[^1].ID, storages[^1].Spec.Name, StoragePath)];
        await program.StartAsync(api, Name, spec, cancellation);
        foreach (var former in storages[..^1])
            await api.DeleteAsync($"/secrets/{former.ID}", cancellation);
    }

    /// <summary>The CA certificates that the scheduler was given, as PEM; null if there is none, or it has none.</summary>
    public async Task<string?> TrustedCertificatesAsync(CancellationToken cancellation)
    {
        var objects = VolumeProgram.Objects(api);
        var scheduler = (await objects.ServicesAsync(cancellation)).FirstOrDefault(service => service.Spec.Name == objects.FullName(Name));
        var config = scheduler?.Spec.TaskTemplate.ContainerSpec?.Configs?.Find(config => config.File?.Name == VolumeProgram.CertificatesPath);
        return config is null
            ? null
            : Encoding.UTF8.GetString((await api.ReadAsync<Types.Config>($"/configs/{config.ConfigID}", cancellation)).Spec.Data ?? []);
    }

    public Task DownAsync(CancellationToken cancellation) => VolumeProgram.Objects(api).RemoveServiceAsync(Name, cancellation);

    private Task<string> MakeSecretAsync(string name, string content, string label, string value, CancellationToken cancellation) =>
        api.CreateAsync("/secrets/create", new Types.SecretSpec { Name = name, Labels = new() { [label] = value }, Data = Encoding.UTF8.GetBytes(content) }, cancellation);

    /// <returns>The oldest first, and none of a namespace.</returns>
    private async Task<List<Types.Secret>> SecretsAsync(string beginning, CancellationToken cancellation) =>
        [.. (await api.ListAsync<Types.Secret>("/secrets", cancellation)).Where(secret => secret.Spec.Name.StartsWith(beginning, StringComparison.Ordinal) && !secret.Spec.Name.Contains('@', StringComparison.Ordinal)).OrderBy(secret => secret.Version.Index)];
}
