using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>Access with TLS, newer engines, and managers whose machines are switched off for their upgrade.</summary>
[Trait("Category", "slow")]
[Long(Part.Hosts)]
public sealed class HostChangesTests
{
    [Fact]
    public async Task Colleagues_come_and_go_and_machines_get_newer_engines()
    {
        Machines.SkipUnlessPossible();
        await using var machines = await Machines.Up(4, hasEngines: true);
        (await machines.Skep($"up --accept-new-hosts root@{machines.Address("m[1:4]")}")).OrFail();

        await AccessIsGivenAndTaken(machines);
        if (Machines.RunPackagedEngines)
            await EnginesAreUpgraded(machines);
        await ManagersAreSwitchedOffForTheirUpgrade(machines);
    }

    private static async Task AccessIsGivenAndTaken(Machines machines)
    {
        (await machines.Skep("access grant alice --pem alice")).OrFail();
        (await machines.Skep("access grant bob")).OrFail();
        (await machines.Operator(Cluster.DockerCli, "context import bob bob.dockercontext")).OrFail();
        Assert.Equal(4, (await machines.Docker("--context bob node ls -q")).Lines.Length);

        // With "all", each engine serves its API too.
        await File.WriteAllTextAsync(machines.File, (await File.ReadAllTextAsync(machines.File)).Replace("tls: managers", "tls: all", StringComparison.Ordinal));
        (await machines.Skep("apply")).OrFail();
        Assert.Equal("m4", (await machines.Docker($"{Alice("m4")} info --format {{{{.Name}}}}")).Out.Trim());
        Assert.Equal(4, (await machines.Docker($"{Alice("m2")} node ls -q")).Lines.Length);

        (await machines.Skep("access revoke alice")).OrFail();
        foreach (var machine in new[] { "m2", "m4" })
            Assert.NotEqual(0, (await machines.Operator(Cluster.DockerCli, $"{Alice(machine)} info")).ExitCode);
        Assert.Equal(4, (await machines.Docker("--context bob node ls -q")).Lines.Length);

        string Alice(string machine) => $"-H tcp://{machines.Address(machine)}:2376 --tlsverify --tlscacert alice/ca.pem --tlscert alice/cert.pem --tlskey alice/key.pem";
    }

    private static async Task EnginesAreUpgraded(Machines machines)
    {
        var source = $"{machines.Home}/engines";
        var made = await Command.Run($"{Hosts.Repository}/lab/newer-engine", ["source", source], TimeSpan.FromMinutes(5));
        if (made.ExitCode != 0)
        {
            Console.WriteLine($"    the upgrade of engines was left out: {made.Err.Trim()}");
            return;
        }
        foreach (var machine in new[] { "m1", "m2", "m3", "m4" })
        {
            var root = machines.Root(machine);
            (await Command.Run("cp", ["-r", source, $"{root}/opt/engines"], TimeSpan.FromSeconds(60))).OrFail();
            await File.WriteAllTextAsync($"{root}/etc/apt/sources.list.d/engines.list", "deb [trusted=yes] file:/opt/engines ./\n");
        }
        (await machines.Skep("upgrade engines --to 26.1")).OrFail();
        Assert.Equal(["26.1.5+dfsg1"], (await machines.Docker("node ls --format {{.EngineVersion}}")).Lines.Distinct());
        Assert.Equal(["Active"], (await machines.Docker("node ls --format {{.Availability}}")).Lines.Distinct());
    }

    private static async Task ManagersAreSwitchedOffForTheirUpgrade(Machines machines)
    {
        var packages = $"{machines.Home}/newer";
        (await Command.Run($"{Hosts.Repository}/packaging/newer", [packages, "9.9.9"], TimeSpan.FromSeconds(60))).OrFail();
        await File.WriteAllTextAsync($"{machines.Home}/resize", $"""
            set -e
            machine=m$(echo "$SKEP_HOST" | sed 's/.*\.//')
            export LAB={machines.Number}
            {Hosts.Repository}/lab/machines kill "$machine"
            {Hosts.Repository}/lab/machines start "$machine"
            echo "$machine" >>resized
            """);
        (await machines.Skep($"upgrade managers --packages {packages} --between 'sh ./resize'")).OrFail();
        Assert.Equal(["m1", "m2", "m3"], (await File.ReadAllLinesAsync($"{machines.Home}/resized")).Order(StringComparer.Ordinal));
        Assert.Equal(3, (await machines.Docker("node ls --format {{.ManagerStatus}}")).Lines.Count(status => status is "Leader" or "Reachable"));
        Assert.Contains("9.9.9", (await machines.Lab("exec", "m1", "skepd", "--version")).Out, StringComparison.Ordinal);
    }
}
