using Skep.Compose.Model;
using Skep.Docker;

namespace Skep.Compose;

/// <summary>A saved host folder belongs to its project. A backup stops, and a restore moves, every service that mounts it.</summary>
internal static class FolderBackups
{
    /// <summary>Adds the folders of this service that other services list.</summary>
    public static void AddLabel(Project project, ContainerSpec container, Dictionary<string, string> labels)
    {
        var listed = project.Services.Values.SelectMany(service => new[] { service.Labels, service.Deploy?.Labels, service.SkepLabels })
            .SelectMany(SavedFolder.ListedIn).Where(path => path.StartsWith('/')).Select(SavedFolder.Clean);
        var own = SavedFolder.ListedIn(labels);
        var added = (container.Mounts ?? []).Where(mount => mount.Type == "bind").Select(mount => SavedFolder.Clean(mount.Source))
            .Intersect(listed).Except(own.Select(SavedFolder.Clean)).ToList();
        if (added.Count > 0)
            labels[SavedFolder.Label] = string.Join(MountStorage.PathSeparator, own.Concat(added));
    }
}
