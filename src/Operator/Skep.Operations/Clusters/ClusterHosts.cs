using Skep.Client;
using Skep.Hosts;
using Skep.Operations.Provisioning;

namespace Skep.Operations.Clusters;

/// <summary>The hosts of a cluster file, with the machines of its groups, and ssh access to all of them.</summary>
internal sealed class ClusterHosts(ClusterSpec spec, ClusterMachines? machines, ISsh ssh) : IDisposable
{
    /// <summary>Null if the file has no groups, or they have never had a machine.</summary>
    public ClusterMachines? Machines => machines;

    public ISsh Ssh => ssh;

    /// <summary>Its hosts include the machines that were up when the providers were last asked.</summary>
    public ClusterSpec Spec => spec with { Hosts = [.. spec.Hosts, .. machines?.Hosts ?? []] };

    /// <exception cref="CommandException">A group is invalid, or its provider does not answer.</exception>
    public static async Task<ClusterHosts> OpenAsync(
        OperationContext context, ClusterSpec spec, string file, CancellationToken cancellation)
    {
        if (spec.Groups.Count == 0 || spec.MachineTag is null)
            return new(spec, null, context.OpenSsh(context.Ssh));
        var complete = spec with { Groups = ClusterHome.Complete(spec.Groups, file) };
        var machines = new ClusterMachines(complete, context.Clock, context.OpenProvider);
        try
        {
            await machines.LookAsync(cancellation);
            return new(spec, machines, context.OpenSsh(context.Ssh.ForMachines(machines.Identity)));
        }
        catch
        {
            machines.Dispose();
            throw;
        }
    }

    /// <exception cref="CommandException">No manager answers.</exception>
    public Task<ManagerLink> ConnectAsync(CancellationToken cancellation) => ManagerLink.AnyAsync(Spec, ssh, cancellation);

    public void Dispose()
    {
        ssh.Dispose();
        machines?.Dispose();
    }
}
