namespace Skep.Hosts;

/// <summary>On x86_64, Skep's programs need an x86-64-v2 CPU, as .NET does. Some hypervisors present an older model.</summary>
internal static class CpuRequirement
{
    /// <exception cref="CommandException">A change would install a program on a host that cannot run it.</exception>
    public static void Check(Observation seen, IEnumerable<HostChange> changes)
    {
        var hosts = changes
            .Where(change => change
                is HostChange.InstallSkepd or HostChange.UpgradeSkepd { IsBack: false } or HostChange.InstallSystemImage)
            .Select(change => change.Host.Target)
            .Where(host => seen.Hosts[host].HasOldCpu)
            .Distinct().ToList();
        if (hosts.Count > 0)
            throw new CommandException(
                $"Skep needs an x86-64-v2 CPU, with SSE4.2 and POPCNT, which {string.Join(", ", hosts)} "
                + $"{(hosts.Count == 1 ? "lacks" : "lack")}. In a virtual machine, set the CPU type to host or x86-64-v2");
    }
}
