namespace Skep.Compose;

/// <summary>What lies beside the Compose file.</summary>
public interface IProjectFiles
{
    /// <summary>The project's folder. What lies in it belongs to the project, all else to the host.</summary>
    string Folder { get; }

    /// <summary>What is at a path; null if there is nothing.</summary>
    ProjectPath? Look(string path);

    /// <summary>Whether a path outside of the project is a small text file here, such as ../settings.py. It is the one that is meant, and not some node's. Those of the system are not.</summary>
    bool IsTextBeside(string path);

    /// <summary>The value of a variable; null if it is not set.</summary>
    string? Variable(string name);
}

/// <summary>A file, or the files in a folder.</summary>
/// <param name="IsFolder">Whether this is a folder.</param>
/// <param name="Files">By their path in the folder; the file itself under "". Empty where there are too many or too large ones, see <paramref name="IsLarge"/>.</param>
/// <param name="IsLarge">More than configs can hold.</param>
public sealed record ProjectPath(bool IsFolder, IReadOnlyDictionary<string, ProjectFile> Files, bool IsLarge);

public sealed record ProjectFile(byte[] Content, bool IsExecutable);
