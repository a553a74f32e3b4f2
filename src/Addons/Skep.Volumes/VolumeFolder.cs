using Skep.Volumes.Files;

namespace Skep.Volumes;

/// <summary>What one node says of a volume.</summary>
/// <param name="Size">The bytes that it takes on the disk.</param>
/// <param name="IsCopy">Whether it was copied to another node, or from there, and is used there.</param>
public sealed record VolumeFacts(string Volume, long Size, bool IsCopy)
{
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Volume} {Size}{(IsCopy ? " copy" : "")}");

    /// <returns>Null for a line that says something else.</returns>
    public static VolumeFacts? Parse(string line)
    {
        ArgumentNullException.ThrowIfNull(line);
        return line.Split(' ') is [var volume, var size, .. var copy] && long.TryParse(size, NumberStyles.None, CultureInfo.InvariantCulture, out var bytes) ? new(volume, bytes, copy is ["copy"]) : null;
    }
}

/// <summary>What one node says of its volumes, in lines of text.</summary>
/// <param name="Free">The bytes that are left on their disk.</param>
public sealed record NodeVolumes(long Free, IReadOnlyList<VolumeFacts> Volumes)
{
    private const string FreeLine = "free:";

    public void Write(TextWriter output)
    {
        ArgumentNullException.ThrowIfNull(output);
        foreach (var volume in Volumes)
            output.WriteLine(volume);
        output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{FreeLine} {Free}"));
    }

    /// <returns>Null if the node did not say all.</returns>
    public static NodeVolumes? Parse(IReadOnlyList<string> lines)
    {
        ArgumentNullException.ThrowIfNull(lines);
        return lines.Count > 0 && lines[^1].Split(' ') is [FreeLine, var free] ? new(long.Parse(free, CultureInfo.InvariantCulture), [.. lines.Select(VolumeFacts.Parse).OfType<VolumeFacts>().Where(volume => volume.Volume != FreeLine)]) : null;
    }
}

/// <summary>The folder in which an engine has its volumes.</summary>
public static class VolumeFolder
{
    private const string Data = "_data";

    public static NodeVolumes Read(string folder) => new(new DriveInfo(folder).AvailableFreeSpace, [.. Disk.Names(folder).Order(StringComparer.Ordinal)
        .Select(name => (Name: name, Data: $"{folder}/{name}/{Data}")).Where(volume => Disk.Look(volume.Data) is not null)
        .Where(volume => !volume.Name.StartsWith(Saving.RestoreTrial.Prefix, StringComparison.Ordinal) || Disk.Names(volume.Data).Count > 0)
        .Select(volume => new VolumeFacts(volume.Name, SizeOf(volume.Data, []), CopyMark.Has(volume.Data)))]);

    /// <param name="seen">Files with several names count once.</param>
    internal static long SizeOf(string path, HashSet<(ulong, ulong)> seen)
    {
        if (Disk.Look(path) is not { } facts || (facts.Kind != FileKind.Folder && facts.Links > 1 && !seen.Add((facts.FileSystem, facts.Inode))))
            return 0;
        var size = facts.Allocated;
        if (facts.Kind != FileKind.Folder)
            return size;
        try
        {
            return size + Disk.Names(path).Sum(name => SizeOf($"{path}/{name}", seen));
        }
        catch (IOException) when (Disk.Look(path) is null)
        {
            // It has just been removed.
            return 0;
        }
    }
}
