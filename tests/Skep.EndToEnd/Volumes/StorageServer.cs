using System.Net.Sockets;
using Skep.EndToEnd.Lab;

namespace Skep.EndToEnd.Volumes;

/// <summary>rclone as a storage server, on the lab's bridge.</summary>
public sealed class StorageServer : IDisposable
{
    private readonly BackgroundProgram _program;

    private StorageServer(BackgroundProgram program, string options) => (_program, Options) = (program, options);

    /// <summary>What follows --to.</summary>
    public string Options { get; }

    public static Task<StorageServer> S3Async(VolumeCluster cluster)
    {
        (cluster.Environment["AWS_ACCESS_KEY_ID"], cluster.Environment["AWS_SECRET_ACCESS_KEY"]) = ("lab", "lab-secret");
        var root = $"{cluster.Hosts.Folder}/s3";
        Directory.CreateDirectory($"{root}/backups");
        return StartAsync(cluster, 9000, $"s3:http://{AddressOf(cluster)}:9000/backups", "s3", "--auth-key", "lab,lab-secret", root);
    }

    public static async Task<StorageServer> SftpAsync(VolumeCluster cluster)
    {
        var (folder, address) = (cluster.Hosts.Folder, AddressOf(cluster));
        foreach (var key in (string[])["client", "server"])
            (await Command.Run("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", $"{folder}/{key}"], TimeSpan.FromSeconds(30))).OrFail();
        await File.WriteAllTextAsync($"{folder}/known", $"[{address}]:2022 {await File.ReadAllTextAsync($"{folder}/server.pub")}");
        return await StartAsync(cluster, 2022, $"sftp://lab@{address}:2022//backups --ssh-key {folder}/client --known-hosts {folder}/known",
            "sftp", "--key", $"{folder}/server", "--authorized-keys", $"{folder}/client.pub", Directory.CreateDirectory($"{folder}/sftp").FullName);
    }

    public static Task<StorageServer> AppendOnlyAsync(VolumeCluster cluster) => StartAsync(cluster, 8000, $"rest:http://{AddressOf(cluster)}:8000/",
        "restic", "--append-only", Directory.CreateDirectory($"{cluster.Hosts.Folder}/rest").FullName);

    public void Dispose() => _program.Dispose();

    private static string AddressOf(VolumeCluster cluster) => cluster.Hosts.Address("h254");

    private static async Task<StorageServer> StartAsync(
        VolumeCluster cluster, int port, string options, params string[] arguments)
    {
        var rclone = await TestPrograms.FromCondaAsync("rclone", "rclone");
        var program = new BackgroundProgram(rclone, ["--config", "", "serve", .. arguments, "--addr", $"{AddressOf(cluster)}:{port}"]);
        await Eventually.SeeAsync("rclone to listen", 60, async () =>
        {
            program.MustRun();
            using var client = new TcpClient();
            await client.ConnectAsync(AddressOf(cluster), port).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return client.Connected;
        }, isListening => isListening);
        return new(program, options);
    }
}
