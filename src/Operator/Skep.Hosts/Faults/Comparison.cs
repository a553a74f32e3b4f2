using System.Net;
using System.Text.RegularExpressions;

namespace Skep.Hosts.Faults;

/// <summary>An item that a place has and should not, one that it lacks, or both for a value that is another.</summary>
/// <param name="HasChanged">Whether its last healthy state shows that. Otherwise its peers do.</param>
public sealed partial record Difference(Item? Extra, Item? Missing, bool HasChanged)
{
    public Item Item => Extra ?? Missing!;

    /// <summary>Whether it may be the cause. Otherwise it is only a clue.</summary>
    public bool IsSuspect { get; init; }

    /// <summary>Whether it was seen to do harm.</summary>
    public bool IsMeasured => Item.Rise > 0 || Item.Section == "resolver";

    public List<IPNetwork> Ranges =>
    [
        .. Address().Matches(Item.Text).Select(match => match.Groups[1].Success ? match.Value : $"{match.Value}/32")
            .Select(text => IPNetwork.TryParse(text, out var range) ? range : (IPNetwork?)null).OfType<IPNetwork>(),
    ];

    /// <param name="others">What its peers are called.</param>
    public string Describe(string others)
    {
        var text = Item.Section is "route" or "subnet" or "rule" or "neighbour" or "ipsec" or "qdisc" or "nftables"
            ? $"{Item.Section} {Item.Text}" : Item.Text;
        var label = (Extra, HasChanged) switch
        {
            (null, true) => "gone since it was healthy",
            (null, false) => $"missing, unlike {others}",
            (_, true) => "new since it was healthy",
            _ => $"unlike {others}",
        };
        return View.LogExcerpt.Shown(
            $"{label}: {text}{(Extra is null || Missing is null ? "" : $", instead of {Missing.Text.Split('=')[^1]}")}")
            + (Item.Rise > 0 ? $" (packets during the probes: {Item.Rise})" : "");
    }

    [GeneratedRegex(@"\b\d+\.\d+\.\d+\.\d+(/\d+)?")]
    private static partial Regex Address();
}

/// <summary>Finds how a place differs from its peers and from its last healthy state. It knows no fault. Pure.</summary>
internal static class Comparison
{
    /// <summary>Of two hosts, either may be the odd one.</summary>
    private const int MinPeers = 2;

    /// <param name="healthy">Null if that state is not known.</param>
    /// <param name="addresses">Those that the cluster uses. An item that names only others is about other traffic.</param>
    /// <returns>The strongest evidence first.</returns>
    public static List<Difference> Of(
        IReadOnlyList<Item> own, IReadOnlyList<IReadOnlyList<Item>> peers, IReadOnlyList<Item>? healthy,
        IReadOnlyList<IPAddress> addresses)
    {
        var found = own.Count == 0 ? []
            : healthy is not null ? Between(own, [healthy]).Select(one => one with { HasChanged = true, IsSuspect = true })
            : Between(own, peers).Select(one => one with { IsSuspect = one.IsMeasured || Agree(peers, one.Item) });
        bool NamesCluster(Difference one) => one.Ranges.Exists(range => addresses.Any(range.Contains));
        return
        [
            .. from one in found
               // A rule that has matched no packet does no harm, and more permissions do none either.
               where one.Extra is null ? one.Item.Section is "route" or "subnet" or "docker" or "allow" or "mtu" or "file"
                   : one.Extra is { Section: not ("docker" or "allow" or "listener"), Count: null } or { Rise: > 0 }
                       or { Section: "qdisc" }
               where one.Extra is not { Section: "mtu" } || one.Missing is not null
               where one.Extra is not { Section: "resolver", Text: "the resolver answers" }
               let isRelevant = one.Ranges.Count == 0 || NamesCluster(one) || one.Item.Section == "file"
               orderby isRelevant descending, one.IsMeasured descending, NamesCluster(one) descending,
                   one.Item.Section is "sysctl" or "file" or "limit"
               select one with { IsSuspect = one.IsSuspect && isRelevant },
        ];
    }

    /// <summary>The counters of drops and errors that rise here, and on no peer.</summary>
    public static IEnumerable<Item> Rising(IReadOnlyList<Item> own, IReadOnlyList<IReadOnlyList<Item>> peers) => own
        .Where(item => item is { Rise: > 0, Section: "counter" or "policy" or "iptables" or "nftables" })
        .ExceptBy(peers.SelectMany(items => items).Where(item => item.Rise > 0).Select(item => item.Key), item => item.Key)
        .OrderByDescending(item => item.Rise);

    public static bool IsSetting(Item item) => item.Section is not ("counter" or "log" or "waiting" or "peer" or "name" or "gateway");

    private static List<Difference> Between(IReadOnlyList<Item> own, IReadOnlyList<IReadOnlyList<Item>> others)
    {
        if (others.Count == 0)
            return [];
        var extra = own.Where(IsSetting).ExceptBy(others.SelectMany(items => items).Select(item => item.Key), item => item.Key);
        var missing = others.Aggregate((common, items) => [.. common.IntersectBy(items.Select(item => item.Key), item => item.Key)])
            .Where(IsSetting).ExceptBy(own.Select(item => item.Key), item => item.Key).ToList();
        var found = extra.Select(item =>
            new Difference(item, missing.Find(other => NameOf(other) == NameOf(item)), HasChanged: false)).ToList();
        // Hosts have different devices, and so different sysctls.
        found.RemoveAll(one =>
            one is { Missing: null, Item.Section: "sysctl" } && others.Any(items => items.Any(item => item.Section == "sysctl")));
        return [.. found, .. missing.Except(found.Select(one => one.Missing))
            .Select(item => new Difference(null, item, HasChanged: false))];
    }

    /// <summary>Whether the peers are alike in such items. Where each has its own, a difference says nothing.</summary>
    private static bool Agree(IReadOnlyList<IReadOnlyList<Item>> peers, Item item)
    {
        var sets = peers.Select(items =>
            items.Where(other => other.Section == item.Section && (!HasValue(item) || NameOf(other) == NameOf(item)))
            .Select(other => other.Key).ToHashSet()).ToList();
        return sets.TrueForAll(set => set.SetEquals(sets[0])) && (sets.Count >= MinPeers || sets[0].Count == 0);
    }

    private static bool HasValue(Item item) => item.Section is "sysctl" or "mtu" or "limit";

    private static string NameOf(Item item) => HasValue(item) ? item.Key.Split('=')[0] : item.Key;
}
