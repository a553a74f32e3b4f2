namespace Skep.Volumes.Moving;

/// <summary>Services and volumes that a command has stopped together, as the labels and records show them.</summary>
/// <param name="Users">All services and jobs with these volumes.</param>
internal sealed record Pause(
    IReadOnlyList<Types.Mount> Volumes, IReadOnlyList<Types.Service> Users, IReadOnlyList<VolumeRecord> Records)
{
    public IEnumerable<string> Names => Volumes.Select(mount => mount.Source);

    public IEnumerable<(Types.Service Service, PauseNote Note)> Stopped =>
        from service in Users
        let note = PauseNote.Of(service)
        where note is not null && service.Spec.Mode.Replicated is not null
        select (service, note);

    /// <summary>The phase whose undo applies. A restore in place that is past its swap needs the same undo as before it.</summary>
    public VolumePhase Phase =>
        Users.Any(PauseNote.IsMixed) || Records.Any(record => record.IsRestoring) ? VolumePhase.Swapping
        : Target is null ? VolumePhase.Stopped
        : VolumePhase.Starting;

    /// <summary>The volume that the restore was for.</summary>
    public string Restored =>
        Users.Select(user => user.Spec.Labels?.GetValueOrDefault(VolumeLabels.Restoring)).FirstOrDefault(name => name is not null)
        ?? Volumes[0].Source;

    /// <summary>The ID of the node to which the data has moved; null if the point of no return was not reached.</summary>
    public string? Target => Stopped
        .Where(stopped => stopped.Note.HasStarted(stopped.Service) || Records.Any(record => record.NodeId == stopped.Note.To))
        .Select(stopped => stopped.Note.To)
        .FirstOrDefault();

    public static IReadOnlyList<Pause> Find(
        IReadOnlyList<Types.Service> services, IReadOnlyDictionary<string, VolumeRecord> records)
    {
        var held = records.Values.Where(record => record is { IsHeld: true, IsImporting: false }).Select(record => record.Volume);
        var storage = VolumeUse.StorageOf(services);
        bool IsShared(Types.Mount mount) => storage.GetValueOrDefault(mount.Source) == StorageKind.Shared;
        Pause Of(List<Types.Service> users, IEnumerable<Types.Mount> first)
        {
            var mounts = first.Concat(users.SelectMany(VolumeUse.Volumes)).DistinctBy(mount => mount.Source).ToList();
            return new(mounts, users, [.. mounts.Select(mount => records.GetValueOrDefault(mount.Source)).OfType<VolumeRecord>()]);
        }

        // A shared volume joins no services here, because their other volumes may be on different nodes.
        var paused = services.Where(service => PauseNote.Of(service) is not null && VolumeUse.Volumes(service).Any()).ToList();
        var pauses = paused.Where(service => VolumeUse.Volumes(service).All(IsShared)).Select(service => Of([service], [])).ToList();
        var onNodes = paused.SelectMany(VolumeUse.Volumes).Where(mount => !IsShared(mount)).Select(mount => mount.Source);
        foreach (var volume in onNodes.Concat(held).Order(StringComparer.Ordinal)
            .Where(volume => !pauses.Exists(pause => pause.Names.Contains(volume))))
        {
            var group = new VolumeGroup(volume, services);
            pauses.Add(Of(group.IsShared(volume) ? [] : group.Users, group.Mounts));
        }
        return pauses;
    }
}
