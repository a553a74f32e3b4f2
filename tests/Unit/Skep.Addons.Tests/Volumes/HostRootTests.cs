using System.Runtime.Versioning;
using Skep.Volumes.Helpers;
using Skep.Volumes.Worker;
using Xunit;

namespace Skep.UnitTests.Volumes;

/// <summary>What a node says of the path of a host folder.</summary>
[SupportedOSPlatform("linux")]
public sealed class HostRootTests : IDisposable
{
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("skep-host-");

    public HostRootTests()
    {
        foreach (var folder in (string[])["srv/pg", "mnt/disk", "data/containers", "data/network", "data/plugins", "data/volumes/x"])
            _root.CreateSubdirectory(folder);
        File.WriteAllText($"{_root}/srv/app.db", "");
        File.CreateSymbolicLink($"{_root}/srv/link", "pg");
        File.CreateSymbolicLink($"{_root}/srv/dangling", "nowhere");
        File.CreateSymbolicLink($"{_root}/opt", $"{_root}/mnt");
    }

    public void Dispose() => _root.Delete(recursive: true);

    [Theory]
    [InlineData("/srv/pg", "Usable /srv/pg")]
    [InlineData("/srv/new/pg", "Missing /srv/new")]
    [InlineData("/srv/link", "Link /srv/link")]
    [InlineData("/opt/disk", "Link /opt")]
    [InlineData("/srv/app.db", "NoFolder /srv/app.db")]
    [InlineData("/data/volumes/x", "DataRoot /data")]
    public void Each_name_of_the_path_is_checked(string path, string expected)
    {
        var report = new HostRoot(_root.FullName).Look(path, creates: false);
        Assert.Equal(expected, $"{report.State} {report.At}");
    }

    [Fact]
    public void Missing_folders_are_created_but_not_through_a_link()
    {
        var host = new HostRoot(_root.FullName);
        Assert.Equal(FolderState.Link, host.Look("/opt/new", creates: true).State);
        Assert.Equal(FolderState.Link, host.Look("/srv/dangling", creates: true).State);
        Assert.False(Path.Exists($"{_root}/mnt/new") || Path.Exists($"{_root}/srv/nowhere"));

        var created = host.Look("/srv/fotös/2027", creates: true);
        Assert.Equal(created, host.Look("/srv/fotös/2027", creates: false));
        Assert.Equal((FolderState.Usable, (UnixFileMode)0x1ED), (created.State, File.GetUnixFileMode($"{_root}/srv/fotös")));
        Assert.NotEqual(created.Id, host.Look("/srv/pg", creates: false).Id);
    }
}
