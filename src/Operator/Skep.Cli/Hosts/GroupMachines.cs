using Skep.Cli.Machines;
using Skep.Hosts;

namespace Skep.Cli.Hosts;

/// <summary>Finds the machines of the groups in a cluster's file.</summary>
internal static class GroupMachines
{
    /// <param name="spec">What the file says, with the tag of its machines.</param>
    /// <exception cref="Client.CommandException">A group is wrong, or its provider does not answer.</exception>
    public static async Task<ClusterMachines> FindAsync(ClusterSpec spec, string file, CancellationToken cancellation)
    {
        var machines = new ClusterMachines(spec with { Groups = ClusterHome.Here.Complete(spec.Groups, file) });
        try
        {
            await machines.LookAsync(cancellation);
            return machines;
        }
        catch
        {
            machines.Dispose();
            throw;
        }
    }
}
