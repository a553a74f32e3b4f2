namespace Skep.Security;

/// <summary>Writes small files that only their owner can read (0600). A file is replaced as a whole: after a crash it has the old content or the new.</summary>
public static class DurableFile
{
    private const UnixFileMode OwnerFile = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Replaces a file's content. When this returns, the new content survives a power failure. Creates the directory (0700) if it is missing.</summary>
    /// <exception cref="IOException">The new content could not be stored, or may not survive a power failure.</exception>
    public static void Replace(string path, ReadOnlySpan<byte> content)
    {
        var directory = Path.GetDirectoryName(path)!;
        Directory.CreateDirectory(directory, OwnerFile | UnixFileMode.UserExecute);
        var temporary = path + ".tmp";
        // A file that a crash left behind may have another mode.
        File.Delete(temporary);
        using (var file = new FileStream(temporary, new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write, UnixCreateMode = OwnerFile, BufferSize = 0 }))
        {
            file.Write(content);
            file.Flush(flushToDisk: true);
        }
        File.Move(temporary, path, overwrite: true);
        DirectorySync.Flush(directory);
    }
}
