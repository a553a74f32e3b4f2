using System.Globalization;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

public sealed partial class DashboardTests
{
    [Fact]
    public async Task What_things_use_comes_from_the_agents_by_way_of_the_managers()
    {
        var image = await Monitoring.LoadAgentAsync(Cluster.Hosts);
        await using var browser = await StartAsync();
        // A fifth of a CPU, and 40 MB that stay in memory.
        await Cluster.Docker($"{Create} --name busy --limit-cpu 0.2 --limit-memory 96M --mount type=tmpfs,dst=/data box:1 sh -c 'head -c 40000000 /dev/zero >/data/much; while :; do :; done'");
        await Cluster.WaitForReplicas("busy", "1/1");
        using var dashboard = new Dashboard(Cluster);
        var page = await browser.OpenAsync(await dashboard.AddressAsync());
        await SeesAsync(page, "nothing reserved");
        await page.EvaluateAsync("location.hash = '#/services'; 1");
        await SeesAsync(page, "busy");
        await ClickAsync(page, "busy");
        await SeesAsync(page, "Resource usage needs the monitoring agents", "skep monitor up");
        try
        {
            await SkepTool.Run("-H", Cluster.Peer.Socket(Cluster.Hosts), "monitor", "up", "--image", image, "--docker-root", $"{Cluster.Hosts.Folder}/{{{{.Node.Hostname}}}}/data");
            await SeesAsync(page, "MB of 96 MB", "of 0.2 CPUs");
            var memory = double.Parse((await page.EvaluateAsync("document.querySelectorAll('.usage b')[1].textContent")).Trim('"').Split(' ')[0], CultureInfo.InvariantCulture);
            Assert.InRange(memory, 38, 60);

            await page.EvaluateAsync("location.hash = '#/nodes'; 1");
            await SeesAsync(page, "idle", "Reserved");
        }
        finally
        {
            await SkepTool.Run("-H", Cluster.Peer.Socket(Cluster.Hosts), "monitor", "down");
        }
    }
}
