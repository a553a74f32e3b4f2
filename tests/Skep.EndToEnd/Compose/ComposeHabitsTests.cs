using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd.Compose;

/// <summary>What users of docker compose type from habit gets an error that says what to do. No task is started.</summary>
public sealed class ComposeHabitsTests : IAsyncDisposable
{
    private readonly LoneSkepd _manager = new();
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("skep-habits-");

    public ValueTask DisposeAsync()
    {
        _folder.Delete(recursive: true);
        return _manager.DisposeAsync();
    }

    [Theory]
    [InlineData("stop", "To stop a service: docker service scale PROJECT_SERVICE=0")]
    [InlineData("start", "To start a service: skep deploy SERVICE")]
    [InlineData("rm", "To remove a service, delete it from the Compose file")]
    public async Task A_command_for_machines_names_the_one_for_services(string command, string advice)
    {
        var error = await ErrorAsync($"{command} web");
        Assert.StartsWith($"skep: skep {command} acts on machines, not on services: no machine", error, StringComparison.Ordinal);
        Assert.Contains(advice, error, StringComparison.Ordinal);
        Assert.StartsWith("skep: no machine template", await ErrorAsync($"machine {command} web"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_service_of_a_profile_must_be_deployed_before_it_is_run()
    {
        await _manager.StartAsync();
        await _manager.InitAsync();
        var service = $"image: '127.0.0.1:{TestPort.Take()}/box:1', deploy: {{ replicas: 0 }}";
        await File.WriteAllTextAsync(Path.Combine(_folder.FullName, "compose.yaml"), $$"""
            name: shop
            services:
              web: { {{service}} }
              seed: { {{service}}, profiles: [tools] }
            """, TestContext.Current.CancellationToken);
        (await SkepAsync("deploy --yes")).OrFail();

        Assert.StartsWith(
            "skep: seed (profile tools) is in the Compose file, but is not deployed. Deploy it first: skep deploy seed\n",
            await ErrorAsync("run seed"), StringComparison.Ordinal);
        Assert.Equal("skep: no service sede is deployed in shop. It has: web\n", await ErrorAsync("run sede"));
        (await SkepAsync("deploy --yes seed")).OrFail();
        Assert.Equal(["shop_seed", "shop_web"], await _manager.ServicesAsync());
    }

    private async Task<string> ErrorAsync(string command)
    {
        var result = await SkepAsync(command);
        Assert.Equal(1, result.ExitCode);
        return result.Err;
    }

    private async Task<CommandResult> SkepAsync(string command) => await Command.Run(
        "env", ["-C", _folder.FullName, SkepTool.Program, .. command.Split(' ')], TimeSpan.FromMinutes(2),
        environment: new Dictionary<string, string>
        {
            ["PATH"] = await TestPrograms.PathWithComposeAsync(),
            ["DOCKER_HOST"] = _manager.Socket,
        });
}
