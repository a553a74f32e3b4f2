using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using Skep.Docker;
using Skep.Planning.Specs;

namespace Skep.Compose.Folders;

/// <summary>
/// A volume that the system image fills with files of the project. A few files, and all private ones, travel as
/// secrets. More travel as a layer on the system image, through the built-in registry.
/// </summary>
internal sealed class FileVolume
{
    private const int MaxSmallBytes = 400 << 10;
    private const int MaxPrivateBytes = 4 << 20;

    /// <summary>What an entry adds to a compressed archive, generously.</summary>
    private const int EntryBytes = 64;

    private readonly string _project;
    private readonly ILookup<bool, ProjectEntry> _byIsSecret;

    /// <param name="name">That of the volume.</param>
    /// <param name="folder">The name of the folder in the project.</param>
    public FileVolume(string project, string name, string folder, IReadOnlyList<ProjectEntry> entries)
    {
        (_project, Name) = (project, name);
        var isSmall = SizeOf(entries) <= MaxSmallBytes;
        _byIsSecret = entries.ToLookup(entry => isSmall || ShippedFiles.IsPrivate(entry, folder));
        LastFile = entries
            .Where(entry => entry is { Kind: EntryKind.File, Content.Length: > 0 and <= ShippedFiles.MaxSecretBytes, Mode: <= 0b111_111_111 })
            .MinBy(entry => (ShippedFiles.IsPrivate(entry, folder), entry.Content.Length));
        LastPath = (LastFile ?? entries.LastOrDefault(entry => entry.Kind == EntryKind.File))?.Path ?? "";
        if (SizeOf(_byIsSecret[true]) > MaxPrivateBytes)
            Obstacle = $"its files that are not world-readable exceed {MaxPrivateBytes >> 20} MB. "
                + "Make those that hold no secret readable for all: chmod o+r";
    }

    public string Name { get; }

    /// <summary>A file that a config can stand for, and that is written last.</summary>
    public ProjectEntry? LastFile { get; }

    /// <summary>The file that is written last, and so says that the volume is complete; empty if there is none.</summary>
    public string LastPath { get; }

    /// <summary>Why it cannot be filled; null if it can.</summary>
    public string? Obstacle { get; private set; }

    /// <summary>Whether a running service fills it already.</summary>
    public bool IsDeployed { get; private init; }

    /// <summary>Names its layer.</summary>
    public string Hash => HashOf(Name, _byIsSecret[false]);

    public bool HasLayer => _byIsSecret.Contains(false);

    /// <summary>The read-only volume of a shipped path, named by its content.</summary>
    public static FileVolume Of(ServiceContext context, string folder, ProjectPath content)
    {
        var entries = content.VolumeEntries;
        var name = $"{context.Name}{VolumeLabels.FilesInfix}{HashOf(context.Name, entries)}";
        var running = context.State.Running.GetValueOrDefault(FileService.NameOf(context.Name));
        var volume = new FileVolume(context.Project.Name, name, folder, entries)
        {
            IsDeployed = running?.TaskTemplate.Sources().Contains(name) == true,
        };
        if (context.State.SystemImage is null && !volume.IsDeployed && (running is null || volume.HasLayer))
            volume.Obstacle ??= FileService.NoSystemImage;
        return volume;
    }

    public Mount MountAt(string target) => new()
    {
        Type = "volume",
        Source = Name,
        Target = target,
        VolumeOptions = new() { NoCopy = true, Labels = new() { [VolumeLabels.Files] = _project } },
    };

    /// <summary>The parts of a gzipped archive.</summary>
    public IEnumerable<WantedFile> Secrets()
    {
        if (!_byIsSecret.Contains(true))
            return [];
        using var archive = new MemoryStream();
        using (var gzip = new GZipStream(archive, CompressionLevel.Optimal))
            Write(_byIsSecret[true], gzip);
        var hash = HashOf(Name, _byIsSecret[true]);
        return archive.ToArray().Chunk(ShippedFiles.MaxSecretBytes)
            .Select((part, index) => new WantedFile(ContentName.Of($"{_project}_files-{index}", hash), part, Labels.Of(_project)));
    }

    /// <summary>Writes the archive of the files that are in no secret.</summary>
    public void WriteLayer(Stream output) => Write(_byIsSecret[false], output);

    /// <summary>Names the content, whatever the version of the archiver.</summary>
    private static string HashOf(string salt, IEnumerable<ProjectEntry> entries)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var entry in entries)
        {
            hash.AppendData(Encoding.UTF8.GetBytes(
                FormattableString.Invariant($"{entry.Path}\0{entry.Kind} {entry.Mode} {entry.Uid} {entry.Gid}\0")));
            hash.AppendData(entry.Hash);
        }
        return ContentName.SlowHash(salt, hash.GetHashAndReset());
    }

    private static long SizeOf(IEnumerable<ProjectEntry> entries) => entries.Sum(entry => (long)entry.Content.Length + EntryBytes);

    private static void Write(IEnumerable<ProjectEntry> entries, Stream output)
    {
        using var tar = new TarWriter(output, leaveOpen: true);
        foreach (var entry in entries)
        {
            var type = entry.Kind switch
            {
                EntryKind.Folder => TarEntryType.Directory,
                EntryKind.Link => TarEntryType.SymbolicLink,
                _ => TarEntryType.RegularFile,
            };
            var written = new GnuTarEntry(type, $"./{entry.Path}")
            {
                Mode = (UnixFileMode)entry.Mode,
                Uid = (int)entry.Uid,
                Gid = (int)entry.Gid,
                ModificationTime = DateTimeOffset.UnixEpoch,
            };
            if (entry.Kind == EntryKind.Link)
                written.LinkName = Encoding.UTF8.GetString(entry.Content);
            else if (entry.Kind == EntryKind.File)
                written.DataStream = new MemoryStream(entry.Content);
            tar.WriteEntry(written);
        }
    }
}
