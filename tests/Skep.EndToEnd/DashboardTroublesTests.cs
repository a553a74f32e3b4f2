using System.Text.Json.Nodes;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

public sealed partial class DashboardTests
{
    private static readonly Fault[] s_faults =
    [
        new("mailer", $"{Create} --name mailer --restart-delay 1s box:1 sh -c 'echo FATAL: SMTP_HOST is not set >&2; exit 3'", "fail repeatedly", IsMended: false),
        new("edge", $"{Create} --name edge --publish mode=host,published=9443,target=80 --restart-delay 2s box:1 sleep 1d", "port 9443 on h1 is in use by a process or container outside the cluster"),
        new("second", $"{Create} --name second --publish mode=host,published=8088,target=80 --constraint node.hostname==h1 box:1 sleep 1d", "h1 has port 8088 in use by first"),
        new("hungry", $"{Create} --name hungry --limit-memory 20M --restart-delay 2s box:1 sh -c 'dd if=/dev/zero of=/dev/null bs=30M count=1 || exit $?; sleep 1d'", "probably for exceeding its memory limit of 20 MB"),
        new("slow", $"{Create} --name slow --health-cmd 'test -e /ready' --health-interval 1s --health-retries 2 --restart-delay 1s box:1 sh -c 'sleep 8; touch /ready; sleep 1d'", "its health check failed (test -e …)"),
        new("pinned", $"{Create} --name pinned --constraint node.hostname==h2 box:1 sleep 1d", "h2 is drained"),
        new("greedy", $"{Create} --name greedy --reserve-memory 900g box:1 sleep 1d", "GiB of memory"),
        new("picky", $"{Create} --name picky --constraint rack==large box:1 sleep 1d", "No node can satisfy the constraint rack==large of picky"),
        new("folder", $"{Create} --name folder --mount type=bind,source=/run/nothere,target=/x --restart-delay 2s box:1 sleep 1d", "the bind mount source /run/nothere does not exist on h1"),
        new("tiny", $"{Create} --name crowded --network tiny --replicas 5 --update-parallelism 0 --update-monitor 1s box:1 sleep 1d", "The network tiny (10.77.0.0/29) is full: "),
        new("nobody", $"{Create} --name nobody --user www-data --restart-delay 2s box:1 sleep 1d", "its image has no user www-data"),
        new("once", $"{Create} --name once --restart-condition none box:1 sh -c 'exit 4'", "will not be restarted under the restart policy of once", IsMended: false),
        new("image", "service update -d -q --no-resolve-image --image gone.invalid/app:7 image", "The update of image is paused. "),
        new("program", "service update -d -q --args /bin/nothere program", "the command /bin/nothere was not found in its image"),
        new("keyed", "service rollback -d -q keyed", "the secret pw that it uses was removed, and a different one now has that name"),
    ];

    [Fact]
    public async Task Each_fault_is_named_and_the_commands_that_the_page_gives_end_it()
    {
        OnlySkepd("stock managers do not say what keeps a task from a node");
        await Task.WhenAll(
            Cluster.Docker("node update --availability drain h2"),
            Cluster.Docker("network create -d overlay --subnet 10.77.0.0/29 tiny"),
            Cluster.Engine("h1", "run -d --name other -p 9443:80 box:1 sleep 1d"),
            Cluster.Docker($"{Create} --name first --publish mode=host,published=8088,target=80 --constraint node.hostname==h1 box:1 sleep 1d"),
            Cluster.Docker($"{Create} --name image box:1 sleep 1d"),
            Cluster.Docker($"{Create} --name program box:1 sleep 1d"),
            Cluster.Docker("secret create pw -", input: "old"));
        try
        {
            await Cluster.Docker($"{Create} --name keyed --secret pw box:1 sleep 1d");
            await Task.WhenAll(new[] { "first", "image", "program", "keyed" }.Select(service => Cluster.WaitForReplicas(service, "1/1")));
            await Cluster.Docker("service update -q --secret-rm pw keyed");
            await Cluster.Docker("secret rm pw");
            await Cluster.Docker("secret create pw -", input: "new");
            await Task.WhenAll(s_faults.Select(fault => Cluster.TryDocker(fault.Stage)));

            using var dashboard = new Dashboard(Cluster);
            using var client = new HttpClient { BaseAddress = await dashboard.AddressAsync() };
            await client.GetStringAsync(client.BaseAddress);
            await FollowAdviceAsync(client);

            var last = Assert.Single(await TroublesAsync(client), trouble => trouble.Name == "mailer");
            Assert.Equal("FATAL: SMTP_HOST is not set", last.LastWords);
            Assert.Contains("    FATAL: SMTP_HOST is not set\n", (await SkepTool.Run("-H", Cluster.Peer.Socket(Cluster.Hosts), "why", "mailer")).Out, StringComparison.Ordinal);
        }
        finally
        {
            await Cluster.TryDocker("node update --availability active h2");
            await Cluster.TryEngine("h1", "rm -f other");
            await Cluster.TryDocker("node update --label-rm rack h1");
        }
    }

    [Fact]
    public async Task What_is_as_it_should_be_raises_no_alarm()
    {
        using var dashboard = new Dashboard(Cluster);
        using var client = new HttpClient { BaseAddress = await dashboard.AddressAsync() };
        await client.GetStringAsync(client.BaseAddress);
        using var end = new CancellationTokenSource();
        var watching = WatchAsync(client, end.Token);

        await Task.WhenAll(
            Cluster.Docker($"{Create} --name web --replicas 4 --update-delay 1s --update-monitor 1s box:1 sleep 1d"),
            Cluster.Docker($"{Create} --name slow --health-cmd 'test -e /ready' --health-interval 1s --health-retries 30 box:1 sh -c 'sleep 7; touch /ready; sleep 1d'"),
            Cluster.Docker($"{Create} --name job --mode replicated-job --replicas 2 box:1 sleep 1"),
            Cluster.Docker($"{Create} --name once --restart-condition on-failure box:1 true"),
            Cluster.Docker($"{Create} --name everywhere --mode global box:1 sleep 1d"));
        await Cluster.WaitForReplicas("web", "4/4");
        await Cluster.Docker("service update -q --force web");
        await Cluster.Docker("service scale -d web=2");
        await Cluster.Hosts.Stop("h2", "dockerd");
        await Cluster.Hosts.RestartEngine("h2");
        await Cluster.WaitForNode("h2", "Ready", 60);
        await Task.WhenAll(Cluster.WaitForReplicas("web", "2/2"), Cluster.WaitForReplicas("everywhere", "2/2"), Cluster.WaitForReplicas("slow", "1/1"));
        await Task.Delay(TimeSpan.FromSeconds(5));

        await end.CancelAsync();
        Assert.Empty(await watching);
    }

    [Fact]
    public async Task A_page_without_news_does_not_say_that_all_is_well()
    {
        await using var browser = await StartAsync();
        using var dashboard = new Dashboard(Cluster);
        var page = await browser.OpenAsync(await dashboard.AddressAsync());
        await SeesAsync(page, "All is well.");
        dashboard.Dispose();
        await SeesAsync(page, "No data since ");
        Assert.DoesNotContain("All is well", await page.TextAsync() + await page.EvaluateAsync("document.title"), StringComparison.Ordinal);
    }

    /// <summary>All troubles that the first screen ever shows.</summary>
    private static async Task<IReadOnlyCollection<string>> WatchAsync(HttpClient client, CancellationToken end)
    {
        var seen = new HashSet<string>();
        while (!end.IsCancellationRequested)
        {
            seen.UnionWith((await TroublesAsync(client)).Select(trouble => trouble.Text));
            await Task.Delay(TimeSpan.FromMilliseconds(300), CancellationToken.None);
        }
        return seen;
    }

    /// <summary>Waits until every fault has been named. Then it does what each trouble advises, word for word, until only those are left that no command can end. Some faults hide another one.</summary>
    private async Task FollowAdviceAsync(HttpClient client)
    {
        var missing = s_faults.ToDictionary(fault => fault.Name, fault => fault.Says);
        var done = new Dictionary<string, Task>();
        await Eventually.SeeAsync("all faults to be named, and then to be gone", 50, async () =>
        {
            var troubles = await TroublesAsync(client);
            foreach (var trouble in troubles.Where(trouble => missing.TryGetValue(trouble.Name, out var says) && trouble.Text.Contains(says, StringComparison.Ordinal)))
                missing.Remove(trouble.Name);
            var left = troubles.Where(trouble => s_faults.All(fault => fault.Name != trouble.Name || fault.IsMended)).ToList();
            if (missing.Count == 0)
            {
                // Between the creation of tiny2 and the move to it, the same advice names the next free network.
                var remedies = left.Select(trouble => trouble.Remedy.Replace("tiny3", "tiny2", StringComparison.Ordinal));
                foreach (var remedy in remedies.Where(remedy => !done.ContainsKey(remedy)))
                    done[remedy] = DoAsync(remedy);
            }
            await Task.WhenAll(done.Values.Where(advice => advice.IsFaulted));
            return (Missing: string.Join(' ', missing.Keys), Left: string.Join("\n", left), Done: string.Join("\n", done.Keys));
        }, seen => seen is { Missing: "", Left: "" });
        await Task.WhenAll(done.Values);
    }

    /// <summary>Runs the commands of an advice one after the other, but no alternatives.</summary>
    private async Task DoAsync(string remedy)
    {
        foreach (var command in remedy.Split("; ")[0].Split(", or ")[0].Split('`').Where((_, part) => part % 2 == 1))
        {
            var socket = remedy.StartsWith("on h1", StringComparison.Ordinal) ? Cluster.Hosts.EngineSocket("h1") : Cluster.Peer.Socket(Cluster.Hosts);
            var result = await Cluster.Hosts.Exec("h1", "env", $"DOCKER_HOST={socket}", "sh", "-c", command);
            Assert.True(result.ExitCode == 0, $"{command}: {result.Err}");
            if (remedy.Contains("on each node", StringComparison.Ordinal))
                (await Cluster.Hosts.Exec("h2", "sh", "-c", command)).OrFail();
            // Who has the port is known now.
            if (command.StartsWith("docker ps", StringComparison.Ordinal))
                await Cluster.Engine("h1", $"rm -f {result.Lines[^1].Split(' ')[^1]}");
        }
    }

    private static async Task<IReadOnlyList<(string Name, string Text, string Remedy, string LastWords)>> TroublesAsync(HttpClient client) =>
        [.. JsonNode.Parse(await client.GetStringAsync("/data/overview"))!["Troubles"]!.AsArray().Select(trouble => ((string)trouble!["Name"]!, (string)trouble["Text"]!, (string)trouble["Remedy"]!, string.Join('\n', (trouble["LastWords"] as JsonArray ?? []).Select(line => (string?)line))))];

    /// <param name="Name">What the trouble is about.</param>
    /// <param name="Stage">The docker command that brings it about.</param>
    /// <param name="Says">Words of the trouble.</param>
    /// <param name="IsMended">Whether a command can end it.</param>
    private sealed record Fault(string Name, string Stage, string Says, bool IsMended = true);
}
