using System.Diagnostics;
using System.IO.MemoryMappedFiles;
using Skep.Volumes.Copying;
using Skep.Volumes.Files;
using Xunit;

namespace Skep.UnitTests.Volumes;

/// <summary>Copies on file systems that are full, lack attributes, or do not record writes to mapped files.</summary>
public sealed class CopyFileSystemTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("skep-copy-").FullName;
    private readonly string _disk;
    private Process? _holder;

    public CopyFileSystemTests() => _disk = Directory.CreateDirectory($"{_folder}/disk").FullName;

    public void Dispose()
    {
        _holder?.StandardInput.Close();
        _holder?.WaitForExit();
        _holder?.Dispose();
        Disk.Remove(_folder);
    }

    [Fact]
    public void A_full_disk_is_named()
    {
        File.WriteAllBytes($"{_disk}/large", new byte[40 << 20]);
        var small = Mount("tmpfs", "size=1m");
        using var copy = new CopyPair(_disk, small);

        Assert.Equal($"{small}/large: No space left on device", Assert.Throws<IOException>(() => copy.Pass()).Message);
        Assert.Equal(0, Disk.FreeSpace(small));
        Assert.Contains("earlier pass", Assert.Throws<IOException>(() => copy.Pass()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_local_copy_onto_a_full_disk_ends()
    {
        File.WriteAllBytes($"{_disk}/large", new byte[40 << 20]);
        using var copy = new LocalCopy(
            new Dictionary<string, string> { ["data"] = _disk }, new Dictionary<string, string> { ["data"] = Mount("tmpfs", "size=1m") });

        var failure = Assert.Throws<IOException>(() => copy.Target.Pass(isLast: true, (_, _) => { }));

        Assert.EndsWith("No space left on device", failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("user.colour", "does not support extended attributes (user.colour)")]
    [InlineData("system.posix_acl_access", "does not support ACLs")]
    public void A_target_without_attributes_fails_only_if_a_file_has_some(string attribute, string message)
    {
        File.WriteAllText($"{_disk}/file", "text");
        var plain = Mount("ramfs", "mode=755");
        using var copy = new CopyPair(_disk, plain);
        copy.Pass();
        Assert.Equal("text", File.ReadAllText($"{plain}/file"));

        Disk.SetAttribute($"{_disk}/file", attribute, RandomTree.Acl(Disk.Look(_disk)!.Value.Owner));

        Assert.Equal($"{plain}/file: the file system {message}", Assert.Throws<IOException>(() => copy.Pass()).Message);
    }

    /// <summary>Only the first write to a clean page changes the ctime, and tmpfs never cleans a page.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Writes_to_a_mapped_file_arrive(bool isInMemory)
    {
        var from = isInMemory ? Mount("tmpfs", "size=8m") : Directory.CreateDirectory($"{_folder}/from").FullName;
        File.WriteAllBytes($"{from}/db", new byte[2 << 20]);
        using var mapped = MemoryMappedFile.CreateFromFile(
            File.Open($"{from}/db", FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite),
            null, 0, MemoryMappedFileAccess.ReadWrite, HandleInheritability.None, leaveOpen: false);
        using var view = mapped.CreateViewAccessor();
        using var copy = new CopyPair(from, _disk);

        byte value = 0;
        foreach (var isLast in new[] { true, false, false, true })
        {
            view.Write(100_000, ++value);
            CopyPair.Settle();
            copy.Pass(isLast);
            Assert.Equal(value, File.ReadAllBytes($"{_disk}/db")[100_000]);
        }
    }

    /// <summary>Mounts a file system in a mount namespace that ends with the test.</summary>
    private string Mount(string type, string options)
    {
        var point = Directory.CreateDirectory($"{_folder}/{type}").FullName;
        var script = $"mount -t {type} -o {options} none {point} && echo mounted && exec cat";
        _holder = Process.Start(new ProcessStartInfo("unshare", [Environment.IsPrivilegedProcess ? "-m" : "-rm", "sh", "-c", script])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        })!;
        Assert.SkipUnless(_holder.StandardOutput.ReadLine() == "mounted", "cannot create a mount namespace");
        return $"/proc/{_holder.Id}/root{point}";
    }
}
