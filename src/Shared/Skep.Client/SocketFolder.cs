namespace Skep.Client;

/// <summary>Temporary folders for Unix sockets, whose paths may have only about 100 characters.</summary>
public static class SocketFolder
{
    /// <summary>ssh adds 58 characters. The temporary folder of macOS is too long for that.</summary>
    private const int MaxTempPath = 30;

    /// <summary>Creates one that only this user can open.</summary>
    public static DirectoryInfo Create() => Path.GetTempPath().Length <= MaxTempPath
        ? Directory.CreateTempSubdirectory("skep-")
        : Directory.CreateDirectory($"/tmp/skep-{Guid.NewGuid():N}"[..34],
            UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
}
