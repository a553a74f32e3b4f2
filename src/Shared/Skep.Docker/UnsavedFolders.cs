namespace Skep.Docker;

/// <summary>Tells the user of x-backup which host folders it leaves out. That may be meant, as for a media library.</summary>
public static class UnsavedFolders
{
    /// <param name="written">The sources of the service's writable bind mounts.</param>
    /// <returns>Null if the service has no x-backup, or saves them all.</returns>
    public static string? NoteOn(string service, IReadOnlyDictionary<string, string>? labels, IEnumerable<string> written)
    {
        if (labels?.Keys.Any(VolumeLabels.IsPolicy) != true)
            return null;
        var paths = written.Where(path => !MountStorage.IsSystemPath(path) && SavedFolder.Of(service, labels, path) is null)
            .Distinct().ToList();
        return paths.Count == 0 ? null
            : $"{service} writes to {string.Join(", ", paths)}, which {(paths.Count == 1 ? "is" : "are")} not backed up. "
                + "An admin can list host folders under x-backup's folders";
    }
}
