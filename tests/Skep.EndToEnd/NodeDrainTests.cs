using System.Globalization;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>The drains that skep starts through the managers' API alone, on real engines.</summary>
[Trait("Category", "slow")]
public sealed class NodeDrainTests(SecondCluster second) : SecondClusterTest(second)
{
    private string Admin => Cluster.Peer.Socket(Cluster.Hosts);

    [Fact]
    public async Task A_start_first_task_stops_only_when_its_successor_is_healthy_and_a_bind_mount_needs_the_flag()
    {
        var folder = Directory.CreateTempSubdirectory("skep-bind-").FullName;
        await Cluster.Docker("node update --availability pause h1");
        await Cluster.Docker($"{Create} --name web --update-order start-first --health-cmd 'test -e /ready' --health-interval 1s "
            + "--health-start-period 1m box:1 sh -c 'sleep 4; touch /ready; sleep 1d'");
        await Cluster.Docker($"{Create} --name uploads --mount type=bind,source={folder},target=/data box:1 sleep 1d");
        await Cluster.WaitForReplicas("web", "1/1");
        await Cluster.Docker("node update --availability active h1");
        var spec = await SpecAsync("Spec");

        var refused = await SkepTool.Try("-H", Admin, "node", "empty", "h2", "--yes");
        Assert.Equal(1, refused.ExitCode);
        Assert.Contains($"h2: bind mount {folder} of uploads (no backup)", refused.Err, StringComparison.Ordinal);
        Assert.Equal(["active"], (await Cluster.Docker("node inspect h2 -f {{.Spec.Availability}}")).Lines);

        var drain = SkepTool.Run("-H", Admin, "node", "empty", "h2", "--yes", "--abandon-volume", folder);
        await Eventually.SeeAsync("the old task to stop", 60, () => Cluster.Containers("h2", "web"), containers => containers.Length == 0);
        Assert.Contains("(healthy)", (await Cluster.Engine("h1", "ps -f name=web --format {{.Status}}")).Out, StringComparison.Ordinal);
        await drain;

        Assert.Equal((spec, spec), (await SpecAsync("Spec"), await SpecAsync("PreviousSpec")));
        Assert.Equal(2, (await Cluster.Docker("service ps -q web")).Lines.Length);
        Assert.Equal(["drain map[]"], (await Cluster.Docker("node inspect h2 -f '{{.Spec.Availability}} {{.Spec.Labels}}'")).Lines);
        await Cluster.Docker("node update --availability active h2");
        Directory.Delete(folder);
    }

    [Fact]
    public async Task A_start_first_task_runs_until_its_successor_has_evicted_another()
    {
        OnlySkepd("stock managers have no priorities");
        var nanoCpus = (await Cluster.Docker("node inspect h2 --format {{.Description.Resources.NanoCPUs}}")).Out;
        var whole = FormattableString.Invariant($"--reserve-cpu {long.Parse(nanoCpus, CultureInfo.InvariantCulture) / 1e9}");
        // As process 1, sleep ignores the stop signal.
        await Cluster.Docker("service create -d -q --no-resolve-image --name batch --constraint node.hostname==h1 "
            + $"{whole} --stop-grace-period 15s box:1 sleep 1d");
        await Cluster.WaitForReplicas("batch", "1/1");
        await Cluster.Docker($"{Create} --name web --update-order start-first {whole} --label skep.priority=1 box:1 sleep 1d");
        await Cluster.WaitForReplicas("web", "1/1");

        var drain = SkepTool.Run("-H", Admin, "node", "empty", "h2", "--yes");
        await Eventually.SeeAsync("the old task to stop", 60, () => Cluster.Containers("h2", "web"), containers => containers.Length == 0);
        var successors = await Cluster.Containers("h1", "web");
        await drain;
        await Cluster.Docker("node update --availability active h2");
        Assert.Single(successors);
    }

    [Fact]
    public async Task A_node_with_data_does_not_move_to_a_namespace_unasked()
    {
        OnlySkepd("stock managers have no namespaces");
        await Cluster.Docker($"{Create} --name db --constraint node.hostname==h2 --mount source=kept,target=/data box:1 sleep 1d");
        await Cluster.WaitForReplicas("db", "1/1");
        string[] create = ["-H", Admin, "namespace", "create", "team-a", "--nodes", "h2"];

        Assert.Contains("\"name\":\"kept\",\"service\":\"db\"", (await SkepTool.Run([.. create, "--dry-run", "--json"])).Out, StringComparison.Ordinal);
        Assert.Contains("--abandon-volume kept", (await SkepTool.Try([.. create, "--yes"])).Err, StringComparison.Ordinal);
        Assert.DoesNotContain("team-a", (await SkepTool.Run("-H", Admin, "namespace", "ls")).Out, StringComparison.Ordinal);
    }

    private async Task<string> SpecAsync(string which) =>
        (await Cluster.Docker($"service inspect web -f '{{{{.{which}.Labels}}}} {{{{.{which}.TaskTemplate.Placement.Constraints}}}}'")).Out;
}
