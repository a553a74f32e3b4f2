using Skep.Volumes.Copying;
using Skep.Volumes.Files;

namespace Skep.Volumes.Saving;

/// <summary>Puts restored data in the place of a volume's present data, which is kept until the services run. Only within a volume can files be renamed, so both are in it.</summary>
/// <param name="root">The folder with the volumes.</param>
/// <param name="copies">A folder outside of them.</param>
internal sealed class VolumeExchange(string root, string copies, string volume)
{
    public const string AsideName = ".skep-aside";

    /// <summary>The data that is not in use is here, in a folder with the volume's name.</summary>
    public string Aside => $"{Here}/{AsideName}";

    private string Here => $"{root}/{volume}";

    private string Outside => $"{copies}/{volume}";

    /// <summary>The same once more takes it back.</summary>
    public void Run()
    {
        if (Disk.Look(Outside) is not null)
            Carry(Outside, Aside);
        var (there, between) = ($"{Aside}/{volume}", $"{Aside}/.present");
        var (present, fetched) = (Disk.Look(Here)!.Value, Disk.Look(there) is { Kind: FileKind.Folder } folder && Disk.Look(Aside)?.Kind == FileKind.Folder ? folder : throw new IOException($"the snapshot has no volume {volume}"));
        var (presentAttributes, fetchedAttributes) = (Disk.AttributesOf(Here), Disk.AttributesOf(there));
        Disk.Make(between, present);
        Rename(Here, between);
        Rename(there, Here);
        Disk.Remove(there);
        Disk.Rename(between, there);
        Disk.MakeLike(there, present, presentAttributes);
        // Databases load a dump only into a folder with nothing at all in it.
        if (Disk.Names(Here) is [AsideName])
            Carry(Aside, Outside);
        Disk.MakeLike(Here, fetched, fetchedAttributes);
        Disk.FlushOne(Here);
    }

    private static void Rename(string from, string to)
    {
        foreach (var name in Disk.Names(from).Where(name => name != AsideName))
            Disk.Rename($"{from}/{name}", $"{to}/{name}");
    }

    private static void Carry(string from, string to)
    {
        Disk.Remove(to);
        Directory.CreateDirectory(to);
        using (var copy = new LocalCopy(Helpers.HelperPrograms.FoldersIn(from), Helpers.HelperPrograms.FoldersIn(from, to)))
            copy.Target.Pass(isLast: true, (_, _) => { });
        Disk.Remove(from);
    }
}
