namespace Skep.Hosts.Faults;

/// <summary>Finds network settings in which one host differs while all others agree. They are clues, and prove nothing. Pure.</summary>
internal static class OddSettings
{
    /// <summary>Of two hosts, either may be the odd one.</summary>
    private const int MinOthers = 2;

    public static IEnumerable<(HostReport Host, string Text)> Of(IEnumerable<HostReport> hosts) =>
        from host in hosts
        from setting in host.State?.Paths.Settings ?? []
        group (Host: host, setting.Value) by setting.Name into all
        let values = all.GroupBy(one => one.Value, one => one.Host).OrderBy(same => same.Count()).ToList()
        where values.Count == 2 && values[0].Count() == 1 && values[1].Count() >= MinOthers
        let odd = values[0].Single()
        select (odd, $"Only {odd.Name} has this setting: {all.Key} = {values[0].Key}. The other hosts have: {values[1].Key}.");
}
