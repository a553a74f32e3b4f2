using System.Security.Cryptography;
using Skep.Stacks;
using Skep.View;

namespace Skep.Volumes.Saving;

/// <summary>What the cluster knows of a volume's backups. It is a secret, which only the volume's own helper gets to read; its labels say to everybody what is not secret.</summary>
/// <param name="Made">When the secret was made.</param>
public sealed record BackupRecord(string Id, DateTimeOffset Made, IReadOnlyDictionary<string, string> Labels)
{
    private const string Prefix = "skep-backup_";

    /// <summary>Only admins may use secrets with <see cref="Prefix"/>, and no volume's name begins with an underscore.</summary>
    private const string SparePrefix = $"{Prefix}_";

    private const int LongestName = 64;
    private const int MaxSources = 8;

    public BackupState State { get; } = BackupState.Of(Labels)!;

    public string Volume => State.Volume;

    public bool IsOpened => State.Saved is not null || Labels.ContainsKey(VolumeLabels.Opened);

    /// <summary>Whether it was made by skep volume backup --to, so that no key of the cluster gives its password.</summary>
    public bool IsManual => !Labels.ContainsKey(VolumeLabels.Origin);

    /// <inheritdoc cref="VolumeLabels.RepositoryId"/>
    internal string RepositoryId => Labels.GetValueOrDefault(VolumeLabels.RepositoryId, "");

    /// <inheritdoc cref="VolumeLabels.Sources"/>
    internal string[] Sources => Labels.GetValueOrDefault(VolumeLabels.Sources, "").Split(' ', StringSplitOptions.RemoveEmptyEntries);

    /// <inheritdoc cref="VolumeLabels.Diverged"/>
    internal bool HasDiverged => Labels.ContainsKey(VolumeLabels.Diverged);

    /// <summary>The secret that this is.</summary>
    public string Name => NameOf(Volume);

    /// <summary>Whether it was made for the cluster's present storage. One that was made by hand keeps its own.</summary>
    internal bool IsUpToDate(string origin) => Labels.GetValueOrDefault(VolumeLabels.Origin, origin) == origin;

    /// <summary>Where the volume's helper finds how to open the repository.</summary>
    internal static string PathOf(string volume) => $"/run/secrets/{NameOf(volume)}";

    internal Types.SecretReference Secret => StackObjects.Secret(Id, Name, PathOf(Volume));

    /// <returns>By volume. A secret counts by its name: anybody who makes secrets can give one such labels.</returns>
    public static async Task<Dictionary<string, BackupRecord>> ListAsync(DockerApi api, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(api);
        var secrets = await api.SecretRecords.ListAsync(
            Filter.Label(VolumeLabels.Backup), spec => spec.Name == NameOf(spec.Labels![VolumeLabels.Backup]), cancellation);
        return secrets
            .Select(secret => new BackupRecord(secret.ID, secret.CreatedAt?.ToDateTimeOffset() ?? default, secret.Spec.Labels!)).ToDictionary(record => record.Volume);
    }

    /// <summary>By volume. Moves need them too, so records of a newer format are read as far as this version can.</summary>
    internal static async Task<Dictionary<string, string>> OwnersAsync(DockerApi api, CancellationToken cancellation) =>
        (await api.Secrets.ListAsync(cancellation, Filter.Label(VolumeLabels.Backup))).Select(secret => secret.Spec)
            .Where(spec => spec.Labels!.ContainsKey(VolumeLabels.Owner) && spec.Name == NameOf(spec.Labels[VolumeLabels.Backup]))
            .ToDictionary(spec => spec.Labels![VolumeLabels.Backup], spec => spec.Labels![VolumeLabels.Owner]);

    /// <summary>See <see cref="BackupLocation.EnsureRecordAsync"/>.</summary>
    internal static async Task<BackupRecord> CreateAsync(
        DockerApi api, string volume, string place, string settings, BackupRecord? former, string? origin, CancellationToken cancellation)
    {
        Dictionary<string, string> labels = former?.State.Repository == place
            ? new(former.Labels)
            : new() { [VolumeLabels.Backup] = volume, [VolumeLabels.Repository] = place };
        if (former?.State is { Saved: not null } state && state.Repository != place)
            labels[VolumeLabels.Relocated] = "true";
        Set(labels, [(VolumeLabels.Origin, origin)]);
        // These are facts about the volume, whatever its storage.
        foreach (var label in (string[])[VolumeLabels.Retention, VolumeLabels.Owner, VolumeLabels.Migrations])
            Set(labels, [(label, former?.Labels.GetValueOrDefault(label))]);
        var data = Encoding.UTF8.GetBytes(settings);
        // A secret cannot be changed, and an interruption must not lose its password.
        var spare = origin is null ? (await FindSpareAsync(api, volume, cancellation))?.SecretID : null;
        if (former is not null && origin is null)
            spare ??= await api.Secrets.CreateAsync(
                new Types.SecretSpec { Name = NameOf(volume, SparePrefix), Data = data }, cancellation);
        if (former is not null)
            await api.Secrets.EnsureDeletedAsync(former.Id, cancellation);
        var id = await api.Secrets.CreateAsync(new Types.SecretSpec { Name = NameOf(volume), Labels = labels, Data = data }, cancellation);
        if (spare is not null)
            await api.Secrets.EnsureDeletedAsync(spare, cancellation);
        return new(id, (await api.Secrets.GetAsync(id, cancellation)).CreatedAt?.ToDateTimeOffset() ?? default, labels);
    }

    /// <summary>The settings that an interrupted replacement of the record has left; null if there are none.</summary>
    internal static async Task<Types.SecretReference?> FindSpareAsync(
        DockerApi api, string volume, CancellationToken cancellation)
    {
        var name = NameOf(volume, SparePrefix);
        return await api.SecretRecords.FindAsync(name, cancellation) is { } spare
            ? StackObjects.Secret(spare.ID, name, $"/run/secrets/{name}")
            : null;
    }

    /// <summary>Notes that Skep has put the volume's data into another directory.</summary>
    /// <param name="hasDiverged">Whether that data may lack what the newest backup has.</param>
    internal Task AddSourceAsync(DockerApi api, string directoryId, bool hasDiverged, CancellationToken cancellation) =>
        NoteAsync(api, cancellation,
            (VolumeLabels.Sources, string.Join(' ', Sources.Append(directoryId).Reverse().Distinct().Take(MaxSources).Reverse())),
            // Its advice was about other data.
            (VolumeLabels.Failure, null),
            (VolumeLabels.Diverged, hasDiverged || HasDiverged ? "true" : null));

    /// <summary>With verify: never, no later test would end the alarm of one that has failed.</summary>
    internal Task EndUnwantedTestAsync(DockerApi api, IEnumerable<Types.Service> users, CancellationToken cancellation) =>
        State.VerifyFailure is not null && users.Any(user => VolumeLabels.ForbidsRestoreTests(user.Spec.Labels))
            ? NoteAsync(api, cancellation, (VolumeLabels.VerifyFailure, null))
            : Task.CompletedTask;

    /// <param name="notes">Labels; one without a value is removed.</param>
    internal Task NoteAsync(DockerApi api, CancellationToken cancellation, params (string Label, object? Value)[] notes) =>
        api.SecretRecords.UpdateAsync(Id, spec => Set(spec.Labels ??= [], notes), cancellation);

    internal static void Set(Dictionary<string, string> labels, (string Label, object? Value)[] notes)
    {
        foreach (var (label, value) in notes)
        {
            if (value is null)
                labels.Remove(label);
            else
                labels[label] = value is DateTimeOffset time ? time.ToString("O") : Convert.ToString(value, CultureInfo.InvariantCulture)!;
        }
    }

    private static string NameOf(string volume, string prefix = Prefix) =>
        prefix.Length + volume.Length <= LongestName && char.IsAsciiLetterOrDigit(volume.LastOrDefault()) ? prefix + volume
        : $"{prefix}{volume[..Math.Min(volume.Length, 30)]}_{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(volume)))[..16]}";
}
