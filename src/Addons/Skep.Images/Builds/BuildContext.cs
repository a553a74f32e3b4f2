using System.Security.Cryptography;

namespace Skep.Images.Builds;

/// <summary>The files of a folder that a build reads.</summary>
/// <param name="sources">The patterns of the Dockerfile.</param>
internal sealed class BuildContext(string folder, DockerIgnore ignore, IReadOnlyList<PathPattern> sources)
{
    private const string Git = ".git";

    /// <summary>The other bits depend on the umask and the owner of a checkout.</summary>
    private const UnixFileMode RelevantModes = UnixFileMode.UserExecute | UnixFileMode.OtherRead;

    private static readonly EnumerationOptions s_all = new() { AttributesToSkip = 0, IgnoreInaccessible = false };

    /// <summary>A line for each file, with its content's hash, and without times and owners.</summary>
    public List<string> Describe()
    {
        var entries = Entries(new(folder), "").ToList();
        // The builder follows a link in the path of a source, to files that no pattern names.
        var followsLink = entries.Exists(entry => entry.Info.LinkTarget is not null && !IsInSource(entry.Path));
        return followsLink && sources.All(source => source.Text.Length > 0)
            ? new BuildContext(folder, ignore, [.. sources, new(".")]).Describe()
            : [.. entries.Select(entry => $"{entry.Path}\0{Describe(entry.Info)}")];
    }

    /// <summary>Whether the build reads the file or folder, or something in it.</summary>
    /// <param name="byName">Whether sources that take the whole context are left out.</param>
    public bool Reads(string path, bool byName)
    {
        if ($"{folder}/".StartsWith($"{path}/", StringComparison.Ordinal))
            return true;
        var name = Path.GetRelativePath(folder, path);
        return name.Split('/')[0] != ".." && !ignore.IgnoresAllOf(name)
            && sources.Where(source => !byName || source.Text.Length > 0)
                .Any(source => source.Matches(name) || (Directory.Exists(path) && source.MayMatchBelow(name)));
    }

    private bool IsInSource(string path) =>
        Path.GetDirectoryName(path) is [_, ..] parent && sources.Any(source => source.Matches(parent));

    private IEnumerable<(string Path, FileSystemInfo Info)> Entries(DirectoryInfo directory, string prefix)
    {
        foreach (var info in directory.EnumerateFileSystemInfos("*", s_all).OrderBy(info => info.Name, StringComparer.Ordinal))
        {
            var path = prefix + info.Name;
            // Two clones of one commit differ in .git, so it counts only if a source names it.
            if (info.Name == Git && !sources.Any(source => source.Text.Split('/').Contains(Git)))
                continue;
            var isSource = sources.Any(source => source.Matches(path));
            var leadsToSource = isSource || sources.Any(source => source.MayMatchBelow(path));
            if (!ignore.Ignores(path) && (info.LinkTarget is null ? isSource : leadsToSource))
                yield return (path, info);
            if (info is not DirectoryInfo { LinkTarget: null } inner || !leadsToSource || ignore.IgnoresAllOf(path))
                continue;
            foreach (var entry in Entries(inner, $"{path}/"))
                yield return entry;
        }
    }

    private static string Describe(FileSystemInfo info)
    {
        if (info.LinkTarget is { } target)
            return $"link {target}";
        var mode = (int)(info.UnixFileMode & RelevantModes);
        if (info is not FileInfo file)
            return $"folder {mode}";
        // Sockets and pipes have no length either, and must not be opened.
        using var content = file.Length == 0
            ? Stream.Null
            : new FileStream(file.FullName, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        return $"file {mode} {Convert.ToHexStringLower(SHA256.HashData(content))}";
    }
}
