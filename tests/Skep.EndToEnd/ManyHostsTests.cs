using System.Diagnostics;
using System.Text.Json.Nodes;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>skep up and skep apply on many simulated hosts, which vanish and come back.</summary>
[Trait("Category", "slow")]
[Long(Part.Scale)]
public sealed class ManyHostsTests
{
    private const int Hosts = 60;

    [Fact]
    public async Task Sixty_hosts_become_the_wanted_cluster_however_often_skep_is_killed_and_hosts_vanish()
    {
        var seed = int.TryParse(Environment.GetEnvironmentVariable("SKEP_FAULT_SEED"), out var given) ? given : Random.Shared.Next();
        var cuts = int.TryParse(Environment.GetEnvironmentVariable("SKEP_CUTS"), out var count) ? count : 4;
        Console.WriteLine($"    SKEP_FAULT_SEED={seed} SKEP_CUTS={cuts}");
        await using var cloud = await SimulatedCloud.UpAsync(Hosts);
        await JoinsAllButTheOneThatIsOff(cloud);

        var random = new Random(seed);
        var wanted = Wanted.First;
        var whole = TimeSpan.FromSeconds(3);
        for (var cut = 1; cut <= cuts; cut++)
        {
            var before = wanted;
            wanted = before.Next(random, $"s{cut}");
            await File.WriteAllTextAsync(cloud.File, wanted.Text(cloud, await File.ReadAllTextAsync(cloud.File)));
            var vanishing = Enumerable.Range(1, Hosts).Where(host => before.IsSteady(host, wanted)).OrderBy(_ => random.Next()).Take(3).ToList();
            await Task.WhenAll(CutOff(cloud, whole * random.NextDouble()), cloud.Power(on: false, vanishing));
            await cloud.Power(on: true, vanishing);

            var clock = Stopwatch.StartNew();
            (await cloud.Skep("apply --yes")).OrFail();
            whole = clock.Elapsed;
            await Eventually.SeeAsync($"the wanted cluster after cut {cut}", 60, async () => Seen(await cloud.Nodes(wanted.Managers[0])), seen => seen.SequenceEqual(wanted.Nodes));
        }
        Assert.Contains("Nothing would change", (await cloud.Skep("apply --dry-run")).OrFail().Out, StringComparison.Ordinal);
    }

    private static async Task JoinsAllButTheOneThatIsOff(SimulatedCloud cloud)
    {
        const int Off = 7;
        await cloud.Power(on: false, Off);
        var up = await cloud.Skep($"up --json {cloud.Host($"[1:{Hosts}]")}");
        var made = JsonNode.Parse(up.Out)!;
        Assert.Equal((1, 3, Hosts - 4), (up.ExitCode, made["managers"]!.GetValue<int>(), made["workers"]!.GetValue<int>()));
        Assert.Equal(cloud.Host(Off), Assert.Single(made["failures"]!.AsObject()).Key);
        await cloud.Power(on: true, Off);
        (await cloud.Skep($"up {cloud.Host(Off)}")).OrFail();
        await Eventually.SeeAsync("all hosts to be nodes", 30, async () => Seen(await cloud.Nodes(manager: 1)), seen => seen.SequenceEqual(Wanted.First.Nodes));
    }

    private static async Task CutOff(SimulatedCloud cloud, TimeSpan after)
    {
        try
        {
            await cloud.Skep("apply --yes", after.TotalSeconds);
        }
        catch (TimeoutException)
        {
            // It was killed.
        }
    }

    /// <summary>The nodes that are ready, in words.</summary>
    private static IEnumerable<string> Seen(JsonArray nodes) => nodes
        .Select(node => $"{node!["Description"]?["Hostname"]} {node["Spec"]!["Role"]} {node["Spec"]!["Labels"]?["site"]} {node["Status"]!["State"]}").Order(StringComparer.Ordinal);

    /// <summary>What cluster.yaml says.</summary>
    private sealed record Wanted(int[] Managers, int[] Absent, string[] Sites)
    {
        public static readonly Wanted First = new([1, 2, 3], [], new string[Hosts + 1]);

        private IEnumerable<int> Present => Enumerable.Range(1, Hosts).Except(Absent);

        public IEnumerable<string> Nodes => Present.Select(host => $"host-{host} {(Managers.Contains(host) ? "manager" : "worker")} {Sites[host]} ready").Order(StringComparer.Ordinal);

        /// <summary>Another host becomes a manager in place of one, two hosts go, those that were away come back, and some move to another site.</summary>
        public Wanted Next(Random random, string site)
        {
            var workers = Present.Except(Managers).OrderBy(_ => random.Next()).ToList();
            var sites = Sites.ToArray();
            foreach (var host in workers.Take(10))
                sites[host] = site;
            var managers = Managers.ToArray();
            managers[random.Next(managers.Length)] = workers[0];
            return new Wanted(managers, [.. workers.Skip(1).Take(2)], sites);
        }

        /// <summary>Whether the host stays what it is.</summary>
        public bool IsSteady(int host, Wanted next) =>
            Present.Contains(host) && next.Present.Contains(host) && Managers.Contains(host) == next.Managers.Contains(host);

        /// <param name="former">The file as it is. Its first lines stay.</param>
        public string Text(SimulatedCloud cloud, string former) => former[..former.IndexOf("hosts:", StringComparison.Ordinal)] + "hosts:\n" + string.Concat(Present.Select(host =>
            $"  - ssh: \"{cloud.Host(host)}\"\n{(Managers.Contains(host) ? "    role: manager\n" : "")}{(Sites[host] is { } site ? $"    site: {site}\n" : "")}"));
    }
}
