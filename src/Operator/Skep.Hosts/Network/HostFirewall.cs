using System.Text.RegularExpressions;

namespace Skep.Hosts.Network;

public enum FirewallKind
{
    Ufw,
    Firewalld,

    /// <summary>Rules that iptables-persistent or iptables-services loads at boot.</summary>
    Iptables,

    /// <summary>Rules that something else loads, so that Skep cannot make its own last.</summary>
    CustomIptables,

    /// <summary>A table that the admin has written.</summary>
    Nftables,
}

/// <summary>
/// A host's own firewall that rejects incoming connections by default. Its rules are in the form that its tool prints. Pure.
/// </summary>
/// <param name="Live">The rules in effect.</param>
/// <param name="Saved">The rules after a reload or a reboot.</param>
public sealed partial record HostFirewall(FirewallKind Kind, IReadOnlyList<string> Live, IReadOnlyList<string> Saved)
{
    internal const string UfwMark = " comment 'skep'";
    internal const string IptablesMark = " -m comment --comment skep -j ACCEPT";

    /// <summary>Rich rules have no comments. A positive priority also puts Skep's rules after the admin's.</summary>
    internal const string FirewalldMark = " rule priority=\"2377\" ";

    /// <summary>firewalld's default zone, or nftables' family, table and chain.</summary>
    public string Place { get; init; } = "";

    /// <summary>The zones of firewalld that the host's network interfaces, or source addresses, are bound to.</summary>
    public IReadOnlyList<string> Zones { get; init; } = [];

    public string Name => Kind == FirewallKind.CustomIptables ? "iptables" : $"{Kind}".ToLowerInvariant();

    public bool IsEditable => Kind is FirewallKind.Ufw or FirewallKind.Firewalld or FirewallKind.Iptables;

    /// <summary>The rules that Skep has added.</summary>
    public IEnumerable<string> OwnRules => Live.Union(Saved).Where(IsOwn);

    /// <summary>False if the firewall certainly blocks the cluster: no rule is about its ports, or accepts all from somewhere.</summary>
    public bool MayAdmitCluster => HasAdminRuleFor(HostFirewallPlan.GossipPort) || Live.Any(BroadRule().IsMatch);

    /// <summary>Whether the admin has decided on a port, for whichever sources.</summary>
    public bool HasAdminRuleFor(int port) => Live.Any(rule => !IsOwn(rule) && HasPort(rule, port));

    /// <summary>False if neither Skep's rules nor the admin's can admit a port.</summary>
    public bool MayAdmit(int port) =>
        Live.Any(rule => HasPort(rule.Replace(FirewalldMark, " ", StringComparison.Ordinal), port) || BroadRule().IsMatch(rule));

    /// <summary>The texts of a rule that are not both in effect and saved.</summary>
    public IEnumerable<string> Missing(PortRule rule) => TextsOf(rule)
        .Where(text => !Live.Contains(text) || !Saved.Contains(text))
        // ufw would replace a rule of the admin's that differs only in its action or its comment.
        .Where(text => Kind != FirewallKind.Ufw || !Live.Any(other => UfwMatch(other) == UfwMatch(text)));

    /// <summary>The commands with which an admin adds a rule to a firewall that Skep cannot edit.</summary>
    public IEnumerable<string> CommandsFor(PortRule rule) =>
        TextsOf(rule).Select(text => Kind == FirewallKind.Nftables ? $"nft 'insert rule {Place} {text}'" : $"iptables -I INPUT {text}");

    public IEnumerable<string> TextsOf(PortRule rule) => Kind switch
    {
        FirewallKind.Ufw => [UfwText(rule) + UfwMark],
        FirewallKind.Firewalld => FirewalldTexts(rule),
        FirewallKind.Nftables => [NftablesText(rule)],
        _ => rule.IsIPv6 ? [] : [IptablesText(rule) + (IsEditable ? IptablesMark : " -j ACCEPT")],
    };

    /// <returns>Null if the host has no such firewall.</returns>
    internal static HostFirewall? Parse(HostOutput output)
    {
        if (!Enum.TryParse<FirewallKind>(output["host-firewall"], ignoreCase: true, out var kind))
            return null;
        return new(kind, output.Items("live-rules", ';'), output.Items(kind == FirewallKind.Ufw ? "live-rules" : "saved-rules", ';'))
        {
            Place = output["rules-place"] ?? "",
            Zones = output.Items("zones", ';'),
        };
    }

    private static bool HasPort(string rule, int port) => PortRange().Matches(rule)
        .Select(range => range.Groups["port"].Captures.Select(end => int.Parse(end.Value, CultureInfo.InvariantCulture)))
        .Any(ends => ends.First() <= port && port <= ends.Last());

    private static bool IsOwn(string rule) => Array.Exists([UfwMark, IptablesMark, FirewalldMark], rule.Contains);

    private static string UfwMatch(string rule) => UfwDecoration().Replace(rule, "");

    private static string UfwText(PortRule rule) => rule.Source is null
        ? $"allow {rule.PortList}/{rule.Protocol}"
        : $"allow {(rule.IsInMesh ? $"in on {Mesh.Device} " : "")}from {rule.SourceText}"
            + $"{(rule.Ports.Count > 0 ? $" to any port {rule.PortList}" : "")} proto {rule.Protocol}";

    private static string IptablesText(PortRule rule) =>
        (rule.Source is { } source ? $"-s {source} " : "")
        + (rule.IsInMesh ? $"-i {Mesh.Device} " : "")
        + $"-p {rule.Protocol}"
        + (rule.Ports.Count > 0 ? $" -m multiport --dports {rule.PortList}" : "");

    private static string NftablesText(PortRule rule) =>
        (rule.IsInMesh ? $"iifname {Mesh.Device} " : "")
        + (rule.Source is null ? "" : $"{(rule.IsIPv6 ? "ip6" : "ip")} saddr {rule.SourceText} ")
        + (rule.Ports.Count > 0 ? $"{rule.Protocol} dport {{ {rule.PortList} }}" : $"meta l4proto {rule.Protocol}")
        + " accept";

    /// <summary>Each begins with its zone. A zone of Skep's own would need a reload, which deletes rules of Docker's.</summary>
    private IEnumerable<string> FirewalldTexts(PortRule rule)
    {
        var source = rule.Source is null ? "" : $"family=\"{(rule.IsIPv6 ? "ipv6" : "ipv4")}\" source address=\"{rule.SourceText}\" ";
        var matches = rule.Ports.Select(port => $"port port=\"{port}\" protocol=\"{rule.Protocol}\"")
            .DefaultIfEmpty($"protocol value=\"{rule.Protocol}\"");
        // Interfaces without a zone, such as the mesh's, are in the default zone.
        var zones = rule.IsInMesh ? [Place] : Zones.Union([Place]);
        return zones.SelectMany(zone => matches.Select(match => $"{zone}{FirewalldMark}{source}{match} accept"));
    }

    /// <summary>A port or a range, but no part of an address.</summary>
    [GeneratedRegex(@"(?<![\w.:/-])(?<port>[0-9]{1,5})([-:](?<port>[0-9]{1,5}))?(?![\w.:-])")]
    private static partial Regex PortRange();

    /// <summary>A rule for a source or an interface that names no port, or one for a named service that may be the cluster.</summary>
    [GeneratedRegex("""
        ^(?!.*(port|\blo\b|icmp|deny|reject|drop)) .* ((^|\s)(from|on|-s|-i|--match-set|saddr|iif|iifname|source|sources:)\s)
        | target:\sACCEPT | swarm
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.IgnoreCase)]
    private static partial Regex BroadRule();

    [GeneratedRegex(@"^\w+| log(-all)?\b| comment '.*")]
    private static partial Regex UfwDecoration();
}
