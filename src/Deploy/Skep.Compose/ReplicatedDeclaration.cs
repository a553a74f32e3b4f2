using Skep.Compose.Model;
using Skep.Docker;

namespace Skep.Compose;

/// <summary>Reads the x-replicated of volumes.</summary>
internal static class ReplicatedDeclaration
{
    /// <returns>The sizes, by the volumes' names in the cluster.</returns>
    public static Dictionary<string, long> Of(Project project, Findings findings)
    {
        var sizes = new Dictionary<string, long>();
        foreach (var (key, volume) in project.Volumes ?? new Dictionary<string, Model.Volume?>())
        {
            if (volume?.ReplicatedSize is not { } text)
                continue;
            var place = $"volumes.{key}.{ReplicaLabels.ComposeKey}";
            if (!DockerSize.TryParse(text, out var size) || size is < ReplicaLabels.MinSize or > ReplicaLabels.MaxSize)
                findings.Refuse(place, $"'{text}' is not a size from 64M to 1T, such as 20G");
            else if (volume.External || MountStorage.IsPlugin(volume.Driver) || volume.DriverOpts?.Count > 0)
                findings.Refuse(place, "a volume that is external, or has a driver or driver_opts, cannot be replicated");
            else
                sizes[volume.Name] = size >> 20 << 20;
        }
        return sizes;
    }
}
