using Skep.Client;
using Skep.Docker;
using Skep.Hosts;
using Skep.Stacks.Nodes;
using Skep.UnitTests.Api.Swarm;
using Xunit;

namespace Skep.UnitTests.Hosts;

public sealed class MaintenanceTests
{
    private static readonly CancellationToken End = TestContext.Current.CancellationToken;

    [Fact]
    public async Task Another_command_does_not_end_a_maintenance_that_is_still_going_on()
    {
        await using var host = await SwarmHost.StartAsync();
        using var api = DockerApi.Connect($"unix://{host.SocketPath}");
        var waits = new TaskCompletionSource<string>();
        var colleague = Task.CompletedTask;
        await new NodeDrain(api, new(), TimeProvider.System, _ => { }).MaintainAsync(Given.Node1, async () =>
        {
            colleague = new NodeDrain(api, new(), TimeProvider.System, line => waits.TrySetResult(line)).EndAsync(Given.Node1, reactivate: true, End);
            Assert.Same(waits.Task, await Task.WhenAny(waits.Task, colleague));
            Assert.StartsWith("waiting for a drain by", await waits.Task, StringComparison.Ordinal);
            Assert.Equal("drain", (await api.ReadAsync<Docker.Types.Node>($"/nodes/{Given.Node1}", End)).Spec.Availability);
        }, End);
        await colleague;
        Assert.Empty(await api.Configs.ListAsync(End));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task No_deployment_ends_the_drain_of_a_manager_in_maintenance(bool wasSpare)
    {
        await using var host = await SwarmHost.StartAsync();
        using var link = new ManagerLink(DockerApi.Connect($"unix://{host.SocketPath}"));
        Task<Docker.Types.Node> ReadAsync() => link.Api.ReadAsync<Docker.Types.Node>($"/nodes/{Given.Node1}", End);
        var drain = new NodeDrain(link.Api, new(), TimeProvider.System, _ => { });
        if (wasSpare)
            await drain.DrainAsync(Given.Node1, isSpare: true, End);

        await drain.MaintainAsync(Given.Node1, async () =>
        {
            Assert.False(SpareManagers.IsSpare(await ReadAsync()));
            await DrainedNodes.UseAgainAsync(link.Api, Given.Node1, End);
            var refusal = await Assert.ThrowsAsync<CommandException>(
                () => DrainedNodes.NeedAsync(link.Api, $"node.id=={Given.Node1}", "the proxy", _ => { }, End));
            Assert.Contains("drained for maintenance", refusal.Message);
            Assert.Equal("drain", (await ReadAsync()).Spec.Availability);
        }, End);

        var node = await ReadAsync();
        Assert.Equal((wasSpare, wasSpare ? "drain" : "active"), (SpareManagers.IsSpare(node), node.Spec.Availability));
        Assert.DoesNotContain(SpareManagers.MaintenanceLabel, (node.Spec.Labels ?? []).Keys);
    }
}
