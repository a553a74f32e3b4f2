namespace Skep.Log.Files;

/// <summary>The real disk (Linux). Files get mode 0600, directories 0700.</summary>
public sealed class DiskFileSystem : IFileSystem
{
    private const UnixFileMode OwnerFile = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode OwnerDirectory = OwnerFile | UnixFileMode.UserExecute;

    public void CreateDirectory(string path)
    {
        if (Directory.Exists(path))
            return;
        var parent = Path.GetDirectoryName(Path.GetFullPath(path))!;
        CreateDirectory(parent);
        Directory.CreateDirectory(path, OwnerDirectory);
        SyncDirectory(parent);
    }

    public IReadOnlyList<string> List(string directory) =>
        Directory.Exists(directory) ? [.. Directory.EnumerateFiles(directory).Select(f => Path.GetFileName(f))] : [];

    public bool Exists(string path) => File.Exists(path);

    public IFile Create(string path) => new DiskFile(path, FileMode.CreateNew, OwnerFile);

    public IFile Open(string path) => new DiskFile(path, FileMode.Open, null);

    public void Rename(string from, string to) => File.Move(from, to, overwrite: true);

    public void Delete(string path) => File.Delete(path);

    public void SyncDirectory(string path) => DirectorySync.Flush(path);

    public IDisposable Lock(string path) => new FileStream(path, new FileStreamOptions
    {
        Mode = FileMode.OpenOrCreate,
        Access = FileAccess.ReadWrite,
        Share = FileShare.None, // flock(LOCK_EX); the kernel releases it when the process ends
        UnixCreateMode = OwnerFile,
    });
}
