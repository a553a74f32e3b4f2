using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using Skep.Stacks;

namespace Skep.Hosts;

/// <summary>
/// Skep's packages on the operator's machine: the folder that ./package made, or an unpacked release archive.
/// Managers get them over ssh, and so need no Internet connection for them.
/// </summary>
public sealed class PackageFolder
{
    private const string Checksums = "SHA256SUMS";
    private const string Installer = "install";

    /// <summary>Only an unpacked archive has this file.</summary>
    private const string Control = "debian/skepd/control";

    private readonly string[] _files;

    /// <summary>An unpacked archive, packed again; null for a folder of packages.</summary>
    private readonly Lazy<byte[]>? _repacked;

    private PackageFolder(string path)
    {
        Folder = path;
        if (File.Exists(PathOf(Checksums)))
        {
            _files = [.. File.ReadLines(PathOf(Checksums)).Select(line => line.Split(' ')[^1].Trim())];
            return;
        }
        var control = File.ReadAllLines(PathOf(Control));
        string? Field(string name) => control.FirstOrDefault(line => line.StartsWith($"{name}: ", StringComparison.Ordinal))?.Split(' ')[1];
        var name = $"skep-{Field("Version")}-linux-{Field("Architecture")}";
        _files = [$"{name}.tar.gz"];
        _repacked = new(() => Repack(name));
    }

    public string Folder { get; }

    /// <summary>The version of the packages; null if the folder has none of skepd.</summary>
    public string? Version =>
        _files.FirstOrDefault(file => file.StartsWith("skepd_", StringComparison.Ordinal))?.Split('_')[1]
        ?? _files.FirstOrDefault(IsArchive)?["skep-".Length..].Split("-linux-")[0];

    /// <param name="given">The folder that the user named; null for the newest packages in the default places.</param>
    /// <exception cref="CommandException">The named folder has no packages.</exception>
    public static PackageFolder? Find(string? given) => given is null
        ? Newest(PackagePlaces.Defaults())
        : Newest([given]) ?? throw new CommandException(
            $"no packages found in {given}. Name an unpacked release archive, or a folder with {Checksums} that "
            + "./package made");

    /// <summary>Of equal versions, the first one wins.</summary>
    internal static PackageFolder? Newest(IEnumerable<string> places) => places
        .Where(place => File.Exists(Path.Combine(place, Checksums)) || File.Exists(Path.Combine(place, Control)))
        .Select(place => new PackageFolder(Path.GetFullPath(place)))
        .OrderByDescending(folder => Versions.Parse(folder.Version ?? ""))
        .FirstOrDefault();

    /// <summary>A tar archive with skepd and skep for a host, the checksums, and the script that installs them.</summary>
    /// <exception cref="CommandException">There is no package for the host.</exception>
    public Stream For(HostFacts host)
    {
        var files = FilesFor(host);
        var archive = new MemoryStream();
        using (var tar = new TarWriter(archive, leaveOpen: true))
        {
            tar.WriteEntry(PathOf(Installer), Installer);
            if (_repacked?.Value is { } repacked)
            {
                var checksum = $"{Convert.ToHexStringLower(SHA256.HashData(repacked))}  {files[0]}\n";
                tar.WriteEntry(Entry(Checksums, Encoding.ASCII.GetBytes(checksum)));
                tar.WriteEntry(Entry(files[0], repacked));
            }
            else
            {
                foreach (var file in files.Prepend(Checksums))
                    tar.WriteEntry(PathOf(file), file);
            }
        }
        archive.Position = 0;
        return archive;
    }

    /// <exception cref="CommandException">There is no package for the host.</exception>
    internal IReadOnlyList<string> FilesFor(HostFacts host)
    {
        var architecture = SystemImage.ArchitectureOf(host.Architecture);
        string? Deb(string name) => _files.FirstOrDefault(file =>
            file.StartsWith($"{name}_", StringComparison.Ordinal) && file.EndsWith($"_{architecture}.deb", StringComparison.Ordinal));
        // Backups by cron and whoever works on a manager need skep there too.
        if (host.HasDebianPackages && Deb("skepd") is { } skepd)
            return Deb("skep") is { } skep ? [skepd, skep] : [skepd];
        return _files.FirstOrDefault(file => IsArchive(file) && file.EndsWith($"-linux-{architecture}.tar.gz", StringComparison.Ordinal)) is { } archive
            ? [archive]
            : throw new CommandException(
                $"{Folder} has no skepd package for {host.System} on {host.Architecture}. Pass the release for "
                + $"{architecture} with --packages");
    }

    private static bool IsArchive(string file) =>
        file.StartsWith("skep-", StringComparison.Ordinal) && file.Contains("-linux-", StringComparison.Ordinal)
        && file.EndsWith(".tar.gz", StringComparison.Ordinal);

    private static UstarTarEntry Entry(string name, byte[] content) =>
        new(TarEntryType.RegularFile, name) { DataStream = new MemoryStream(content) };

    private string PathOf(string file) => Path.Combine(Folder, file);

    /// <summary>Packs only the files that the archive lists: the user may keep others in its folder.</summary>
    private byte[] Repack(string name)
    {
        var files = new List<string>();
        foreach (var package in Directory.GetDirectories(PathOf("debian")))
        {
            files.AddRange(Directory.GetFiles(package).Select(file => Path.GetRelativePath(Folder, file)));
            files.AddRange(File.ReadLines($"{package}/md5sums").Select(line => line.Split("  ", 2)[^1]));
            if (File.Exists($"{package}/conffiles"))
                files.AddRange(File.ReadLines($"{package}/conffiles").Select(line => line.TrimStart('/')));
        }
        if (files.Find(file => !File.Exists(PathOf(file))) is { } missing)
            throw new CommandException($"{PathOf(missing)} is missing. Unpack the release archive again");
        using var packed = new MemoryStream();
        using (var tar = new TarWriter(new GZipStream(packed, CompressionLevel.Fastest), TarEntryFormat.Gnu))
            files.ForEach(file => tar.WriteEntry(PathOf(file), $"{name}/{file}"));
        return packed.ToArray();
    }
}
