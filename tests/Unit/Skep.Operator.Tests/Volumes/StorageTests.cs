using System.Net;
using System.Text;
using Skep.Client;
using Skep.Operations.Data;
using Skep.Volumes.Storage;
using Xunit;

namespace Skep.UnitTests.Volumes;

public sealed class StorageTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("skep-storage-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void A_node_gets_only_what_opens_its_own_repository()
    {
        var environment = new Dictionary<string, string> { ["AWS_ACCESS_KEY_ID"] = "id", ["OS_PASSWORD"] = "other" };
        Assert.Equal("RESTIC_REPOSITORY=s3:host/b/data\nRESTIC_PASSWORD=p\nAWS_ACCESS_KEY_ID=id\n", BackupStorage.Read(BackupStorage.At("s3:host/b/", environment).Text).KeyOf("data", "p"));
        var node = BackupStorage.At("node:w3", environment);
        (node.Settings[BackupStorage.Server], node.Settings[BackupStorage.ServerKey]) = ("server", "key");
        Assert.Equal($"RESTIC_REPOSITORY=rest:http://skep:{Passwords.Of("key", "data")}@server/data\nRESTIC_PASSWORD=p\n", node.KeyOf("data", "p"));
    }

    [Theory]
    [InlineData("backups")]
    [InlineData("https://host/bucket")]
    [InlineData("s3:")]
    [InlineData("/")]
    public void What_would_end_in_the_container_is_no_storage(string address) => Assert.Throws<CommandException>(() => BackupStorage.At(address, []));

    [Theory]
    [InlineData("sftp:me@host:/backups", "host")]
    [InlineData("sftp://me@host//backups", "host")]
    [InlineData("sftp://me@host:23/backups", "[host]:23")]
    public void The_server_is_found_in_an_address(string address, string server) =>
        Assert.Equal(server, StorageChoice.ServerIn(address));

    [Fact]
    public async Task The_password_of_a_volume_opens_its_repository_and_nothing_else()
    {
        var (port, name) = (TestPort.Take(), new string('a', 64));
        await using var server = new RestServer(_folder.FullName, "key", port);
        await server.StartAsync(default);
        using var client = new HttpClient { BaseAddress = new($"http://127.0.0.1:{port}") };
        client.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String(Encoding.ASCII.GetBytes($"skep:{Passwords.Of("key", "mine")}")));
        using var content = new StringContent("hello");
        (await client.PostAsync($"/mine/data/{name}", content)).EnsureSuccessStatusCode();
        Assert.True(File.Exists($"{_folder}/mine/data/aa/{name}"));
        Assert.Equal($$"""[{"name":"{{name}}","size":5}]""", await client.GetStringAsync("/mine/data/"));
        client.DefaultRequestHeaders.Range = new(1, 3);
        Assert.Equal("ell", await client.GetStringAsync($"/mine/data/{name}"));
        foreach (var other in (string[])["/other/config", "/mine/data/..%2F..%2Fother", "/"])
            Assert.Equal(HttpStatusCode.Unauthorized, (await client.DeleteAsync(other)).StatusCode);
    }
}
