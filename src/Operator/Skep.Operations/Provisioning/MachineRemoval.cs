using Skep.Client;
using Skep.Hosts;
using Skep.Hosts.Release020;
using Skep.Machines;
using Skep.Operations.Clusters;
using Skep.Planning.Nodes;
using Skep.Stacks;

namespace Skep.Operations.Provisioning;

/// <param name="Costs">What the machines' data costs.</param>
/// <param name="Abandoned">The data that the user has agreed to lose.</param>
/// <param name="Cluster">The cluster after their nodes were removed; null if they had none.</param>
public sealed record MachineRemovalResult(
    IReadOnlyList<Machine> Machines, IReadOnlyList<NodeCost> Costs, IReadOnlySet<string> Abandoned, ApplyResult? Cluster = null);

/// <summary>Removes machines from the cluster and destroys them. With the last host, the cluster ends.</summary>
public static class MachineRemoval
{
    private const int AtOnce = 8;

    /// <param name="names">Null for all machines that skep has created for this cluster, whatever their data.</param>
    /// <returns>If a node could not be removed, the result of that says so, and no machine is destroyed.</returns>
    public static async Task<MachineRemovalResult> RunAsync(
        Fleet fleet, HostRequest options, IReadOnlyList<string>? names, CancellationToken cancellation)
    {
        var (context, spec) = (fleet.Context, fleet.Spec());
        var own = await fleet.OwnAsync(cancellation);
        var found = names is null ? own : await fleet.FindAsync(names, cancellation);
        if (found.FirstOrDefault(machine => own.All(other => other.Id != machine.Id)) is { } foreign)
            throw new CommandException(
                $"{foreign.Name} was not created by skep, so skep does not destroy it. Use your provider's tools");
        var targets = found.Where(machine => machine.Address is not null).Select(fleet.TargetOf).ToHashSet();
        var isEnd = names is null || IsEnd(spec, own, found, targets);
        var managers = isEnd ? [] : fleet.Managers(spec, own).ToList();
        if (!isEnd && spec.ClusterId is not null && managers.TrueForAll(targets.Contains))
        {
            throw new CommandException(
                "the remaining machines would have no manager. Promote one of them first, or destroy all with 'skep "
                    + "machine rm --all'");
        }
        // They only leave the cluster, and stay as they are.
        var others = isEnd ? spec.Hosts.Select(host => host.Target).Except(targets).ToList() : [];
        Show(context.Errors, found, managers, targets, others);

        using var ssh = fleet.OpenSsh();
        var guard = DataGuards.Create(ssh, options.AbandonedVolumes);
        var costs = await fleet.CostsAsync(found, NodeAction.Destroy, guard, cancellation)
            ?? (names is null ? [] : throw new CommandException(
            "no manager is responding, so the data on these machines is unknown. Start the managers, or delete the whole "
                + "cluster with --all"));
        if (names is null)
            guard = guard with { Abandoned = costs.SelectMany(cost => cost.AtRisk).Select(data => data.Name).ToHashSet() };
        DataGuards.Report(guard, costs, fleet.IsDryRun, context.Errors);
        var result = new MachineRemovalResult(found, costs, guard.Abandoned);
        if (!context.Proceed(fleet.IsDryRun))
            return result;

        if (others.Count > 0)
            await fleet.LetGoAsync(others, cancellation);
        var text = ClusterFile.Remove(ClusterFile.Read(fleet.File), targets.Concat(others).ToHashSet());
        TextFile.Write(fleet.File, isEnd ? ClusterFile.Unset(text, "cluster") : text);
        if (!isEnd && spec.ClusterId is not null && await HasNodesAsync(fleet, found, targets, cancellation))
        {
            var apply = new ApplyRequest(options with { File = fleet.File }, fleet.Spec())
            {
                Scope = _ => targets,
                IsConfirmed = true,
                LeavingMachines = found.Select(machine => machine.Name).ToHashSet(),
                RetryCommand = _ => $"skep machine rm {string.Join(' ', names!)}",
            };
            result = result with { Cluster = await ApplyOperation.RunAsync(fleet.HostContext, apply, cancellation) };
            if (result.Cluster.Error is not null)
                return result;
        }
        await Concurrently.ForEachAsync(found, AtOnce, fleet.Driver.DestroyAsync, cancellation);
        await ssh.ForgetAsync(targets, cancellation);
        if (isEnd && context.DockerContexts is { } contexts)
        {
            await contexts.RemoveAsync(fleet.Cluster, cancellation);
            // A new cluster of this name must not let the same people in.
            FormerAccess.Delete(FormerAccess.PathOf(fleet.Cluster));
        }
        context.Report($"{Amounts.Say((found.Count, "machine"))} destroyed");
        return result;
    }

    private static void Show(
        TextWriter output, IReadOnlyList<Machine> machines, List<SshTarget> managers, HashSet<SshTarget> targets,
            List<SshTarget> others)
    {
        if (machines.Count > 0)
        {
            output.WriteLine($"This destroys {Amounts.Say((machines.Count, "machine"))} and all their data: "
                + Amounts.Shorten([.. machines.Select(machine => machine.Name).Order(StringComparer.Ordinal)]));
        }
        if (managers.Count(targets.Contains) is > 0 and var lost)
            output.WriteLine($"This removes {lost} of the cluster's {managers.Count} managers.");
        if (others.Count > 0)
        {
            output.WriteLine("These hosts were not created by skep. They leave the cluster, and are not destroyed: "
                + Amounts.Shorten([.. others.Select(host => host.ToString())]));
        }
    }

    /// <summary>Whether nothing would be left of the cluster.</summary>
    private static bool IsEnd(ClusterSpec spec, IReadOnlyList<Machine> own, IReadOnlyList<Machine> found, HashSet<SshTarget> targets)
    {
        var gone = found.Select(machine => machine.Id).ToHashSet();
        return spec.Hosts.All(host => targets.Contains(host.Target))
            && !own.Any(machine => !gone.Contains(machine.Id) && spec.Groups.Any(group => group.Has(machine.Name)));
    }

    /// <summary>Whether some of these hosts are nodes of the cluster, or nobody can tell.</summary>
    private static async Task<bool> HasNodesAsync(Fleet fleet, IReadOnlyList<Machine> machines, HashSet<SshTarget> targets,
        CancellationToken cancellation) =>
        await fleet.AskManagersAsync(link => link.NodesAsync(cancellation), cancellation) is not { } nodes
        || nodes.Any(node =>
        node.Host is { } host ? targets.Contains(SshTarget.Parse(host)) : machines.Any(machine => machine.Name == node.Hostname));
}
