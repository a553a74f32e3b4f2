using Skep.Client;
using Xunit;

namespace Skep.UnitTests.DockerClient;

public sealed class LargeTemporaryFileTests
{
    private const string InMemory = "/dev/shm";

    private static readonly string s_onDisk = Path.TrimEndingDirectorySeparator(AppContext.BaseDirectory);

    [Fact]
    public void A_tmpfs_is_avoided() => Assert.Equal(s_onDisk, FolderOf(usual: $"{InMemory}/", onDisk: s_onDisk));

    [Fact]
    public void A_folder_below_a_tmpfs_is_avoided()
    {
        var below = Directory.CreateDirectory($"{InMemory}/skep-{Guid.NewGuid():N}");
        try
        {
            Assert.Equal(s_onDisk, FolderOf(below.FullName, s_onDisk));
        }
        finally
        {
            below.Delete();
        }
    }

    [Fact]
    public void A_usual_folder_on_a_disk_is_used() => Assert.Equal(s_onDisk, FolderOf(usual: s_onDisk, onDisk: InMemory));

    [Fact]
    public void A_tmpfs_is_used_if_nothing_else_is_writable() =>
        Assert.Equal(InMemory, FolderOf(InMemory, onDisk: "/no/such/folder"));

    [Fact]
    public void The_file_is_private_and_has_no_name()
    {
        using var file = LargeTemporaryFile.Create();
        Assert.False(File.Exists(file.Name));
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file.SafeFileHandle));
    }

    private static string? FolderOf(string usual, string onDisk)
    {
        using var file = LargeTemporaryFile.Create(usual, onDisk);
        return Path.GetDirectoryName(file.Name);
    }
}
