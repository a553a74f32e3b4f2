using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>skep doctor --fix on real engines, with a manager that runs tasks although there is a worker.</summary>
public sealed class DoctorDrainTests(SecondCluster second) : SecondClusterTest(second)
{
    [Fact]
    public async Task A_manager_is_drained_only_when_no_task_has_data_on_it()
    {
        await Cluster.Docker("node update --availability pause h2");
        await Cluster.Docker($"{Create} --name db --mount source=doctor_rows,target=/data box:1 sleep 1d");
        await Cluster.WaitForReplicas("db", "1/1");
        await Cluster.Docker("node update --availability active h2");
        var container = Assert.Single(await Cluster.Containers("h1", "db"));

        var advice = (await FixAsync()).Out;
        Assert.Equal("active", await AvailabilityAsync());
        Assert.Equal([container], await Cluster.Containers("h1", "db"));
        Assert.Contains("volume doctor_rows of db", advice, StringComparison.Ordinal);
        Assert.Contains("skep node empty h1", advice, StringComparison.Ordinal);
        Assert.DoesNotContain("--availability drain", advice, StringComparison.Ordinal);

        await Cluster.Clear();
        await FixAsync();
        Assert.Equal("drain", await AvailabilityAsync());

        await Cluster.Docker("node update --availability active --label-rm skep.drained h1");
        await Cluster.Engine("h1", "volume rm doctor_rows");
    }

    private Task<CommandResult> FixAsync() => SkepTool.Try("-H", Cluster.Peer.Socket(Cluster.Hosts), "doctor", "--fix");

    private async Task<string> AvailabilityAsync() => (await Cluster.Docker("node inspect -f {{.Spec.Availability}} h1")).Out.Trim();
}
