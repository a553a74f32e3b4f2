using System.Formats.Tar;
using System.Text;
using Skep.Compose;

namespace Skep.Operations.Sources;

/// <summary>The files beside a Compose file, as this machine has them. Each is read once.</summary>
internal sealed class ComposeFiles(string folder, IReadOnlyDictionary<string, string> variables) : IProjectFiles
{
    private const int MaxTextBytes = 1000 * 1024;

    /// <summary>Files here are those of the machine, and each node has its own.</summary>
    private static readonly string[] s_system = ["/boot/", "/dev/", "/etc/", "/proc/", "/run/", "/sys/", "/usr/", "/var/"];

    private static readonly EnumerationOptions s_everything = new() { AttributesToSkip = 0, IgnoreInaccessible = false };

    private readonly Dictionary<string, ProjectPath?> _read = [];

    public string Folder { get; } = Path.GetFullPath(folder);

    public CheckoutOwner Owner { get; } = OwnerOf(folder);

    /// <summary>The files that sops has decrypted, by their paths without symbolic links.</summary>
    public IReadOnlySet<string> Decrypted { get; init; } = new HashSet<string>();

    /// <summary>A home folder may be a repository of dotfiles.</summary>
    private string? Repository { get; } = Parents(folder)
        .TakeWhile(parent => parent != "/" && parent != Environment.GetEnvironmentVariable("HOME"))
        .FirstOrDefault(parent => Path.Exists(Path.Combine(parent, ".git")));

    public bool IsBeside(string path) =>
        (Repository is not null && $"{path}/".StartsWith($"{Repository}/", StringComparison.Ordinal))
        || (File.Exists(path) && !s_system.Any(system => path.StartsWith(system, StringComparison.Ordinal))
            && new FileInfo(path).Length is > 0 and <= MaxTextBytes
            && Look(path, []) is { Problem: null, Root.Content: [_, ..] content } && !content.Contains((byte)0));

    public string? Variable(string name) => variables.GetValueOrDefault(name);

    public ProjectPath? Look(string path, IReadOnlyCollection<string> skipped)
    {
        var key = string.Join('\0', skipped.Prepend(path));
        return _read.TryGetValue(key, out var known) ? known : _read[key] = MarkDecrypted(path, Read(path, skipped));
    }

    private ProjectPath? MarkDecrypted(string path, ProjectPath? found)
    {
        if (found is null || Decrypted.Count == 0)
            return found;
        var root = WorkingDirectory.Resolve(path);
        return found with
        {
            Entries = [.. found.Entries.Select(entry => entry with { IsDecrypted = Decrypted.Contains(Path.Join(root, entry.Path)) })],
        };
    }

    private static IEnumerable<string> Parents(string path)
    {
        for (var at = new DirectoryInfo(path); at is not null; at = at.Parent)
            yield return at.FullName;
    }

    private static CheckoutOwner OwnerOf(string folder) => Directory.Exists(folder) && Entry(Resolved(folder), "") is { } entry
        ? new(entry.Uid, entry.Gid, ((UnixFileMode)entry.Mode).HasFlag(UnixFileMode.GroupWrite))
        : default;

    /// <summary>Docker mounts what a link points to.</summary>
    private static string Resolved(string path) =>
        new FileInfo(path).LinkTarget is null ? path : File.ResolveLinkTarget(path, returnFinalTarget: true)!.FullName;

    private static ProjectPath? Read(string path, IReadOnlyCollection<string> skipped)
    {
        ProjectEntry root = new("", Directory.Exists(path) ? EntryKind.Folder : EntryKind.File, Convert.ToUInt32("755", 8), 0, 0, []);
        var tooLarge = $"it has more than {ProjectPath.MaxBytes >> 20} MB or {ProjectPath.MaxEntries} files";
        try
        {
            if (!Path.Exists(path) || !Path.Exists(path = Resolved(path)))
                return null;
            if (root.Kind == EntryKind.File && new FileInfo(path).Length > ProjectPath.MaxBytes)
                return new([root], tooLarge);
            if (Entry(path, "") is not { } found)
                return new([root], "it is neither a file nor a folder");
            root = found;
            var content = root.Kind == EntryKind.Folder ? Below(new(path), "", skipped).Take(ProjectPath.MaxEntries + 1).ToList() : [];
            if (content.Count > ProjectPath.MaxEntries || content.Sum(item => (item.Info as FileInfo)?.Length ?? 0) > ProjectPath.MaxBytes)
                return new([root], tooLarge);
            return new([root, .. content.Select(item => Entry(item.Info.FullName, item.Path)).OfType<ProjectEntry>()]);
        }
        catch (Exception e) when (e is UnauthorizedAccessException or IOException)
        {
            return new([root with { Content = [] }], $"it cannot be read ({e.Message.TrimEnd('.')})");
        }
    }

    /// <summary>What Git keeps of a project is nothing for its containers.</summary>
    private static IEnumerable<(string Path, FileSystemInfo Info)> Below(DirectoryInfo folder, string prefix, IReadOnlyCollection<string> skipped)
    {
        foreach (var info in folder.EnumerateFileSystemInfos("*", s_everything).OrderBy(info => info.Name, StringComparer.Ordinal))
        {
            var path = prefix + info.Name;
            if (info.Name == ".git" || skipped.Contains(path))
                continue;
            yield return (path, info);
            foreach (var item in info is DirectoryInfo { LinkTarget: null } inner ? Below(inner, $"{path}/", skipped) : [])
                yield return item;
        }
    }

    /// <summary>.NET tells a file's owner only by way of an archive.</summary>
    /// <returns>Null for a socket, a pipe or a device.</returns>
    private static ProjectEntry? Entry(string file, string path)
    {
        using var archive = new MemoryStream();
        try
        {
            using var writer = new TarWriter(archive, TarEntryFormat.Gnu, leaveOpen: true);
            writer.WriteEntry(file, "entry");
        }
        catch (IOException) when (new FileInfo(file) is { Exists: true, Length: 0 })
        {
            return null;
        }
        archive.Position = 0;
        using var reader = new TarReader(archive);
        var entry = reader.GetNextEntry()!;
        var content = new byte[entry.Length];
        entry.DataStream?.ReadExactly(content);
        ProjectEntry Of(EntryKind kind, byte[] bytes) => new(path, kind, (uint)entry.Mode, (uint)entry.Uid, (uint)entry.Gid, bytes);
        return entry.EntryType switch
        {
            TarEntryType.RegularFile => Of(EntryKind.File, content),
            TarEntryType.Directory => Of(EntryKind.Folder, []),
            TarEntryType.SymbolicLink => Of(EntryKind.Link, Encoding.UTF8.GetBytes(entry.LinkName)),
            _ => null,
        };
    }
}
