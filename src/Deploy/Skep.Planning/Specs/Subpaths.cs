namespace Skep.Planning.Specs;

/// <summary>Older engines mount the whole volume instead of a subpath, and after their upgrade only the subpath.</summary>
public static class Subpaths
{
    public const int FirstEngine = 26;

    public static bool IgnoresSubpaths(this Node node) =>
        int.TryParse(node.Description.Engine.EngineVersion.Split('.')[0], out var major) && major < FirstEngine;

    public static bool HasSubpath(this ServiceSpec spec) => spec.Mounts().Any(mount => mount.VolumeOptions?.Subpath is [_, ..]);
}
