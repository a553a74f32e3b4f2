using Skep.View.Health;

namespace Skep.Hosts.Faults;

/// <summary>Explains a node that is down because its engine runs without the node's state. Pure.</summary>
internal static class LostMembership
{
    public static HostFault? Of(HostReport report, HostState state) => state.Engine.Swarm switch
    {
        "inactive" => Left(report, state.NewDataRoot),
        "active" when report.FormerNodeId is { } former => Rejoined(report, state.NewDataRoot, former),
        _ => null,
    };

    private static HostFault Left(HostReport report, string? root)
    {
        var remedy = Recover(report, root, "docker", $"{Run.AsAdmin("skep apply")} joins it again, as a new node");
        return HostFault.Suspected(report, Cause.EngineDown, Effects.Node, Describe(report, root, "has left the cluster"), remedy) with
        {
            Explains = problem => problem.Cause == Cause.TwoManagers && report.Host.Role == HostRole.Manager,
        };
    }

    /// <summary>When it starts, skepd joins an engine that has no state. The former node's data keeps its own advice.</summary>
    private static HostFault Rejoined(HostReport report, string? root, string former)
    {
        var remedy = Recover(
            report, root, report.NeedsSkepd ? "docker skepd" : "docker", $"{Run.AsAdmin("skep apply")} removes the former node");
        var text = Describe(report, root, "has joined again as a new node");
        return HostFault.Suspected(report, Cause.EngineDown, Effects.None, text, remedy) with
        {
            Explains = problem => problem.Nodes.SequenceEqual([former])
                && (problem.Cause == Cause.NodeDown || problem.Cause == Cause.ManagerUnreachable),
        };
    }

    private static string Describe(HostReport report, string? root, string effect) => root is null
        ? $"The engine of {report.Name} {effect}."
        : $"Docker's data-root on {report.Name} was changed to {root}, and its engine {effect}. /var/lib/docker has a node's state.";

    private static Remedy Recover(HostReport report, string? root, string units, Remedy otherwise) => root is null
        ? Remedy.Of($"if Docker's data directory was moved or is not mounted, correct that and reboot").Then($"Otherwise {otherwise}")
        : Remedy.Of($"if the data was never moved, remove data-root from /etc/docker/daemon.json, "
                + $"and then {report.Command($"systemctl restart {units}")}")
            .Then($"If it was, /var/lib/docker is outdated: check that {root} is mounted and complete");
}
