using Skep.Client;
using Skep.Hosts;
using Skep.Machines;

namespace Skep.Operations.Provisioning;

/// <summary>Keeps machines running that the managers need to agree.</summary>
internal static class Quorum
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <param name="oneByOne">Whether each machine is back before the next one goes.</param>
    /// <exception cref="CommandException">Too few managers would be left.</exception>
    public static async Task CheckAsync(Fleet fleet, IEnumerable<Machine> machines, bool oneByOne, CancellationToken cancellation)
    {
        var stopped = machines.Where(machine => machine.Address is not null).Select(machine => fleet.TargetOf(machine).ToString()).ToHashSet();
        if (Danger(await NodesAsync(fleet, cancellation), stopped, oneByOne) is { } danger)
            throw new CommandException(danger);
    }

    /// <summary>Why machines must not stop; null if the managers can spare them.</summary>
    /// <param name="stopped">The machines as the nodes' labels name them.</param>
    internal static string? Danger(IReadOnlyList<NodeFacts> nodes, IReadOnlySet<string> stopped, bool oneByOne)
    {
        var managers = nodes.Where(node => node.Role == HostRole.Manager).ToList();
        var reachable = managers.Where(node => node.Reachability == "reachable").ToList();
        var going = reachable.Count(node => stopped.Contains(node.Host ?? ""));
        var left = reachable.Count - (oneByOne ? 1 : going);
        return going == 0 || managers.Count < 2 || left > managers.Count / 2 ? null
            : $"only {left} of {managers.Count} managers would be left, and the cluster would lose its quorum. Stop "
                + "fewer at once, or use --force";
    }

    /// <summary>Waits until all managers are reachable.</summary>
    /// <exception cref="CommandException">They are not after a while.</exception>
    public static async Task WaitAsync(Fleet fleet, CancellationToken cancellation)
    {
        if (fleet.Spec().ClusterId is null)
            return;
        var poller = new Poller(fleet.Context.Clock, Patience) { Interval = Pause };
        if (!await poller.UntilAsync(async () => AreWhole(await NodesAsync(fleet, cancellation)), cancellation))
            throw new CommandException(
                "not all managers are reachable again, so nothing further was changed. See: skep machine docker node ls");
    }

    /// <summary>Whether a manager answers, and says that it reaches all others.</summary>
    internal static bool AreWhole(IReadOnlyList<NodeFacts> nodes) => nodes.Count > 0 && nodes.All(node => node.Role == HostRole.Worker || node.Reachability == "reachable");

    private static async Task<IReadOnlyList<NodeFacts>> NodesAsync(Fleet fleet, CancellationToken cancellation) => await fleet.AskManagersAsync(link => link.NodesAsync(cancellation), cancellation) ?? [];
}
