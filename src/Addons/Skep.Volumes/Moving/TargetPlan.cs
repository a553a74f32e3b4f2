using Skep.Volumes.Helpers;

namespace Skep.Volumes.Moving;

/// <summary>What a move does with the data that its target has in volumes of the same names.</summary>
/// <param name="Kept">Volumes whose data goes to a kept copy first.</param>
/// <param name="Seeds">Start the new copies from that data.</param>
internal sealed record TargetPlan(IReadOnlyList<string> Kept, IReadOnlyList<HelperRequest.Seed> Seeds)
{
    /// <param name="lineages">By volume.</param>
    /// <param name="replaces">Whether the user has allowed replacing other data.</param>
    /// <exception cref="NodeRefusalException">The target has other data, or too little space.</exception>
    public static TargetPlan Of(
        Types.Node node, DiskReport source, DiskReport target, IReadOnlyDictionary<string, string> lineages, bool replaces)
    {
        if (!replaces)
            RefuseOtherData(node, target.Volumes);
        var present = target.Volumes.Where(volume => !volume.IsEmpty).ToList();
        var superseded = present.FindAll(volume => Lineage.Supersedes(lineages[volume.Volume], source.Of(volume.Volume), volume));
        // The volumes of a kept copy belong together.
        var kept = superseded.Count == present.Count ? [] : target.Volumes;
        var incoming = target.Volumes.Sum(volume => Math.Max(0, source.Of(volume.Volume).Allocated - volume.Incoming));

        // An old copy stays whole until the new one is, since the source may be lost meanwhile. That takes space for both.
        var surplus = present.Sum(volume => Math.Max(0, volume.Allocated - source.Of(volume.Volume).Allocated));
        if (kept.Count == 0 && target.Fits(incoming + surplus))
            return new([], [.. present.Select(volume => new HelperRequest.Seed(volume.Volume, Moves: false))]);

        var growth = target.Volumes.Sum(volume => Math.Max(0, source.Of(volume.Volume).Allocated - volume.Allocated - volume.Incoming));
        target.Require(growth + kept.Sum(volume => volume.Allocated), node, string.Join(", ", target.Volumes.Select(volume => volume.Volume)));
        return new([.. kept.Select(volume => volume.Volume)], [.. present.Select(volume => new HelperRequest.Seed(volume.Volume, Moves: true))]);
    }

    /// <exception cref="NodeRefusalException">A volume has data that may exist nowhere else.</exception>
    public static void RefuseOtherData(Types.Node node, IEnumerable<VolumeReport> volumes)
    {
        if (volumes.Where(volume => volume.HasOtherData).Select(volume => volume.Volume).ToList() is [_, ..] others)
        {
            var places = others.Select(volume =>
                SavedFolder.Parse(volume) is { } folder ? $"the folder {folder.Path}" : $"a volume {volume}");
            throw new NodeRefusalException($"{node.Description.Hostname} has other data in {string.Join(" and ", places)}",
                "Choose another node, or add --replace, which keeps a copy of that data");
        }
    }
}
