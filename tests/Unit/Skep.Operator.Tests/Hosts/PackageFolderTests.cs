using System.Formats.Tar;
using System.IO.Compression;
using Skep.Client;
using Skep.Hosts;
using Xunit;

namespace Skep.UnitTests.Hosts;

/// <summary>Which of Skep's packages a host gets.</summary>
public sealed class PackageFolderTests : IDisposable
{
    private static readonly HostFacts s_debian = new() { System = "Debian", HasDebianPackages = true, Architecture = "x86_64" };

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("skep-packages-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void Debian_gets_its_packages_and_other_distributions_the_archive()
    {
        var folder = PackageFolder.Find(Packages("all", "1.0.0"))!;
        Assert.Equal(["skepd_1.0.0_amd64.deb", "skep_1.0.0_amd64.deb"], folder.FilesFor(s_debian));
        Assert.Equal(["skep-1.0.0-linux-amd64.tar.gz"], folder.FilesFor(s_debian with { HasDebianPackages = false }));
        var refusal = Assert.Throws<CommandException>(() => folder.FilesFor(s_debian with { Architecture = "aarch64" }));
        Assert.Contains("for arm64 with --packages", refusal.Message);
    }

    [Fact]
    public void The_newest_packages_win_and_then_the_first()
    {
        string[] places = [Packages("old", "1.9.0"), "/nowhere", Unpacked("1.10.0"), Packages("new", "1.10.0")];
        var chosen = PackageFolder.Newest(places)!;
        Assert.Equal((places[2], "1.10.0"), (chosen.Folder, chosen.Version));
    }

    [Fact]
    public async Task An_unpacked_archive_travels_without_the_users_own_files()
    {
        var unpacked = Unpacked("1.0.0");
        Write("unpacked/usr/bin/id_ed25519", "private");
        Write("unpacked/cluster.yaml", "name: swarm");
        await using var sent = PackageFolder.Find(unpacked)!.For(s_debian);
        var files = Read(sent);
        Assert.Equal(["install", "SHA256SUMS", "skep-1.0.0-linux-amd64.tar.gz"], files.Select(file => file.Name));
        await using var inner = new GZipStream(files[2].DataStream!, CompressionMode.Decompress);
        Assert.Equal(
            ["debian/skepd/conffiles", "debian/skepd/control", "debian/skepd/md5sums", "etc/skep/skepd.json", "usr/bin/skepd"],
            Read(inner).Select(file => file.Name["skep-1.0.0-linux-amd64/".Length..]).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task A_file_that_an_unpacked_archive_lacks_is_named()
    {
        var unpacked = Unpacked("1.0.0");
        File.Delete($"{unpacked}/usr/bin/skepd");
        var refusal = Assert.Throws<CommandException>(() => PackageFolder.Find(unpacked)!.For(s_debian));
        Assert.Contains("usr/bin/skepd is missing", refusal.Message);
    }

    private static List<TarEntry> Read(Stream archive)
    {
        var reader = new TarReader(archive);
        var entries = new List<TarEntry>();
        while (reader.GetNextEntry(copyData: true) is { } entry)
            entries.Add(entry);
        return entries;
    }

    private string Packages(string name, string version)
    {
        string[] files = [$"skep_{version}_amd64.deb", $"skepd_{version}_amd64.deb", $"skep-{version}-linux-amd64.tar.gz"];
        Write($"{name}/SHA256SUMS", string.Concat(files.Select(file => $"0123  {file}\n")));
        return $"{_folder}/{name}";
    }

    private string Unpacked(string version)
    {
        Write("unpacked/debian/skepd/control", $"Package: skepd\nVersion: {version}\nArchitecture: amd64\n");
        Write("unpacked/debian/skepd/md5sums", "0123  usr/bin/skepd\n");
        Write("unpacked/debian/skepd/conffiles", "/etc/skep/skepd.json\n");
        foreach (var file in new[] { "install", "usr/bin/skepd", "etc/skep/skepd.json" })
            Write($"unpacked/{file}", file);
        return $"{_folder}/unpacked";
    }

    private void Write(string file, string text)
    {
        _folder.CreateSubdirectory(Path.GetDirectoryName(file)!);
        File.WriteAllText($"{_folder}/{file}", text);
    }
}
