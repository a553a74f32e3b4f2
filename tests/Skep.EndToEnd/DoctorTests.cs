using System.Text.Json.Nodes;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>skep doctor on real machines: silent as long as they are well, and it names each trouble that is staged.</summary>
[Trait("Category", "slow")]
public sealed class DoctorTests
{
    [Fact]
    public async Task Each_staged_trouble_is_named_and_a_healthy_cluster_has_none()
    {
        Machines.SkipUnlessPossible();
        await using var machines = await Machines.Up(3, hasEngines: true);
        (await machines.Skep($"up --accept-new-hosts root@{machines.Address("m[1:3]")}")).OrFail();
        await machines.Lab("image", "m1", "m2", "m3");
        await machines.Docker("network create -d overlay --subnet 10.200.0.0/29 tight");
        await machines.Docker($"{Cluster.Create} --name web --detach=false --network tight box:1 sleep 1d");

        // The machines' disk, clock and neighbour table are those of this machine, which also does other things. So other commands stand before the real ones in PATH.
        foreach (var machine in (string[])["m1", "m2", "m3"])
            await On(machines, machine, "printf '#!/bin/sh\\n' >/usr/local/bin/dd; chmod +x /usr/local/bin/dd");
        Assert.Contains("No problems found", (await machines.Skep("doctor")).OrFail().Out, StringComparison.Ordinal);
        Assert.Contains("no cluster.yaml was found", (await machines.Skep($"-H ssh://root@{machines.Address("m1")} doctor")).OrFail().Out, StringComparison.Ordinal);

        // What the operator does to the cluster. A task may look for a node for half a minute before anyone is told, so that one comes first.
        await machines.Docker($"{Cluster.Create} --name homeless --constraint node.labels.disk==ssd box:1 sleep 1d");
        await machines.Docker("node demote m3");
        await machines.Docker("swarm update --max-snapshots 2");
        await machines.Docker("service scale --detach web=3");
        await machines.Docker($"{Cluster.Create} --name flaps --restart-delay 1s box:1 false");
        var file = await File.ReadAllTextAsync(machines.File);
        await File.WriteAllTextAsync(machines.File, file.Replace($"root@{machines.Address("m3")}\"\n", $"root@{machines.Address("m3")}\"\n    address: 192.168.7.7\n", StringComparison.Ordinal));
        // What happens to hosts.
        await On(machines, "m1", """
            printf '#!/bin/sh\nexec /bin/date -d "90 seconds" "$@"\n' >/usr/local/bin/date
            printf '#!/bin/sh\nsleep 1\n' >/usr/local/bin/dd
            echo '{"firewall-backend": "nftables"}' >/etc/docker/daemon.json
            cat >/usr/local/bin/cat <<'END'
            #!/bin/sh
            case "$*" in
                *gc_thresh*) grep -s ipv4 /etc/sysctl.d/90-skep.conf | sed 's/.*= //' | grep . || printf '8\n16\n32\n' ;;
                *) exec /bin/cat "$@" ;;
            esac
            END
            chmod +x /usr/local/bin/*
            """);
        await On(machines, "m2", "systemctl stop docker docker.socket");
        await On(machines, "m3", "ip link set eth0 mtu 1400; for port in 'tcp --dport 7946' 'udp --dport 4789'; do iptables -I INPUT -p $port -j DROP; done");
        (string Where, string Problem)[] staged =
        [
            ("managers", "There are two managers"),
            ("managers", "old Raft snapshots"),
            ("tight", "addresses are in use"),
            ("flaps", "fail repeatedly"),
            ("homeless", "is waiting for a node"),
            ("m3", "cluster.yaml specifies 192.168.7.7"),
            ("m1", "clock is 90 s ahead"),
            ("m1", "a synced write to"),
            ("m1", "nftables"),
            ("m1", "gc_thresh"),
            ("m2", "Docker Engine is not responding"),
            ("m3", "the MTU of eth0 is 1400"),
            ("m3", "7946/tcp is unreachable"),
            ("m3", "4789/udp is unreachable"),
        ];
        var findings = await Eventually.SeeAsync("the doctor to name all troubles", 60, async () => await Examine(machines, "doctor"), found => staged.All(trouble => IsNamed(found, trouble)));
        Assert.All(findings, finding => Assert.NotEmpty(finding["remedy"]!.GetValue<string>()));

        var left = await Examine(machines, "doctor --fix");
        Assert.DoesNotContain(staged.Where(trouble => trouble.Problem is "gc_thresh" or "Docker Engine is not responding"), trouble => IsNamed(left, trouble));
    }

    private static bool IsNamed(IEnumerable<JsonNode> findings, (string Where, string Problem) trouble) =>
        findings.Any(finding => finding["where"]!.GetValue<string>() == trouble.Where && finding["problem"]!.GetValue<string>().Contains(trouble.Problem, StringComparison.Ordinal));

    private static async Task<List<JsonNode>> Examine(Machines machines, string command)
    {
        var run = await machines.Skep($"{command} --json");
        var answer = JsonNode.Parse(run.Out)!;
        Assert.Equal(answer["healthy"]!.GetValue<bool>() ? 0 : 1, run.ExitCode);
        return [.. answer["findings"]!.AsArray().Select(finding => finding!)];
    }

    private static async Task On(Machines machines, string machine, string script) => (await machines.Lab("exec", machine, "sh", "-c", script)).OrFail();
}
