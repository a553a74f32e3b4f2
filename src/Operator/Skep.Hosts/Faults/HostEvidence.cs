namespace Skep.Hosts.Faults;

/// <summary>A setting or a counter, as its program prints it.</summary>
/// <param name="Section">Such as iptables, route or sysctl. See evidence.sh.</param>
public sealed record Item(string Section, string Text)
{
    /// <summary>Null if it has no counter.</summary>
    public long? Count { get; init; }

    /// <summary>By how much its counter rose between two readings.</summary>
    public long Rise { get; init; }

    /// <summary>The same on all hosts that have it. Only nftables adds something of its own.</summary>
    public string Key => $"{Section} {Text.Split(" # handle ")[0]}";
}

/// <summary>A container of a task.</summary>
public sealed record Sandbox(string Id, string ServiceId, IReadOnlyList<string> Addresses, IReadOnlyList<Item> Items)
{
    public IEnumerable<string> All(string section) => Items.Where(item => item.Section == section).Select(item => item.Text);
}

/// <summary>What a host has measured of itself, of its overlay networks, and of some containers.</summary>
/// <param name="Scopes">The items of "host", and of each overlay network.</param>
/// <param name="Calls">How each probe from a container has ended, by <see cref="Call.Argument"/>.</param>
public sealed record HostEvidence(
    IReadOnlyDictionary<string, IReadOnlyList<Item>> Scopes, IReadOnlyList<Sandbox> Containers,
    IReadOnlyDictionary<string, CallResult> Calls)
{
    public const string Host = "host";

    public static readonly HostEvidence None = Parse(new(""));

    /// <param name="earlier">The reading from before the probes.</param>
    internal static HostEvidence Parse(HostOutput output, HostOutput? earlier = null)
    {
        var before = ItemsOf(earlier).ToLookup(one => (one.Scope, one.Item.Key), one => one.Item.Count);
        // A resolver may lose one query, and a client that gives up waits only now and then.
        var items = ItemsOf(output)
            .Where(one => one.Item.Section != "resolver" || earlier is null || before.Contains((one.Scope, one.Item.Key)))
            .Concat(ItemsOf(earlier).Where(one => one.Item.Section == "waiting"))
            .ToLookup(one => one.Scope,
                one => one.Item with { Rise = one.Item.Count - before[(one.Scope, one.Item.Key)].Max() ?? 0 });
        var containers = output.All("container").Select(line => line.Split(' ')).Where(words => words.Length == 3)
            .Select(words => new Sandbox(words[0], words[1], words[2].Split(',', StringSplitOptions.RemoveEmptyEntries),
                [.. items[words[0]]]))
            .ToList();
        var scopes = items.Where(scope => !containers.Exists(box => box.Id == scope.Key))
            .ToDictionary(scope => scope.Key, IReadOnlyList<Item> (scope) => [.. scope]);
        var calls = output.All("call").Select(line => line.Split(',')).Where(words => words.Length == 4)
            .Select(words => (string.Join(',', words[..3]), View.Health.HealthNames.Parse(words[3], CallResult.Works)))
            .DistinctBy(call => call.Item1).ToDictionary();
        return new(scopes, containers, calls);
    }

    private static IEnumerable<(string Scope, Item Item)> ItemsOf(HostOutput? output) =>
        from line in output?.All("item") ?? []
        let words = line.Split(' ', 4)
        where words.Length == 4
        select (words[0], new Item(words[1], words[3]) { Count = words[2] == "-" ? null : HostOutput.Number(words[2]) });
}
