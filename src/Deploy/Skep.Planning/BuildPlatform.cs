using Skep.Planning.Specs;

namespace Skep.Planning;

/// <summary>Chooses the architecture for which an image is built.</summary>
public static class BuildPlatform
{
    /// <summary>An architecture as images name it. Nodes report that of uname.</summary>
    public static string Normalize(string architecture) => architecture switch
    {
        "x86_64" => "amd64",
        "aarch64" => "arm64",
        "armv7l" => "arm",
        _ => architecture,
    };

    /// <summary>
    /// The architectures that can run the services of an image, best first: what runs now, then by the number of usable
    /// nodes. The builder's plays no part, so everybody gets the same.
    /// </summary>
    /// <param name="wanted">The services that use the image.</param>
    /// <param name="present">Those of them that run now.</param>
    /// <returns>Empty if no node reports its architecture.</returns>
    public static IReadOnlyList<string> Candidates(
        IReadOnlyList<ServiceSpec> wanted, IReadOnlyList<ServiceSpec> present, IReadOnlyList<Node> nodes)
    {
        static string ArchitectureOf(Node node) => Normalize(node.Description.Platform.Architecture);

        var running = present.SelectMany(spec => spec.TaskTemplate.Placement?.Platforms ?? [])
            .Select(platform => Normalize(platform.Architecture))
            .ToHashSet();
        var withData = present.Select(spec => spec.PinnedNode()).OfType<string>().ToHashSet();
        var groups = nodes.Where(node => ArchitectureOf(node).Length > 0).GroupBy(ArchitectureOf).ToList();
        int Served(IEnumerable<Node> group) => wanted.Count(spec => group.Any(spec.Fits));
        int Usable(IEnumerable<Node> group) =>
            group.Count(node => node.TakesTasks() && wanted.Any(spec => spec.Fits(node)));
        return
        [
            .. groups.Where(group => Served(group) == groups.Max(Served))
                .OrderByDescending(group => group.Any(node => withData.Contains(node.ID)))
                .ThenByDescending(group => Usable(group) > 0)
                .ThenByDescending(group => running.Contains(group.Key))
                .ThenByDescending(Usable)
                .ThenBy(group => group.Key, StringComparer.Ordinal)
                .Select(group => group.Key),
        ];
    }
}
