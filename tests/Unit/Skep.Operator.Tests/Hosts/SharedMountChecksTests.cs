using System.Diagnostics;
using Skep.Docker;
using Skep.Docker.Types;
using Skep.Hosts;
using Skep.Hosts.Doctor;
using Xunit;

namespace Skep.UnitTests.Hosts;

public sealed class SharedMountChecksTests
{
    [Theory]
    [InlineData("ceph mounted.", "ceph.", null)]
    [InlineData("ext4 mounted.", "nfs4 mounted.", null)]
    [InlineData("ceph mounted.", "ext4.", "w2")]
    [InlineData("ceph mounted.", "missing.", "w2")]
    [InlineData("ceph mounted.", ".", "w2")]
    [InlineData("xfs mounted.", "xfs mounted.", "w1, w2")]
    [InlineData("plain.", "driver.", "w1")]
    public void A_node_without_the_mount_is_named(string first, string second, string? named)
    {
        var mounts = SharedMountChecks.Parse("w1", ["/mnt/fs"], first).Concat(SharedMountChecks.Parse("w2", ["/mnt/fs"], second));
        Assert.Equal(named, SharedMountChecks.Find(new() { Now = default, SharedMounts = [.. mounts] }).SingleOrDefault()?.Where);
    }

    [Fact]
    public void Only_the_nodes_of_a_service_are_asked_and_only_for_what_it_mounts()
    {
        var spec = new ServiceSpec { Labels = new() { [MountStorage.Label] = "/mnt/fs:/mnt/f" } };
        spec.TaskTemplate.ContainerSpec = new() { Mounts = [new() { Type = "bind", Source = "/mnt/fs/shop" }] };
        spec.TaskTemplate.Placement = new() { Constraints = ["node.id!=n1"] };
        var (node, names) =
            Assert.Single(SharedMountChecks.NamesByNode([new() { ID = "n1" }, new() { ID = "n2" }], [new() { Spec = spec }]));
        Assert.Equal(("n2", "/mnt/fs"), (node, Assert.Single(names)));
    }

    [Fact]
    public void The_script_tells_a_mount_from_a_folder()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "hosts run Linux");
        string[] paths = ["/proc", "/no such folder", "/proc/1"];
        using var shell = Process.Start(
            new ProcessStartInfo("sh", ["-c", HostScript.FindSharedMounts.Text(), "sh", .. paths]) { RedirectStandardOutput = true })!;
        Assert.Equal([("proc", true), ("missing", false), ("proc", false)],
            SharedMountChecks.Parse("w1", paths, shell.StandardOutput.ReadToEnd())
                .Select(mount => (mount.FileSystem, mount.IsMountPoint)));
    }
}
