using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>Services with images from a real registry: Debian's docker-registry.</summary>
[Trait("Category", "slow")]
public sealed class RegistryTests(Cluster cluster) : ClusterTest(cluster)
{
    /// <summary>Engines speak without TLS only to registries on their own host.</summary>
    private const string Registry = "127.0.0.1:5000";

    // As htpasswd makes them.
    private const string First = "ann:$2a$05$abcdefghijklmnopqrstuu3rQZA.e/048YzLTJ55aycWHfqo0a49W";
    private const string Second = "ann:$2a$05$abcdefghijklmnopqrstuuKbPhTOR7Pvo59BRa0eQ090CMHpax.C6";

    [Fact]
    public async Task A_task_that_is_placed_after_the_password_has_changed_pulls_its_image_with_the_new_one()
    {
        var program = await Monitoring.ProgramAsync("docker-registry", "docker-registry");
        var folder = Directory.CreateTempSubdirectory("skep-registry").FullName;
        await File.WriteAllTextAsync($"{folder}/config.yml", $"""
            version: 0.1
            storage:
              filesystem:
                rootdirectory: {folder}/data
            http:
              addr: {Registry}
            auth:
              htpasswd:
                realm: test
                path: {folder}/users
            """);
        await File.WriteAllTextAsync($"{folder}/users", First);
        await Cluster.Hosts.Start("h1", "registry", program, "serve", $"{folder}/config.yml");
        try
        {
            await Eventually.SeeAsync("the registry", 20, () => Cluster.TryDocker($"--config {folder} login -u ann --password-stdin {Registry}", "first"), login => login.ExitCode == 0);
            await Cluster.Docker($"tag box:1 {Registry}/box:1");
            await Cluster.Docker($"--config {folder} push -q {Registry}/box:1");
            await Cluster.Docker($"--config {folder} {Create} --with-registry-auth --name private --constraint node.hostname==h1 --restart-delay 1s {Registry}/box:1 sleep 1d");
            await RunsAsync("1/1");

            await File.WriteAllTextAsync($"{folder}/users", Second);
            await Cluster.Hosts.Stop("h1", "registry");
            await Cluster.Hosts.Start("h1", "registry", program, "serve", $"{folder}/config.yml");
            await Cluster.Docker("service scale -d private=0");
            await Eventually.SeeAsync("the image to be removed", 30, () => Cluster.TryDocker($"rmi -f {Registry}/box:1"), removal => removal.ExitCode == 0);
            await Cluster.Docker("service scale -d private=1");
            await Eventually.SeeAsync("a task without its image", 30,
                async () => (await Cluster.Docker("service ps --no-trunc --format {{.Error}} private")).Out,
                errors => errors.Contains("No such image") || errors.Contains("failed to resolve reference"));

            var login = (await SkepTool.TryWith("second\n", "-H", Cluster.Peer.Socket(Cluster.Hosts), "login", "-u", "ann", Registry)).OrFail();
            Assert.Equal($"1 service has new credentials for {Registry}", login.Out.Trim());
            await RunsAsync("1/1");
        }
        finally
        {
            await Cluster.Hosts.Stop("h1", "registry");
            Directory.Delete(folder, recursive: true);
        }
    }

    [Fact]
    public async Task A_new_push_to_a_tag_is_deployed_and_rolled_back_by_its_digest()
    {
        const string Image = $"{Registry}/app:latest";
        const string Project = $$"""
            name: tagged
            services:
              app:
                image: {{Image}}
                command: sh -c 'trap exit TERM; while :; do sleep 0.2; done'
                deploy: { update_config: { monitor: 1s }, placement: { constraints: [node.hostname==h1] } }
            """;
        var program = await Monitoring.ProgramAsync("docker-registry", "docker-registry");
        var storage = Directory.CreateTempSubdirectory("skep-registry").FullName;
        await File.WriteAllTextAsync($"{storage}/config.yml", $$"""
            version: 0.1
            storage: { filesystem: { rootdirectory: {{storage}}/data } }
            http: { addr: "{{Registry}}" }
            """);
        async Task PushAsync(string version)
        {
            var container = (await Cluster.Docker("create box:1 true")).Out.Trim();
            await Cluster.Docker($"commit -c 'LABEL version={version}' {container} {Image}");
            await Cluster.Docker($"rm {container}");
            await Eventually.SeeAsync("the registry", 20, () => Cluster.TryDocker($"push -q {Image}"), push => push.ExitCode == 0);
            // The engine then pulls it by digest, as other nodes do. The containerd store would forget it with its tag.
            await Cluster.Docker($"rmi {Image}");
        }
        async Task<string> RunningAsync() =>
            (await Cluster.Docker("ps --filter name=tagged_app --format '{{.Label \"version\"}}'")).Lines[0];

        using var folder = new ComposeFolder(Cluster);
        await Cluster.Hosts.Start("h1", "registry", program, "serve", $"{storage}/config.yml");
        try
        {
            await PushAsync("1");
            Assert.Contains($"image: {Image}@sha256:", (await folder.DeployAsync(Project)).OrFail().Out, StringComparison.Ordinal);
            await PushAsync("2");
            Assert.Contains($" -> {Image}@sha256:", (await folder.DeployAsync(Project)).OrFail().Out, StringComparison.Ordinal);
            Assert.Equal("2", await RunningAsync());

            await Cluster.Hosts.Stop("h1", "registry");
            var offline = (await folder.DeployAsync(Project)).OrFail().Out;
            Assert.Contains("the recorded digest is kept", offline, StringComparison.Ordinal);
            Assert.Contains("nothing to do", offline, StringComparison.Ordinal);

            await SkepTool.Run("-H", Cluster.Peer.Socket(Cluster.Hosts), "rollback", "tagged", "--yes");
            Assert.Equal("1", await RunningAsync());
        }
        finally
        {
            await Cluster.TryDocker("stack rm tagged");
            await Cluster.Hosts.Stop("h1", "registry");
            Directory.Delete(storage, recursive: true);
        }
    }

    private Task RunsAsync(string replicas) =>
        Eventually.SeeAsync($"{replicas} replicas", 60, async () => (await Cluster.Docker("service ls --filter name=private --format {{.Replicas}}")).Out.Trim(), now => now == replicas);
}
