namespace Skep.Client;

/// <summary>Temporary files that may not fit into memory, such as images. On many systems /tmp is a tmpfs.</summary>
public static class LargeTemporaryFile
{
    private const string OnDisk = "/var/tmp";

    /// <summary>The file has no name, so not even a killed process leaves it behind.</summary>
    public static FileStream Create() => Create(Path.GetTempPath(), OnDisk);

    internal static FileStream Create(string usual, string onDisk)
    {
        try
        {
            if (new DriveInfo(usual).DriveFormat == "tmpfs")
                return CreateIn(onDisk);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // In a container, the tmpfs may be the only writable folder.
        }
        return CreateIn(usual);
    }

    private static FileStream CreateIn(string folder)
    {
        var file = new FileStream(Path.Combine(folder, $"skep-{Guid.NewGuid():N}"), new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.ReadWrite,
            UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
        });
        File.Delete(file.Name);
        return file;
    }
}
