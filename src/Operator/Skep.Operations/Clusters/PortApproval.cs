using Skep.Client;
using Skep.Hosts;

namespace Skep.Operations.Clusters;

/// <summary>Asks once for a cluster whether Skep may add rules to its hosts' own firewalls.</summary>
internal static class PortApproval
{
    private const string Choices = "set 'open-ports: true' in cluster.yaml (for skep up: --open-ports), "
        + "or 'open-ports: false' to manage the firewalls yourself";

    /// <summary>Call it after reporting the rules.</summary>
    /// <returns>False to go on without them. A script that has prepared the firewalls itself is not stopped.</returns>
    /// <exception cref="CommandException">The user has declined, or cannot be asked and the cluster would not work.</exception>
    public static bool Ask(OperationContext context, bool isUnattended, int hosts, IEnumerable<HostChange.OpenPorts> changes)
    {
        if (!isUnattended)
        {
            context.Report("Skep adds them permanently, and updates them when hosts come and go. 'skep uninstall' removes them.");
            context.Confirm();
            return true;
        }
        if (hosts > 1 && changes.FirstOrDefault(change => !change.Firewall.MayAdmitCluster) is { } closed)
        {
            throw new CommandException($"{closed.Firewall.Name} on {closed.Host.Target} blocks the cluster's ports. "
                + $"To add the rules above, run the same command with --yes. Or {Choices}");
        }
        context.Warn($"the firewalls stay as they are, because stdin is not a terminal. To add the rules, {Choices}");
        return false;
    }
}
