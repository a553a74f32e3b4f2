namespace Skep.Log.Files;

/// <summary>
/// The disk operations that the log needs. Tests replace them to lose unsynced data, tear a write, fill the disk, fail a sync or flip a bit. Paths are absolute or
/// relative to the process. Every failure is an <see cref="IOException"/> or <see cref="UnauthorizedAccessException"/>.
/// </summary>
public interface IFileSystem
{
    /// <summary>Creates a directory and its missing parents durably, with mode 0700. The directory may exist already.</summary>
    void CreateDirectory(string path);

    /// <summary>The names (not paths) of the files in a directory, in any order; empty if the directory does not exist.</summary>
    IReadOnlyList<string> List(string directory);

    bool Exists(string path);

    /// <summary>Creates an empty file with mode 0600. Fails if the file exists.</summary>
    IFile Create(string path);

    /// <summary>Opens an existing file for reading and writing.</summary>
    IFile Open(string path);

    /// <summary>Renames a file in one step. An existing file with the new name is replaced.</summary>
    void Rename(string from, string to);

    /// <summary>Deletes a file. Does nothing if it does not exist.</summary>
    void Delete(string path);

    /// <summary>Makes the names in a directory (files created, renamed, deleted) survive a power failure. Syncing a file does not do this.</summary>
    void SyncDirectory(string path);

    /// <summary>Locks a file for this process until the result is disposed or the process ends.</summary>
    /// <exception cref="IOException">Another process has the lock.</exception>
    IDisposable Lock(string path);
}
