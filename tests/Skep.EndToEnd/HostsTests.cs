using System.Diagnostics;
using System.Text.Json.Nodes;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>skep up and skep apply, on machines that have only what a cloud provider gives them.</summary>
[Trait("Category", "slow")]
public sealed class HostsTests
{
    [Fact]
    [Trait("Category", SpeedLimit.Category)]
    public async Task Five_hosts_become_a_cluster_by_one_command_and_are_upgraded_and_changed_by_others()
    {
        Machines.SkipUnlessPossible();
        await using var machines = await Machines.Up(5, hasEngines: true);
        var unknown = await machines.Skep($"up root@{machines.Address("m1")}");
        Assert.Contains("--accept-new-hosts", unknown.Err + unknown.Out, StringComparison.Ordinal);

        var up = await machines.Skep($"up --accept-new-hosts --json root@{machines.Address("m[1:5]")}");
        var made = JsonNode.Parse(up.OrFail().Out)!;
        Assert.Equal((3, 2), (made["managers"]!.GetValue<int>(), made["workers"]!.GetValue<int>()));
        Console.WriteLine($"    measured: five hosts with an engine to a cluster: {made["seconds"]} s");
        Assert.Equal(["m1 Ready", "m2 Ready", "m3 Ready", "m4 Ready", "m5 Ready"], (await machines.Docker("node ls --format '{{.Hostname}} {{.Status}}'")).Lines.Order(StringComparer.Ordinal));
        await machines.Lab("image", "m1", "m2", "m3", "m4", "m5");
        await ContainerCommands.ReachWhateverNodeItIs(machines);
        await machines.Docker($"{Cluster.Create} --name web --replicas 5 --detach=false box:1 sleep 1d");

        // Nothing is changed, so nothing is done.
        Assert.Contains("Nothing would change", (await machines.Skep("apply --dry-run")).OrFail().Out, StringComparison.Ordinal);

        await UpgradeLive(machines);

        // m4 takes the place of the manager m2, m3 gets a label, and m5 goes.
        var text = await File.ReadAllTextAsync(machines.File);
        string Host(string machine) => $"  - ssh: \"root@{machines.Address(machine)}\"\n";
        await File.WriteAllTextAsync(machines.File, text
            .Replace(Host("m2") + "    role: manager\n", Host("m2"), StringComparison.Ordinal)
            .Replace(Host("m3"), Host("m3") + "    site: ams\n", StringComparison.Ordinal)
            .Replace(Host("m4"), Host("m4") + "    role: manager\n", StringComparison.Ordinal)
            .Replace(Host("m5"), "", StringComparison.Ordinal));
        (await machines.Skep($"apply --yes --packages {machines.Home}/newer")).OrFail();
        var nodes = (await machines.Docker("node ls --format '{{.Hostname}} {{.ManagerStatus}}'")).Lines.Select(line => line.Replace("Leader", "Reachable", StringComparison.Ordinal)).Order(StringComparer.Ordinal);
        Assert.Equal(["m1 Reachable", "m2", "m3 Reachable", "m4 Reachable"], nodes);
        Assert.Equal("ams", (await machines.Docker("node inspect m3 --format '{{.Spec.Labels.site}}'")).Out.Trim());
        await Eventually.SeeAsync("web to run on the hosts that are left", 60, async () => (await machines.Docker("service ls --filter name=web --format '{{.Replicas}}'")).Out.Trim(), replicas => replicas == "5/5");
    }

    /// <summary>Services answer and writes go on while managers are replaced.</summary>
    private static async Task UpgradeLive(Machines machines)
    {
        await machines.Docker($"{Cluster.Create} --name page --constraint node.hostname==m1 --publish mode=host,published=8080,target=80 --detach=false box:1 httpd -f -p 80 -h /");
        var packages = $"{machines.Home}/newer";
        (await Command.Run($"{Hosts.Repository}/packaging/newer", [packages, "9.9.9"], TimeSpan.FromSeconds(60))).OrFail();

        using var upgraded = new CancellationTokenSource();
        await using var reader = new PageReader($"http://{machines.Address("m1")}:8080/bin/");
        var writing = WriteAsync(machines, upgraded.Token);
        var upgrade = await machines.Skep($"upgrade managers --packages {packages}");
        await upgraded.CancelAsync();
        await reader.DisposeAsync();
        var (writes, longest) = await writing;
        upgrade.OrFail();
        Console.WriteLine($"    measured: three managers upgraded live: {reader.Reads} reads, {reader.Failed} failed; {writes} writes, the longest {longest:0.00} s");
        Assert.Equal(0, reader.Failed);
        // On a quiet machine it is under 1 s (docs/reference/performance.md); the limit is for machines that do other things too.
        SpeedLimit.Record("longest write during the upgrade", longest, limit: 4);
        foreach (var machine in new[] { "m1", "m2", "m3" })
            Assert.Contains("9.9.9", (await machines.Lab("exec", machine, "skepd", "--version")).Out, StringComparison.Ordinal);
        Assert.Contains("skep: \"9.9.9\"", await File.ReadAllTextAsync(machines.File), StringComparison.Ordinal);
    }

    /// <summary>Changes the service again and again, as a client that asks the next manager where one does not answer.</summary>
    private static async Task<(int Writes, double Longest)> WriteAsync(Machines machines, CancellationToken end)
    {
        var (writes, longest) = (0, 0.0);
        var managers = new[] { "m1", "m2", "m3" }.Select(machines.SkepSocket).ToArray();
        while (!end.IsCancellationRequested)
        {
            var clock = Stopwatch.StartNew();
            for (var tries = 0; ; tries++)
            {
                var written = await Command.Run(Cluster.DockerCli, ["-H", managers[tries % managers.Length], "service", "update", "-d", "-q", "--label-add", $"n={writes}", "page"], TimeSpan.FromSeconds(30));
                if (written.ExitCode == 0)
                    break;
            }
            longest = Math.Max(longest, clock.Elapsed.TotalSeconds);
            writes++;
        }
        return (writes, longest);
    }
}

/// <summary>skep up on machines without an engine. A class of its own, so that it runs beside the others.</summary>
[Trait("Category", "slow")]
public sealed class BareHostsTests
{
    [Fact]
    public async Task Bare_hosts_of_a_user_with_sudo_become_a_cluster_however_often_the_command_is_cut_off()
    {
        Machines.SkipUnlessPossible();
        await using var machines = await Machines.Up(2, hasEngines: false);
        var seed = int.TryParse(Environment.GetEnvironmentVariable("SKEP_FAULT_SEED"), out var given) ? given : Random.Shared.Next();
        var cuts = int.TryParse(Environment.GetEnvironmentVariable("SKEP_CUTS"), out var count) ? count : 4;
        Console.WriteLine($"    SKEP_FAULT_SEED={seed} SKEP_CUTS={cuts}");
        var random = new Random(seed);
        var up = $"up --accept-new-hosts --managers 1 admin@{machines.Address("m[1:2]")}";
        for (var cut = 0; cut < cuts; cut++)
        {
            try
            {
                await machines.Skep(up, seconds: 1 + (random.NextDouble() * 12));
            }
            catch (TimeoutException)
            {
                // It was killed with all that it had started here.
            }
        }
        await Eventually.SeeAsync("the next run to end well", 200, () => machines.Skep(up), run => run.ExitCode == 0);
        Assert.Equal(["m1 Leader", "m2"], (await machines.Docker("node ls --format '{{.Hostname}} {{.ManagerStatus}}'")).Lines.Order(StringComparer.Ordinal));
    }
}
