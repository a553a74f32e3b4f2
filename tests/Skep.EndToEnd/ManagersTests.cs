using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>Three managers beside real engines, as their users see them.</summary>
[Trait("Category", "slow")]
public sealed class ManagersTests(ManagerGroup managers) : IClassFixture<ManagerGroup>, IAsyncLifetime
{
    private const string Create = Cluster.Create;

    public async ValueTask InitializeAsync()
    {
        Assert.SkipWhen(Cluster.WhyUnavailable() is not null, Cluster.WhyUnavailable() ?? "");
        if (managers.Failure is not null) Assert.Fail(managers.Failure);
        await managers.WholeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        if (Cluster.WhyUnavailable() is not null || managers.Failure is not null) return;
        if (TestContext.Current.TestState?.Result == TestResult.Failed) await managers.RepairAsync();
        var services = (await managers.Docker("h1", "service ls -q")).Lines;
        if (services.Length > 0) await managers.Docker("h1", "service rm " + string.Join(' ', services));
        // The next test would count them as its own.
        await Eventually.SeeAsync("the containers to end", 60, () => managers.ContainersAsync("web"), left => left.Length == 0);
    }

    [Fact]
    public async Task What_one_manager_acknowledges_every_other_shows_at_once()
    {
        for (var i = 0; i < 9; i++)
        {
            var writer = ManagerGroup.Names[i % 3];
            var reader = ManagerGroup.Names[(i + 1) % 3];
            await managers.Docker(writer, $"{Create} --name s{i} --replicas 0 box:1 sleep 1d");
            Assert.Equal($"s{i}", (await managers.Docker(reader, $"service inspect s{i} --format '{{{{.Spec.Name}}}}'")).Lines.Single());
            await managers.Docker(reader, $"service rm s{i}");
            Assert.NotEqual(0, (await managers.TryDocker(writer, $"service inspect s{i}")).ExitCode);
        }
    }

    [Fact]
    [Trait("Category", SpeedLimit.Category)]
    public async Task The_leader_is_killed_and_no_container_is_touched()
    {
        var leader = await managers.LeaderAsync("h1");
        var others = ManagerGroup.Names.Where(name => name != leader).ToArray();
        await managers.Docker(leader, $"{Create} --name web --replicas 6 box:1 sleep 1d");
        await managers.WaitForReplicasAsync(leader, "web", "6/6");
        var before = await managers.ContainersAsync("web");
        await managers.KillAsync(leader);
        var seconds = await managers.UntilDone(others[0], "service update -d -q --label-add after=kill web");
        SpeedLimit.Record("leader killed to the next write done", seconds, limit: 4);
        await managers.Docker(others[1], "service scale -d web=8");
        await managers.WaitForReplicasAsync(others[0], "web", "8/8");
        await Eventually.SeeAsync("the dead one to be shown", 20, () => managers.StatusesAsync(others[1]), seen => seen[leader] == "Unreachable");
        Assert.Equal("Ready", (await managers.Docker(others[0], $"node inspect {leader} --format '{{{{.Status.State}}}}'")).Lines.Single(), ignoreCase: true);
        await managers.StartAsync(leader);
        await managers.WholeAsync();
        var after = await managers.ContainersAsync("web");
        Assert.Empty(before.Except(after));
        Assert.Equal(8, after.Length);
    }

    [Fact]
    [Trait("Category", SpeedLimit.Category)]
    public async Task A_planned_stop_of_the_leader_fails_no_write()
    {
        await managers.Docker("h1", $"{Create} --name web --replicas 0 box:1 sleep 1d");
        var stops = new List<double>();
        for (var stop = 0; stop < 3; stop++)
        {
            var leader = await managers.LeaderAsync("h1");
            var other = ManagerGroup.Names.First(name => name != leader);
            var stopping = managers.StopAsync(leader);
            var longest = 0.0;
            // Not one of them may fail: they wait.
            for (var i = 0; !stopping.IsCompleted || i < 5; i++)
                longest = Math.Max(longest, (await managers.Docker(other, $"service update -d -q --label-add n={stop}.{i} web")).Elapsed.TotalSeconds);
            await stopping;
            stops.Add(longest);
            await managers.StartAsync(leader);
            await managers.WholeAsync();
        }
        Console.WriteLine($"    measured: longest write while the leader stopped, three times: {string.Join(", ", stops.Select(longest => $"{longest:0.00} s"))}");
        SpeedLimit.Record("longest write while the leader stopped, median of three", stops.Order().ElementAt(1), limit: 1);
    }

    [Fact]
    public async Task Managers_are_demoted_stopped_started_and_promoted_one_after_the_other_as_in_an_upgrade()
    {
        await managers.Docker("h1", $"{Create} --name web --replicas 6 box:1 sleep 1d");
        await managers.WaitForReplicasAsync("h1", "web", "6/6");
        var before = await managers.ContainersAsync("web");
        foreach (var host in ManagerGroup.Names)
        {
            var other = ManagerGroup.Names.First(name => name != host);
            await managers.Docker(host, $"node demote {host}");
            await Eventually.SeeAsync($"{host} to be a worker", 20, () => managers.TryDocker(host, "info --format '{{.Swarm.ControlAvailable}}'"), info => info.Out.Trim() == "false");
            var refused = await managers.TryDocker(host, "node ls");
            Assert.Contains("This node is not a swarm manager. Worker nodes can't be used to view or modify cluster state", refused.Err, StringComparison.Ordinal);
            await managers.StopAsync(host);
            await managers.Docker(other, $"service update -d -q --label-add upgraded={host} web");
            await managers.StartAsync(host);
            await managers.Docker(other, $"node promote {host}");
            await managers.WholeAsync();
        }
        Assert.Equal(before, await managers.ContainersAsync("web"));
    }

    [Fact]
    public async Task A_demotion_that_a_crash_cuts_short_is_made_good()
    {
        await managers.Docker("h2", "node demote h3");
        await managers.KillAsync("h3");
        await managers.StartAsync("h3");
        await managers.Docker("h2", "node promote h3");
        await managers.WholeAsync();
    }

    [Fact]
    public async Task A_standby_is_promoted_after_all_managers_that_it_knew_were_demoted()
    {
        Task ManagersAre(string by, params string[] names) => Eventually.SeeAsync(
            $"the managers to be {string.Join(", ", names)}", 30, () => managers.StatusesAsync(by),
            nodes => nodes.Where(node => node.Value.Length > 0).Select(node => node.Key).Order().SequenceEqual(names)
                && !nodes.ContainsValue("Unreachable"));

        await managers.Docker("h1", "node demote h2");
        await ManagersAre("h1", "h1", "h3");
        await managers.Docker("h1", "node demote h3");
        await Eventually.SeeAsync("h3 to be a worker", 20,
            () => managers.TryDocker("h3", "info --format '{{.Swarm.ControlAvailable}}'"), info => info.Out.Trim() == "false");
        await managers.StopAsync("h3");

        await managers.Docker("h1", "node promote h2");
        await ManagersAre("h1", "h1", "h2");
        await Eventually.SeeAsync("h1 to be demoted", 30, () => managers.TryDocker("h1", "node demote h1"), done => done.ExitCode == 0);
        await ManagersAre("h2", "h2");

        await managers.StartAsync("h3");
        await managers.Docker("h2", "node promote h3");
        await ManagersAre("h2", "h2", "h3");
        await managers.Docker("h2", "node promote h1");
        await managers.WholeAsync();
    }

    [Fact]
    public async Task A_manager_leaves_and_joins_again()
    {
        var warned = await managers.TryDocker("h3", "swarm leave");
        Assert.Contains("You are attempting to leave the swarm on a node that is participating as a manager.", warned.Err, StringComparison.Ordinal);
        await managers.Docker("h3", "swarm leave --force");
        await Eventually.SeeAsync("h3 to be down", 40, async () => (await managers.Docker("h1", "node ls --format '{{.Hostname}} {{.Status}} {{.ManagerStatus}}'")).Lines, lines => lines.Contains("h3 Down"));
        await managers.Docker("h2", "node rm h3");
        await managers.JoinAsync("h3", "manager");
        await managers.WholeAsync();
    }

    /// <summary>With one such message it deposed the leader, ended the others' skepd, or wrote into the cluster.</summary>
    [Fact]
    public async Task A_copy_of_a_managers_key_speaks_for_it_alone_and_for_nobody_once_it_was_removed()
    {
        using var stolen = new ManagerIdentity(managers.Hosts, "h3");
        var leader = await managers.LeaderAsync("h1");
        var victims = new[] { "h1", "h2" };
        foreach (var victim in victims)
        {
            using var other = new ManagerIdentity(managers.Hosts, victims.Single(name => name != victim));
            Assert.Contains("its certificate is that of raft member", await stolen.SayAsync(victim, from: other.RaftId, term: 1), StringComparison.Ordinal);
        }
        await managers.Docker("h3", "swarm leave --force");
        await Eventually.SeeAsync("h3 to be removed", 40, () => managers.TryDocker("h1", "node rm --force h3"), removed => removed.ExitCode == 0);
        foreach (var victim in victims)
            Assert.Contains("was removed from swarm", await stolen.SayAsync(victim, from: stolen.RaftId, term: 1_000_000), StringComparison.Ordinal);
        if (leader != "h3")
            Assert.Equal(leader, await managers.LeaderAsync("h2"));
        await managers.JoinAsync("h3", "manager");
        await managers.WholeAsync();
    }

    [Fact]
    public async Task A_manager_that_is_not_trusted_any_more_goes_with_all_that_it_knew()
    {
        var token = (await managers.Docker("h1", "swarm join-token -q manager")).Out.Trim();
        var root = (await managers.Docker("h1", "swarm ca")).Out;
        var expelled = await SkepTool.Run("-H", SkepdPeer.SocketOn(managers.Hosts, "h1"), "expel", "h3", "--json");
        Assert.Contains("\"root_ca_rotated\":true", expelled.Out, StringComparison.Ordinal);
        Assert.DoesNotContain("h3", (await managers.Docker("h2", "node ls --format '{{.Hostname}}'")).Lines);
        Assert.NotEqual(root, (await managers.Docker("h2", "swarm ca")).Out);
        await managers.Docker("h3", "swarm leave --force");
        Assert.NotEqual(0, (await managers.TryDocker("h3", $"swarm join --token {token} {managers.Hosts.Address("h1")}:2377")).ExitCode);
        await managers.JoinAsync("h3", "manager");
        await managers.WholeAsync();
    }

    [Fact]
    [Trait("Category", SpeedLimit.Category)]
    public async Task The_quorum_is_not_given_away()
    {
        var leader = await managers.LeaderAsync("h1");
        var others = ManagerGroup.Names.Where(name => name != leader).ToArray();
        await managers.KillAsync(others[0]);
        await Eventually.SeeAsync("the dead one to be shown", 20, () => managers.StatusesAsync(leader), seen => seen[others[0]] == "Unreachable");
        var refused = await managers.TryDocker(leader, $"node demote {others[1]}");
        Assert.Contains("can't remove member from the raft: this would result in a loss of quorum", refused.Err, StringComparison.Ordinal);
        await managers.KillAsync(others[1]);
        var alone = await managers.TryDocker(leader, "service ls");
        Assert.Contains("The swarm does not have a leader. It's possible that too few managers are online.", alone.Err, StringComparison.Ordinal);
        SpeedLimit.Record("a read without quorum is refused", alone.Elapsed.TotalSeconds, limit: 30);
        await managers.StartAsync(others[0]);
        await managers.UntilDone(leader, "service ls");
        await managers.StartAsync(others[1]);
    }

    [Fact]
    public async Task A_stock_engine_with_the_managers_token_is_refused_and_left_as_it_was()
    {
        var token = (await managers.Docker("h1", "swarm join-token -q manager")).Out.Trim();
        var refused = await managers.TryEngine("h4", $"swarm join --token {token} {managers.Hosts.Address("h1")}:2377");
        Assert.NotEqual(0, refused.ExitCode);
        Assert.Contains("managers of this cluster are hosts that run skepd", refused.Err, StringComparison.Ordinal);
        await managers.TryEngine("h4", "swarm leave --force");
        Assert.Equal("inactive", (await managers.TryEngine("h4", "info --format '{{.Swarm.LocalNodeState}}'")).Out.Trim());
        Assert.DoesNotContain("h4", (await managers.Docker("h1", "node ls --format '{{.Hostname}}'")).Lines);
    }

    /// <summary>Its engine need not leave for that, and its containers run on.</summary>
    [Fact]
    public async Task A_skepd_that_comes_later_stands_by_beside_its_worker_and_can_be_promoted()
    {
        var (token, address) = ((await managers.Docker("h2", "swarm join-token -q worker")).Out.Trim(), managers.Hosts.Address("h2"));
        (await managers.TryEngine("h4", $"swarm join --token {token} {address}:2377")).OrFail();
        try
        {
            await managers.Docker("h1", $"{Create} --name late --constraint node.hostname==h4 box:1 sleep 1d");
            await managers.WaitForReplicasAsync("h1", "late", "1/1");
            var before = await EngineHttp.ContainersAsync(managers.Hosts.EngineSocket("h4"), "com.docker.swarm.service.name=late");
            await SkepdPeer.StartBeside(managers.Hosts, "h4");
            await managers.Docker("h4", $"swarm join --token {token} {address}:2377");
            await managers.Docker("h1", "node promote h4");
            await Eventually.SeeAsync("h4 to be a manager", 30, async () => (await managers.Docker("h1", "node ls --format '{{.Hostname}} {{.ManagerStatus}}'")).Lines, lines => lines.Contains("h4 Reachable"));
            Assert.Equal(before, await EngineHttp.ContainersAsync(managers.Hosts.EngineSocket("h4"), "com.docker.swarm.service.name=late"));
            await managers.Docker("h1", "node demote h4");
        }
        finally
        {
            await managers.TryDocker("h4", "swarm leave --force");
            await SkepdPeer.StopAndForget(managers.Hosts, "h4");
            await Eventually.SeeAsync("h4 to be gone", 60, () => managers.TryDocker("h1", "node rm --force h4"), removed => removed.ExitCode == 0);
            await managers.Docker("h1", "service rm late");
        }
    }

    [Fact]
    public async Task A_worker_without_a_skepd_cannot_be_promoted()
    {
        var token = (await managers.Docker("h2", "swarm join-token -q worker")).Out.Trim();
        (await managers.TryEngine("h4", $"swarm join --token {token} {managers.Hosts.Address("h2")}:2377")).OrFail();
        try
        {
            await Eventually.SeeAsync("h4 to be known", 20, async () => (await managers.Docker("h1", "node ls --format '{{.Hostname}} {{.Status}}'")).Lines, lines => lines.Contains("h4 Ready"));
            var refused = await managers.TryDocker("h3", "node promote h4");
            Assert.Contains("skepd does not run on its host", refused.Err, StringComparison.Ordinal);
        }
        finally
        {
            await managers.TryEngine("h4", "swarm leave --force");
            await Eventually.SeeAsync("h4 to be gone", 60, () => managers.TryDocker("h1", "node rm --force h4"), removed => removed.ExitCode == 0);
        }
    }
}
