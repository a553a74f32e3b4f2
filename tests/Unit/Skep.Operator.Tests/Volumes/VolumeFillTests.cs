using System.Net.Sockets;
using Skep.Compose;
using Skep.Compose.Folders;
using Skep.Operations.Sources;
using Skep.Volumes.Files;
using Xunit;

namespace Skep.UnitTests.Volumes;

/// <summary>A folder is read, packed and unpacked as it is.</summary>
public sealed class VolumeFillTests : IDisposable
{
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("skep-fill-");
    private readonly string _source;
    private readonly string _volume;

    public VolumeFillTests()
    {
        (_source, _volume) = (_root.CreateSubdirectory("site").FullName, _root.CreateSubdirectory("volume").FullName);
        Directory.CreateDirectory($"{_source}/empty", UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        Directory.CreateDirectory($"{_source}/{new string('d', 120)}");
        File.WriteAllText($"{_source}/{new string('d', 120)}/größe 1", "long");
        File.WriteAllText($"{_source}/.hidden", "");
        File.WriteAllText($"{_source}/a", "a");
        File.WriteAllBytes($"{_source}/video", new byte[500_000]);
        File.CreateSymbolicLink($"{_source}/dangling", "/nowhere");
        File.CreateSymbolicLink($"{_source}/loop", ".");
    }

    public void Dispose() => _root.Delete(recursive: true);

    [Fact]
    public void The_last_file_comes_last_and_an_interrupted_run_is_completed()
    {
        var (volume, archive) = Pack();
        Assert.Equal("a", volume.LastPath);
        Assert.ThrowsAny<IOException>(() => VolumeFill.Run(_volume, "a", [new MemoryStream(archive[..300_000])], onlyIfEmpty: true));
        Assert.False(File.Exists($"{_volume}/a"));

        Assert.True(VolumeFill.Run(_volume, "a", [new MemoryStream(archive)], onlyIfEmpty: true));
        Assert.Equal(Describe(_source), Describe(_volume));
        Assert.Equal(8, Describe(_volume).Count - 1);
        Assert.False(VolumeFill.Run(_volume, "a", [new MemoryStream(archive)], onlyIfEmpty: false));
    }

    [Fact]
    public void A_volume_with_data_is_left_alone()
    {
        File.WriteAllText($"{_volume}/rows", "kept");
        Assert.False(VolumeFill.Run(_volume, "a", [new MemoryStream(Pack().Archive)], onlyIfEmpty: true));
        Assert.Equal([$"{_volume}/rows"], Directory.GetFileSystemEntries(_volume));
    }

    [Fact]
    public void Sockets_and_git_are_left_out_and_a_large_folder_is_not_read()
    {
        var before = Describe(_source);
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        socket.Bind(new UnixDomainSocketEndPoint($"{_source}/app.sock"));
        Directory.CreateDirectory($"{_source}/.git/objects");
        Assert.Equal(before, Describe(_source));

        using (var large = File.Create($"{_source}/large"))
            large.SetLength(ProjectPath.MaxBytes);
        Assert.Contains("more than 100 MB", Read(_source).Problem, StringComparison.Ordinal);
    }

    private static ProjectPath Read(string folder) => new ComposeFiles(folder, new Dictionary<string, string>()).Look(folder, [])!;

    private static List<string> Describe(string folder) =>
        [.. Read(folder).Entries.Select(entry => $"{entry.Path} {entry.Kind} {entry.Mode} {entry.Uid}:{entry.Gid} {Convert.ToHexString(entry.Hash)}")];

    private (FileVolume Volume, byte[] Archive) Pack()
    {
        var volume = new FileVolume("shop", "volume", "site", Read(_source).Entries);
        using var archive = new MemoryStream();
        volume.WriteLayer(archive);
        return (volume, archive.ToArray());
    }
}
