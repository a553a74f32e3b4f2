using System.Runtime.Versioning;
using Skep.Volumes.Files;

namespace Skep.Volumes.Importing;

/// <summary>A local folder, as it was at one moment.</summary>
/// <param name="LastChange">The latest change of any file, in nanoseconds since 1970.</param>
[SupportedOSPlatform("linux")]
public sealed record ImportFolder(string Path, long Files, long Size, long LastChange)
{
    /// <summary>The path for <see cref="Disk"/>. The dot makes it follow a link to the folder.</summary>
    internal string DiskPath => Encoding.Latin1.GetString(Encoding.UTF8.GetBytes($"{Path}/."));

    /// <exception cref="CommandException">It is no folder, or a file in it cannot be read.</exception>
    public static ImportFolder Read(string path, CancellationToken cancellation)
    {
        if (!Directory.Exists(path))
            throw new CommandException($"{path} is not a folder");
        var folder = new ImportFolder(System.IO.Path.GetFullPath(path).TrimEnd('/'), 0, 0, 0);
        var (files, size, lastChange) = (0L, 0L, 0L);
        var open = new Stack<string>([folder.DiskPath]);
        try
        {
            while (open.TryPop(out var next))
            {
                cancellation.ThrowIfCancellationRequested();
                if (Disk.Look(next) is not { } facts)
                    continue;
                lastChange = Math.Max(lastChange, facts.Changed);
                if (facts.Kind == FileKind.Folder)
                {
                    Disk.Names(next).ForEach(name => open.Push($"{next}/{name}"));
                    continue;
                }
                files++;
                if (facts.Kind == FileKind.File)
                {
                    Disk.OpenToRead(next)?.Dispose();
                    size += facts.Size;
                }
            }
        }
        catch (IOException e)
        {
            throw new CommandException(
                $"cannot read {e.Message.Replace("/./", "/", StringComparison.Ordinal)}. "
                    + "If a container has written it, use sudo");
        }
        return folder with { Files = files, Size = size, LastChange = lastChange };
    }
}
