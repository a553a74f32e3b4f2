using Skep.Volumes.Moving;

namespace Skep.Volumes.Restoring;

/// <summary>What the user asks to restore.</summary>
public sealed record RestoreRequest(IReadOnlyList<string> Volumes, SnapshotChoice Choice)
{
    /// <summary>The name or ID of the node that gets the data; null for where it is.</summary>
    public string? Node { get; init; }

    /// <summary>A volume that gets the data of the only one named, which stays as it is.</summary>
    public string? As { get; init; }

    /// <summary>Whether it fails if a volume that is used together with the named ones has no backup.</summary>
    public bool NeedsAll { get; init; }

    /// <summary>Whether the other volumes of the same services stay as they are.</summary>
    public bool IsExact { get; init; }

    /// <summary>Whether a release is deployed with the data, so that the present one does not matter.</summary>
    internal bool IsRollback { get; init; }

    /// <summary>The volumes that get other data.</summary>
    internal IEnumerable<string> TargetsIn(MovePlan place) =>
        place.Names.Where(volume => IsExact ? Volumes.Contains(volume) : WhyLeftOut(volume, place) is null);

    /// <returns>Null unless the volume gets other data only if it is named.</returns>
    internal string? WhyLeftOut(string volume, MovePlan place) =>
        Volumes.Contains(volume) || volume == As ? null
        : place.Group.StorageOf(volume) != StorageKind.Local ? $"other nodes may use {volume}"
        : IsForeign(volume, place) ? $"{volume} {VolumeOwners.Describe(place.Group.Owners.Of(volume))}"
        : null;

    /// <summary>Whether a volume has data that is not the named volumes' to give up. What was on a lost node is gone anyway.</summary>
    internal bool IsForeign(string volume, MovePlan place) => !place.IsSourceLost && !Volumes.Contains(volume) && volume != As
        && (place.Group.Owners.Of(volume) is not { } owner || Volumes.All(named => place.Group.Owners.Of(named) != owner));
}
