using System.Net;
using System.Text.RegularExpressions;

namespace Skep.Hosts.Faults;

/// <summary>A rule of iptables or nftables, as far as it shows which packets it is about.</summary>
/// <param name="Table">For nftables, with its family.</param>
/// <param name="Text">Its matches and its action.</param>
public sealed partial record PacketRule(string Table, string Chain, string Text)
{
    /// <summary>Null for iptables.</summary>
    public long? Handle { get; init; }

    /// <summary>How many packets it has matched; null if it does not count them.</summary>
    public long? Packets { get; init; }

    /// <summary>Whether packets that it matches do not arrive.</summary>
    public bool Blocks => Blocking().IsMatch(Matches);

    /// <summary>Whether it spares some senders or packets, so that its text does not say whether it hits the cluster.</summary>
    public bool IsSelective => Selective().IsMatch(Matches);

    /// <summary>Whether it chooses packets by size, by chance, or only by being UDP.</summary>
    public bool IsLossy => Lossy().IsMatch(Matches);

    public bool HasPorts => PortList().IsMatch(Matches);

    public IReadOnlyList<string> Devices => [.. DeviceList().Matches(Matches).SelectMany(ItemsOf)];

    /// <summary>One list for its sources and one for its destinations, if it names them.</summary>
    public IReadOnlyList<IReadOnlyList<IPNetwork>> Ranges =>
        [.. AddressList().Matches(Matches).Select(list => ItemsOf(list).Select(HostPaths.RangeOf).OfType<IPNetwork>().ToList())];

    public string Description => Handle is null ? $"iptables -t {Table} -A {Chain} {Text}" : $"nftables {Table} {Chain}: {Text}";

    public string DeleteCommand => string.Join(' ',
        Word().Matches(Handle is null ? $"iptables -t {Table} -D {Chain} {Text}" : $"nft delete rule {Table} {Chain} handle {Handle}")
            .Select(word => ShellWord.Quote(Escape().Replace(word.Groups["word"].Value, "$1"))));

    private string Matches { get; } = Comment().Replace(Text, "");

    public bool HasPort(long port) => PortList().Matches(Matches).SelectMany(ItemsOf).Select(range => range.Split(':', '-'))
        .Any(ends => HostOutput.Number(ends[0]) <= port && port <= HostOutput.Number(ends[^1]));

    /// <summary>In the order in which each chain has them.</summary>
    internal static IEnumerable<PacketRule> Parse(HostOutput output) =>
        from line in output.List("iptables").Select(text => Iptables().Match(text))
            .Concat(output.List("nftables").Select(text => Nftables().Match(text)))
        where line.Success
        select new PacketRule(line.Groups["table"].Value, line.Groups["chain"].Value, line.Groups["text"].Value)
        {
            Handle = NumberOf(line.Groups["handle"]),
            Packets = NumberOf(line.Groups["packets"]),
        };

    private static long? NumberOf(Group group) => group.Success ? HostOutput.Number(group.Value) : null;

    private static string[] ItemsOf(Match list) =>
        list.Groups["items"].Value.Split(['{', '}', ',', ' ', '"'], StringSplitOptions.RemoveEmptyEntries);

    [GeneratedRegex(@"^(?<table>\S+) \[(?<packets>\d+):\d+\] -A (?<chain>\S+) (?<text>.*)")]
    private static partial Regex Iptables();

    [GeneratedRegex(@"^(?<table>\S+ \S+) (?<chain>\S+) (?<text>(.*counter packets (?<packets>\d+))?.*) # handle (?<handle>\d+)$")]
    private static partial Regex Nftables();

    [GeneratedRegex("""(-m comment --)?comment ("(\\.|[^"\\])*"|\S+) ?""")]
    private static partial Regex Comment();

    [GeneratedRegex(@"-j (DROP|REJECT|REDIRECT|DNAT)\b|(^| )(drop|reject|redirect|dnat( ip)? to)\b")]
    private static partial Regex Blocking();

    /// <summary>Docker adds rules with u32 or bpf for encrypted networks, and one between the containers of a bridge.</summary>
    [GeneratedRegex(@"! -[^p]|!=|@|-m (set|u32|bpf|iprange|owner)|state (INVALID|invalid)|(-p|protocol|l4proto) icmp"
        + @"|-i (?<bridge>\S+) -o \k<bridge> ")]
    private static partial Regex Selective();

    [GeneratedRegex(@"\b(length|statistic|numgen)\b|(-p|protocol|l4proto) udp")]
    private static partial Regex Lossy();

    [GeneratedRegex(@"\b[sd]ports? (?<items>\{[^}]*\}|\S+)")]
    private static partial Regex PortList();

    [GeneratedRegex(@"(^| )(-[sd]|[sd]addr) (?<items>\{[^}]*\}|\S+)")]
    private static partial Regex AddressList();

    [GeneratedRegex(@"(^| )(-[io]|[io]if(name)?) (?<items>\{[^}]*\}|\S+)")]
    private static partial Regex DeviceList();

    [GeneratedRegex("""
        "(?<word>(\\.|[^"\\])*)"|(?<word>\S+)
        """)]
    private static partial Regex Word();

    [GeneratedRegex(@"\\(.)")]
    private static partial Regex Escape();
}
