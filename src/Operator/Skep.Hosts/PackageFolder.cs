using System.Formats.Tar;

namespace Skep.Hosts;

/// <summary>The packages that ./package made, on the operator's machine. Managers get them over ssh, and so need no Internet connection for them.</summary>
public sealed class PackageFolder
{
    private const string Checksums = "SHA256SUMS";
    private readonly string _path;
    private readonly string[] _files;

    private PackageFolder(string path)
    {
        _path = path;
        _files = [.. File.ReadLines(Path.Combine(path, Checksums)).Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[^1])];
    }

    /// <summary>The version of the packages; null if the folder has none of skepd.</summary>
    public string? Version => _files.FirstOrDefault(file => file.StartsWith("skepd_", StringComparison.Ordinal))?.Split('_')[1];

    /// <param name="given">The folder that the user named; null to look where ./package leaves them, and in /var/cache/skep/packages.</param>
    /// <exception cref="CommandException">The named folder has no packages.</exception>
    public static PackageFolder? Find(string? given)
    {
        if (given is not null)
            return File.Exists(Path.Combine(given, Checksums)) ? new PackageFolder(given) : throw new CommandException($"there are no packages in {given}: it has no {Checksums}. ./package makes them");
        string[] places = [Path.Combine(AppContext.BaseDirectory, "../packages"), "/var/cache/skep/packages"];
        return places.FirstOrDefault(place => File.Exists(Path.Combine(place, Checksums))) is { } found ? new PackageFolder(Path.GetFullPath(found)) : null;
    }

    /// <summary>A tar archive with skepd's package for a host, the operator's tool, the checksums, and the script that installs them.</summary>
    /// <exception cref="CommandException">There is no package for the host.</exception>
    public async Task<Stream> ForAsync(HostFacts host, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(host);
        var processor = host.Architecture switch { "x86_64" => "amd64", "aarch64" => "arm64", var other => other };
        var package = _files.FirstOrDefault(file => host.HasDebianPackages ? file.StartsWith("skepd_", StringComparison.Ordinal) && file.EndsWith($"_{processor}.deb", StringComparison.Ordinal)
            : file.StartsWith("skep-", StringComparison.Ordinal) && file.EndsWith($"-linux-{processor}.tar.gz", StringComparison.Ordinal))
            ?? throw new CommandException($"{_path} has no package of skepd for {host.System} on {host.Architecture}");
        var archive = new MemoryStream();
        await using (var tar = new TarWriter(archive, leaveOpen: true))
        {
            // Backups by cron and whoever works on a manager need the tool there. Other distributions have both in one archive.
            var tool = _files.Where(file => host.HasDebianPackages && file.StartsWith("skep_", StringComparison.Ordinal) && file.EndsWith($"_{processor}.deb", StringComparison.Ordinal)).Take(1);
            foreach (var file in (string[])["install", Checksums, package, .. tool])
                await tar.WriteEntryAsync(Path.Combine(_path, file), file, cancellation);
        }
        archive.Position = 0;
        return archive;
    }
}
