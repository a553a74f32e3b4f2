using Skep.EndToEnd.Lab;
using Xunit;
using static Skep.EndToEnd.Lab.FailoverCluster;

namespace Skep.EndToEnd;

/// <summary>The cluster's owner reaches the managers over ssh, with the context that skep up has created.</summary>
public sealed partial class FailoverTests
{
    [Theory]
    [InlineData(ManagerFault.Kill)]
    [InlineData(ManagerFault.Cut)]
    public async Task A_deployment_over_ssh_survives(ManagerFault fault)
    {
        await UndisturbedAsync("deploy --yes");
        var (before, version, manager) = (await ObserveAsync(), await cluster.EditAsync(), await OwnersManagerAsync());
        var deployment = cluster.OwnerAsync("cd shop; skep deploy --yes");
        await Eventually.SeeAsync("the release to begin", 120, () => NamesAsync("/configs"),
            names => names.Contains($"shop.release-{before.Release + 1}") || deployment.IsFaulted);
        await cluster.StrikeAsync(manager, fault);
        await deployment;
        await cluster.RestoreAsync(manager);
        await AssertReleasedAsync(before, "deploy", version);
    }

    [Fact]
    public async Task An_exec_says_that_its_manager_was_lost_and_is_not_repeated()
    {
        var manager = await OwnersManagerAsync();
        await cluster.OwnerAsync($"docker {Cluster.Create} --name beside --constraint node.hostname=={manager} box:1 sleep 1d");
        Task<string> RunsAsync() => cluster.OnAsync(manager, "docker exec $(docker ps -q --filter name=beside) cat /runs || true");
        await Eventually.SeeAsync("the container", 60, () => cluster.OnAsync(manager, "docker ps -q --filter name=beside"), id => id != "");
        var exec = cluster.Machines.Skep("exec -T beside sh -c 'echo run >>/runs; sleep 1d'", Limit.TotalSeconds);
        await Eventually.SeeAsync("the command to run", 60, RunsAsync, runs => runs == "run");

        await cluster.StrikeAsync(manager, ManagerFault.Cut);
        var result = await exec;
        Assert.NotEqual(0, result.ExitCode);
        Assert.Contains("is not repeated", result.Err, StringComparison.Ordinal);
        Assert.Equal("run", await RunsAsync());
        await cluster.RestoreAsync(manager);
        await cluster.OwnerAsync("docker service rm beside");
    }

    private async Task<string> OwnersManagerAsync()
    {
        var host = (await cluster.OwnerAsync("docker context inspect --format {{.Endpoints.docker.Host}}")).Trim();
        return Managers.Single(manager => new Uri(host).Host == cluster.Machines.Address(manager));
    }
}
