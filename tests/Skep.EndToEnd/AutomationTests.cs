using System.Collections.Concurrent;
using System.Diagnostics;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>The managers move, start and scale tasks on real engines by themselves.</summary>
[Trait("Category", "slow")]
public sealed class AutomationTests(SecondCluster second) : SecondClusterTest(second)
{
    private const string OnlySkep = "stock managers do nothing by themselves";

    private string Socket => Cluster.Peer.Socket(Cluster.Hosts);

    [Fact]
    public async Task Tasks_spread_again_when_a_node_comes_back()
    {
        OnlySkepd(OnlySkep);
        await StartOnOneNodeAsync(("web", "--update-monitor 1s box:1 sleep 1d"), ("db", "--mount target=/data box:1 sleep 1d"));
        Assert.Contains("db stays: it has local data in /data", await SkepAsync("rebalance --plan"));
        Assert.Contains("1 of 1 moved", await SkepAsync("rebalance --yes web"));
        Assert.Contains("web.2 moved from h1 to h2", await SkepAsync("why web"));
        Assert.Single(await Cluster.Containers("h2", "web"));
    }

    [Fact]
    [Long(Part.Automation)]
    public async Task Labelled_services_are_rebalanced_automatically_and_a_failed_move_keeps_the_old_task()
    {
        OnlySkepd(OnlySkep);
        await StartOnOneNodeAsync(
            ("auto", "--label skep.rebalance=true box:1 sleep 1d"),
            ("homesick", "--update-monitor 20s -e NODE={{.Node.Hostname}} box:1 sh -c 'test $NODE = h1 && sleep 1d'"));
        var before = await Cluster.Containers("h1", "homesick");
        Assert.Contains("stopped rebalancing homesick", (await SkepTool.Try("-H", Socket, "rebalance", "-y", "homesick")).Err);
        Assert.Equal(before, await Cluster.Containers("h1", "homesick"));
        await HistoryAsync("auto", "auto.2 moved from h1 to h2");
        Assert.Single(await Cluster.Containers("h2", "auto"));
    }

    [Fact]
    public async Task Scheduled_runs_are_in_the_history_with_code_and_log()
    {
        OnlySkepd(OnlySkep);
        await Cluster.Docker($"{Create} --name report --mode replicated-job --restart-condition none --label 'skep.schedule=@every 10s' box:1 sh -c 'echo no paper; exit 3'");
        await Cluster.Docker($"{Create} --name old --replicas 0 --restart-condition none --label swarm.cronjob.enable=true --label 'swarm.cronjob.schedule=*/10 * * * * *' box:1 echo done");
        await HistoryAsync("report", "exit code 3\n    no paper");
        await HistoryAsync("old", "exit code 0\n    done");
        await SkepAsync("pause");
        await HistoryAsync("report", "but cron jobs are paused");
        Assert.Contains("skep cluster resume", await SkepAsync("status"));
        await SkepAsync("resume");
        Assert.Contains("Its next run is at", await SkepAsync("why old"));
        Assert.Contains("Its next run is at", await SkepAsync("why report"));
    }

    [Fact]
    public async Task Replicas_follow_the_length_of_a_queue_up_and_down()
    {
        OnlySkepd(OnlySkep);
        var folder = Directory.CreateDirectory($"{Cluster.Hosts.Folder}/queue").FullName;
        await File.WriteAllTextAsync($"{folder}/length", "25");
        await Cluster.Hosts.Start("h2", "queue", "busybox", "httpd", "-f", "-p", "8100", "-h", folder);
        await Cluster.Docker($"{Create} --name worker box:1 sleep 1d");

        var queue = $"http://{Cluster.Hosts.Address("h2")}:8100/length";
        await SkepAsync($"scale worker min=1 max=5 queue={queue} target=10 down-after=10s");
        await Cluster.WaitForReplicas("worker", "3/3");
        await HistoryAsync("worker", "the queue had 25, with a target of 10 per replica");

        await File.WriteAllTextAsync($"{folder}/length", "0");
        await Cluster.WaitForReplicas("worker", "1/1");
        await Cluster.Hosts.Stop("h2", "queue");
    }

    [Fact]
    [Long(Part.Automation)]
    public async Task Replicas_follow_requests_from_two_to_eight_and_back_and_none_fails()
    {
        OnlySkepd(OnlySkep);
        await SkepAsync($"edge up --image {await Monitoring.LoadAgentAsync(Cluster.Hosts, "h1", "h2")} --authority internal --docker-socket {Socket["unix://".Length..]}");
        await Cluster.Docker($"{Create} --name web --replicas 2 --network skep-edge_services --label skep.ports=app.example.test:8000/http --health-cmd 'test -e /up' --health-interval 2s box:1 sh -c 'mkdir /www; echo hello >/www/index.html; httpd -p 8000 -h /www; touch /up; sleep 1d'");
        await SkepAsync("scale web min=2 max=8 requests=10 down-after=20s");
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { DefaultRequestHeaders = { Host = "app.example.test" } };
        foreach (var host in new[] { "h1", "h2" })
            await Eventually.SeeAsync("the first answer", 90, () => AskAsync(host), answer => answer == "hello");
        var (answers, people, clock) = (new ConcurrentQueue<string>(), 16, Stopwatch.StartNew());
        var asking = Task.WhenAll(Enumerable.Range(0, people).Select(async person =>
        {
            for (; person < Volatile.Read(ref people); await Task.Delay(80))
                answers.Enqueue(await AskAsync($"h{1 + (person % 2)}"));
        }));
        try
        {
            await Cluster.WaitForReplicas("web", "8/8", 180);
            Cluster.Measure("from 2 to 8 replicas", clock.Elapsed.TotalSeconds, "s");
            people = 1;
            clock.Restart();
            await Eventually.SeeAsync("two containers", 180, async () => (await Cluster.Containers("h1", "web")).Length + (await Cluster.Containers("h2", "web")).Length, count => count == 2);
            Cluster.Measure("back to 2", clock.Elapsed.TotalSeconds, "s");
            Assert.Contains("requests per second", await SkepAsync("scale web max=20 --dry-run"));
        }
        finally
        {
            people = 0;
            await asking;
        }
        Cluster.Measure("asked", answers.Count, "requests");
        Assert.Equal(["hello"], answers.Distinct());
        await SkepAsync("edge down --yes");
        await Cluster.Docker("service rm web");
        await Cluster.TryDocker("stack rm skep-edge");

        async Task<string> AskAsync(string host)
        {
            try
            {
                return (await client.GetStringAsync($"http://{Cluster.Hosts.Address(host)}/")).Trim();
            }
            catch (HttpRequestException e)
            {
                return e.Message;
            }
        }
    }

    [Fact]
    [Long(Part.Automation)]
    public async Task Replicas_follow_processor_memory_a_query_and_a_queue()
    {
        OnlySkepd(OnlySkep);
        var (hosts, asked) = (Cluster.Hosts, Cluster.Hosts.Address("h2"));
        var folder = Directory.CreateDirectory($"{hosts.Folder}/loads").FullName;
        Tell(waiting: 25);
        await File.WriteAllTextAsync($"{folder}/prometheus.yml", $"scrape_configs: [{{job_name: queue, scrape_interval: 1s, static_configs: [{{targets: ['{asked}:8100']}}]}}]");
        await hosts.Start("h2", "prometheus", await Monitoring.ProgramAsync("prometheus", "prometheus"), $"--config.file={folder}/prometheus.yml", $"--storage.tsdb.path={folder}/data");
        await hosts.Start("h2", "queue", "busybox", "httpd", "-f", "-p", "8100", "-h", folder);
        try
        {
            await SkepAsync($"monitor up --image {await Monitoring.LoadAgentAsync(hosts)} --docker-root {hosts.Folder}/{{{{.Node.Hostname}}}}/data");
            (string Name, string Work, string Keys, int Least)[] services =
            [
                ("queue", ":", $"max=9 queue=http://{asked}:8100/queue field=queues.0.length target=10", 0),
                ("query", ":", $"max=9 prometheus=http://{asked}:9090 query=sum(waiting) target=10", 0),
                ("cpu", "while [ -s /loads/busy ]; do :; done", "max=3 cpu=25% warm-up=0s", 1),
                ("memory", "head -c 40000000 /dev/zero >/dev/shm/cache; while [ -s /loads/busy ]; do sleep 1; done; rm /dev/shm/cache", "max=3 memory=15M warm-up=0s", 1),
            ];
            foreach (var (name, work, keys, least) in services)
            {
                await Cluster.Docker($"{Create} --name {name} --limit-cpu 0.1 --mount type=bind,src={folder},dst=/loads,ro box:1 sh -c '{work}; sleep 1d'");
                await SkepAsync($"scale {name} min={least} down-after=10s {keys}");
            }
            foreach (var service in services)
                await Cluster.WaitForReplicas(service.Name, "3/3", 200);
            Tell(waiting: 0);
            foreach (var (name, _, _, least) in services)
                await Cluster.WaitForReplicas(name, $"{least}/{least}", 200);
            await HistoryAsync("queue", "the queue had 25, with a target of 10 per replica");
            Assert.Contains("its tasks used", await SkepAsync("scale cpu max=9 --dry-run"));
        }
        finally
        {
            await hosts.Stop("h2", "prometheus");
            await hosts.Stop("h2", "queue");
            await SkepAsync("monitor down");
        }

        void Tell(int waiting)
        {
            File.WriteAllText($"{folder}/queue", $$"""{"queues": [{"length": {{waiting}}}]}""");
            File.WriteAllText($"{folder}/metrics", $"waiting {waiting}\n");
            File.WriteAllText($"{folder}/busy", new string('x', waiting));
        }
    }

    /// <summary>Starts two replicas of each service on h1, and then makes h2 available.</summary>
    private async Task StartOnOneNodeAsync(params (string Name, string Settings)[] services)
    {
        await Cluster.Docker("node update --availability drain h2");
        foreach (var (name, settings) in services)
        {
            await Cluster.Docker($"{Create} --name {name} --replicas 2 {settings}");
            await Cluster.WaitForReplicas(name, "2/2");
        }
        await Cluster.Docker("node update --availability active h2");
    }

    private async Task<string> SkepAsync(string line)
    {
        var said = (await SkepTool.Run(["-H", Socket, .. Command.Words(line)])).Out;
        TestContext.Current.TestOutputHelper?.WriteLine($"$ skep {line}\n{said}");
        return said;
    }

    private async Task HistoryAsync(string service, string words) => TestContext.Current.TestOutputHelper?.WriteLine(
        await Eventually.SeeAsync(words, 120, async () => (await SkepTool.Run("-H", Socket, "history", service)).Out, history => history.Contains(words, StringComparison.Ordinal)));
}
