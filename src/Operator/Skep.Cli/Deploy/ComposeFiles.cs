using Skep.Compose;

namespace Skep.Cli.Deploy;

/// <summary>The files beside a Compose file, as this machine has them.</summary>
internal sealed class ComposeFiles(string folder, IReadOnlyDictionary<string, string> variables) : IProjectFiles
{
    /// <summary>Docker takes no larger configs.</summary>
    private const int LargestFile = 1000 * 1024;

    /// <summary>Each is a config of its own, which every manager keeps.</summary>
    private const int MostFiles = 100;

    /// <summary>Files here are those of the machine, and each node has its own.</summary>
    private static readonly string[] s_system = ["/boot/", "/dev/", "/etc/", "/proc/", "/run/", "/sys/", "/usr/", "/var/"];

    public string Folder { get; } = Path.GetFullPath(folder);

    public bool IsTextBeside(string path) =>
        File.Exists(path) && !s_system.Any(system => path.StartsWith(system, StringComparison.Ordinal)) && new FileInfo(path).Length is > 0 and <= LargestFile && !File.ReadAllBytes(path).Contains((byte)0);

    public string? Variable(string name) => variables.GetValueOrDefault(name);

    public ProjectPath? Look(string path)
    {
        if (File.Exists(path))
            return new FileInfo(path).Length > LargestFile ? new(IsFolder: false, new Dictionary<string, ProjectFile>(), IsLarge: true) : new(IsFolder: false, new Dictionary<string, ProjectFile> { [""] = Read(path) }, IsLarge: false);
        if (!Directory.Exists(path))
            return null;
        // What git keeps of a project is nothing for its containers.
        var files = new DirectoryInfo(path).EnumerateFiles("*", SearchOption.AllDirectories).Where(file => !Path.GetRelativePath(path, file.FullName).Split('/').Contains(".git")).Take(MostFiles + 1).ToList();
        return files.Count > MostFiles || files.Exists(file => file.Length > LargestFile)
            ? new(IsFolder: true, new Dictionary<string, ProjectFile>(), IsLarge: true)
            : new(IsFolder: true, files.ToDictionary(file => Path.GetRelativePath(path, file.FullName), file => Read(file.FullName)), IsLarge: false);
    }

    private static ProjectFile Read(string path) => new(File.ReadAllBytes(path), File.GetUnixFileMode(path).HasFlag(UnixFileMode.UserExecute));
}
