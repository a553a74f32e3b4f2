using System.ComponentModel;
using System.Runtime.InteropServices;

namespace Skep.Work;

/// <summary>Lets the names in a directory survive a power failure.</summary>
public static class DirectorySync
{
    public static void Flush(string path)
    {
        // .NET cannot open directories, so this calls the C library.
        var descriptor = NativeMethods.Open(path, NativeMethods.ReadOnlyDirectoryCloseOnExec);
        if (descriptor < 0)
            throw Error("open", path);
        try
        {
            if (NativeMethods.Fsync(descriptor) != 0)
                throw Error("fsync", path);
        }
        finally
        {
            _ = NativeMethods.Close(descriptor);
        }
    }

    private static IOException Error(string call, string path)
    {
        var error = Marshal.GetLastPInvokeError();
        return new IOException($"{call} {path}: {new Win32Exception(error).Message}", error);
    }

    private static class NativeMethods
    {
        public static readonly int ReadOnlyDirectoryCloseOnExec = OperatingSystem.IsMacOS() ? 0x1000000 : 0x80000; // O_RDONLY | O_CLOEXEC

        [DllImport("libc", EntryPoint = "open", SetLastError = true)]
        public static extern int Open([MarshalAs(UnmanagedType.LPUTF8Str)] string path, int flags);

        [DllImport("libc", EntryPoint = "fsync", SetLastError = true)]
        public static extern int Fsync(int descriptor);

        [DllImport("libc", EntryPoint = "close")]
        public static extern int Close(int descriptor);
    }
}
