using System.Runtime.Versioning;
using Skep.Volumes.Files;

namespace Skep.Volumes.Copying;

/// <summary>
/// Opens directories of volumes one component at a time, so that no symlink is followed. It keeps the last one and
/// its parents open, because files are visited in the order of the listing.
/// </summary>
/// <param name="folders">The directory of each volume.</param>
[SupportedOSPlatform("linux")]
internal sealed class FolderCursor(IReadOnlyDictionary<string, string> folders) : IDisposable
{
    private readonly Stack<(string Path, OpenFolder Folder)> _open = [];

    public static bool IsVolume(string path) => !path.Contains('/');

    /// <param name="path">A volume's name, and a path in it.</param>
    /// <returns>A directory that is open until the next call; null if it is gone, or is no directory.</returns>
    public OpenFolder? Find(string path)
    {
        while (_open.TryPeek(out var last) && !Contains(last.Path, path))
            _open.Pop().Folder.Dispose();
        if (_open.Count == 0)
        {
            var volume = path.Split('/', 2)[0];
            if (!folders.TryGetValue(volume, out var root))
                return null;
            _open.Push((volume, OpenFolder.At(root)));
        }
        var (reached, folder) = _open.Peek();
        while (reached.Length < path.Length)
        {
            var end = path.IndexOf('/', reached.Length + 1) is >= 0 and var slash ? slash : path.Length;
            var name = path[(reached.Length + 1)..end];
            if (name == ".." || folder.Enter(name) is not { } next)
                return null;
            (reached, folder) = (path[..end], next);
            _open.Push((reached, folder));
        }
        return folder;
    }

    /// <inheritdoc cref="Find"/>
    /// <exception cref="IOException">It is gone, or is no directory.</exception>
    public OpenFolder Get(string path) => Find(path) ?? throw new IOException($"{path} was changed by another program");

    /// <exception cref="IOException">It is gone, or is no regular file.</exception>
    public OpenFile OpenToRead(string path, string name) =>
        Get(path).OpenToRead(name) ?? throw new IOException($"{path}/{name} was changed by another program");

    /// <summary>The entries of a directory that belong to the data.</summary>
    public static IEnumerable<string> DataIn(OpenFolder folder, string path) =>
        IsVolume(path) ? folder.Names().Where(name => !VolumeLayout.IsReserved(name)) : folder.Names();

    public void Dispose()
    {
        while (_open.TryPop(out var last))
            last.Folder.Dispose();
    }

    private static bool Contains(string folder, string path) =>
        path.StartsWith(folder, StringComparison.Ordinal) && (path.Length == folder.Length || path[folder.Length] == '/');
}
