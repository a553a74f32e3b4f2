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

    /// <summary>Whether the data may be half restored.</summary>
    public bool IsRestoring => Users.Any(PauseNote.IsMixed) || Records.Any(record => record.IsRestoring);

    /// <summary>The ID of the node to which the data has moved; null if the point of no return was not reached.</summary>
    public string? Target => Stopped
        .Where(stopped => stopped.Note.HasStarted(stopped.Service) || Records.Any(record => record.NodeId == stopped.Note.To))
        .Select(stopped => stopped.Note.To)
        .FirstOrDefault();

    public static IReadOnlyList<Pause> Find(
        IReadOnlyList<Types.Service> services, IReadOnlyDictionary<string, VolumeRecord> records)
    {
        var held = records.Values.Where(record => record is { IsHeld: true, IsImporting: false }).Select(record => record.Volume);
        var paused = services.Where(service => PauseNote.Of(service) is not null).SelectMany(VolumeUse.Volumes).Select(mount => mount.Source);
        var pauses = new List<Pause>();
        foreach (var volume in paused.Concat(held).Order(StringComparer.Ordinal)
            .Where(volume => !pauses.Exists(pause => pause.Names.Contains(volume))))
        {
            var users = VolumeUse.Together(volume, services);
            List<Types.Mount> mounts = [.. users.SelectMany(VolumeUse.Volumes).Append(VolumeUse.Plain(volume)).DistinctBy(mount => mount.Source)];
            pauses.Add(new(mounts, users, [.. mounts.Select(mount => records.GetValueOrDefault(mount.Source)).OfType<VolumeRecord>()]));
        }
        return pauses;
    }
}
