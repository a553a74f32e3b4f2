using System.Text.RegularExpressions;
using Skep.View.Health;

namespace Skep.Hosts.Faults;

/// <summary>The advice that ends a <see cref="Difference"/> of a host. What the host has reported is quoted. Pure.</summary>
internal static partial class Undo
{
    public static Remedy Of(HostReport host, Difference difference)
    {
        var words = Word().Matches(difference.Item.Text).Select(word => Escape().Replace(word.Groups["word"].Value, "$1")).ToArray();
        var value = difference.Missing?.Text.Split('=')[^1];
        string[] command = (difference.Item.Section, words) switch
        {
            ("docker" or "bridge", _) => ["systemctl", "restart", "docker"],
            _ when difference.Extra is null => [],
            ("iptables", [_, "-t", _, "-A", var own, ..]) when own.StartsWith("DOCKER", StringComparison.Ordinal)
                && own != "DOCKER-USER" => [],
            // A rule without a match, or a policy, is what closes a firewall.
            ("iptables", [("iptables" or "iptables-legacy") and var program, "-t", var table, "-A", var chain, not "-j", ..]) =>
                [program, "-t", table, "-D", chain, .. words[5..]],
            ("nftables", [var family, var table, var chain, not ("drop" or "reject"), .., "handle", var handle]) =>
                ["nft", "delete", "rule", family, table, chain.TrimEnd(':'), "handle", handle],
            ("policy", [("iptables" or "iptables-legacy") and var program, .., "OUTPUT", "DROP"]) =>
                [program, "-P", "OUTPUT", "ACCEPT"],
            ("route", not ["default"]) or ("rule", _) =>
                ["ip", difference.Item.Section, "del", .. words],
            ("neighbour", [var address, "dev", var device, ..]) => ["ip", "neighbour", "del", address, "dev", device],
            ("qdisc", [var kind, "dev", var device, ..]) =>
                ["tc", "qdisc", "del", "dev", device, kind is "ingress" or "clsact" ? kind : "root"],
            ("link", [var device, var state]) =>
                ["ip", "link", "set", device, .. state == "arp=off" ? ["arp", "on"] : (string[])["up"]],
            ("mtu", [var device, _]) when value is not null => ["ip", "link", "set", device, "mtu", value],
            ("sysctl", _) when difference.Missing is { } former => ["sysctl", "-w", former.Text],
            _ => [],
        };
        var run = host.Command(string.Join(' ', command.Select(ShellWord.Quote)));
        return (command, difference.Item.Section) switch
        {
            (["systemctl", ..], _) => $"{run} sets Docker's networks up again, and restarts the containers of {host.Name}",
            ([_, ..], _) => Remedy.Of($"if that is a mistake, {run} undoes it").Then($"Also remove it from whatever sets it"),
            (_, "resolver" or "file") => $"correct the name servers of {host.Name}, and then restart the services that need them",
            (_, "subnet" or "iptables") when difference.Item.Text.Contains(" br-", StringComparison.Ordinal) =>
                $"look for a local Docker network whose subnet is in use elsewhere: {host.Command("docker network ls")}",
            (_, "allow" or "policy" or "iptables" or "nftables") =>
                Remedy.Of($"let the firewall of {host.Name} admit the cluster's traffic")
                .Then($"{Run.AsAdmin("skep apply")} restores Skep's rules, if cluster.yaml has 'open-ports: true'"),
            _ => $"unless that is intended, restore it on {host.Name}",
        };
    }

    [GeneratedRegex("""
        "(?<word>(\\.|[^"\\])*)"|(?<word>\S+)
        """)]
    private static partial Regex Word();

    [GeneratedRegex(@"\\(.)")]
    private static partial Regex Escape();
}
