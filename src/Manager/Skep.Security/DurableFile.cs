using System.ComponentModel;
using System.Runtime.InteropServices;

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
        SyncDirectory(directory);
    }

    // .NET cannot open directories, so this calls the C library.
    private static void SyncDirectory(string path)
    {
        var descriptor = NativeMethods.Open(path, NativeMethods.ReadOnlyCloseOnExec);
        var isSynced = descriptor >= 0 && NativeMethods.Fsync(descriptor) == 0;
        var error = Marshal.GetLastPInvokeError();
        if (descriptor >= 0)
            _ = NativeMethods.Close(descriptor);
        if (!isSynced)
            throw new IOException($"fsync {path}: {new Win32Exception(error).Message}", error);
    }

    private static class NativeMethods
    {
        public static readonly int ReadOnlyCloseOnExec = OperatingSystem.IsMacOS() ? 0x1000000 : 0x80000; // O_RDONLY | O_CLOEXEC

        [DllImport("libc", EntryPoint = "open", SetLastError = true)]
        public static extern int Open([MarshalAs(UnmanagedType.LPUTF8Str)] string path, int flags);

        [DllImport("libc", EntryPoint = "fsync", SetLastError = true)]
        public static extern int Fsync(int descriptor);

        [DllImport("libc", EntryPoint = "close")]
        public static extern int Close(int descriptor);
    }
}
