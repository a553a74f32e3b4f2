using Skep.Volumes.Storage;

namespace Skep.Volumes.Saving;

/// <summary>A volume's repository, and what opens it: the cluster's record, or else the settings for a new record.</summary>
/// <param name="Place">Its address, without a password.</param>
public sealed record BackupLocation(string Volume, string Place)
{
    public BackupRecord? Record { get; private init; }

    /// <summary>See <see cref="BackupStorage.KeyOf"/>.</summary>
    public string Settings { get; private init; } = "";

    private string? Origin { get; init; }

    private BackupRecord? Former { get; init; }

    public static BackupLocation Of(BackupRecord record)
    {
        ArgumentNullException.ThrowIfNull(record);
        return new(record.Volume, record.State.Repository) { Record = record };
    }

    /// <param name="former">The record that the new one replaces.</param>
    /// <param name="origin">See <see cref="VolumeLabels.Origin"/>.</param>
    public static BackupLocation In(
        BackupStorage storage, string volume, string password, BackupRecord? former = null, string? origin = null)
    {
        ArgumentNullException.ThrowIfNull(storage);
        return new(volume, storage.PlaceOf(volume)) { Settings = storage.KeyOf(volume, password), Former = former, Origin = origin };
    }

    /// <summary>Makes this the place of the volume's backups. Those in another storage stay there.</summary>
    public async Task<BackupRecord> EnsureRecordAsync(DockerApi api, CancellationToken cancellation)
    {
        try
        {
            return Record ?? await BackupRecord.CreateAsync(api, Volume, Place, Settings, Former, Origin, cancellation);
        }
        catch (DockerException e) when (e.Error == DockerError.NameTaken && Origin is not null)
        {
            // The scheduler and a command have both created it.
            return (await BackupRecord.ListAsync(api, cancellation)).GetValueOrDefault(Volume) is { } other && other.IsUpToDate(Origin)
                ? other
                : throw new CommandException($"another command has just changed the storage of {Volume}. Try again");
        }
    }

    public override string ToString() => Place;
}
