using System.Globalization;
using Skep.Client;
using Skep.Hosts;
using Skep.Operations.Clusters;
using Skep.Planning;
using Skep.Stacks.Nodes;

namespace Skep.Operations.Autoscaling;

/// <summary>Carries out what <see cref="NodeScaler"/> decides. It touches only machines beyond the count of their group.</summary>
/// <param name="joined">Gets the result of each run that joins new machines.</param>
public sealed class NodeAutoscaler(OperationContext context, HostRequest options, ClusterSpec spec, Action<ApplyResult> joined)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    /// <summary>Providers take a while to list a new machine. Until then it counts as one that costs.</summary>
    private static readonly TimeSpan Unlisted = TimeSpan.FromMinutes(5);

    private readonly long _began = context.Clock.GetTimestamp();
    private readonly Dictionary<string, (TimeSpan At, string Why)> _ordered = [];
    private readonly HashSet<string> _kept = [];
    private string _lastLine = "";

    /// <summary>Whether hosts still let in a destroyed machine, whose address the provider will give to a stranger.</summary>
    private bool _hasFormerPeers;

    private TimeSpan Elapsed => context.Clock.GetElapsedTime(_began);

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        if (!spec.Groups.Any(group => group.Grows))
            throw new CommandException($"no worker group in {options.File} can autoscale. Set a group's max above its count");
        if (spec.ClusterId is null || spec.MachineTag is null)
            throw new CommandException("the cluster does not exist yet. To create it: skep apply");
        if (options.AbandonedVolumes.Count > 0)
            throw new CommandException($"--watch never destroys a machine with data, so it does not take {PlanOptions.AbandonOption}");
        using var hosts = await ClusterHosts.OpenAsync(context, spec, options.File, cancellation);
        var machines = hosts.Machines!;
        var scaler = new NodeScaler(spec, spec.MostCost is null ? [] : await machines.CostsAsync(cancellation));
        foreach (var group in spec.Groups.Where(group => group.Grows))
            context.Report(
                $"{group.Name}: {group.Count} to {group.Most} machines. " + (group.Headroom is { } headroom
                    ? $"Those beyond {group.Count} are emptied and destroyed if the other nodes keep {headroom}% free, "
                        + "unless they have data."
                    : $"Idle machines beyond {group.Count} are destroyed, unless they have data."));
        context.Confirm();
        var consolidator = new MachineConsolidator(spec, hosts, Log);
        while (true)
        {
            try
            {
                await machines.LookAsync(cancellation);
                using var link = await hosts.ConnectAsync(cancellation);
                if (ClusterSettings.ArePaused(await link.Api.Swarm.GetAsync(cancellation)))
                {
                    Log(ClusterSettings.Paused);
                    await consolidator.CancelAsync(link, cancellation);
                }
                else if (await StepAsync(link, hosts, scaler, consolidator, cancellation))
                {
                    continue;
                }
            }
            catch (CommandException e)
            {
                Log($"{e.Message}. Retrying");
            }
            await Task.Delay(Interval, context.Clock, cancellation);
        }
    }

    /// <summary>The history tells of this label.</summary>
    internal static Task NoteAsync(ManagerLink link, Types.Node node, string words, CancellationToken cancellation) =>
        link.UpdateAsync(node.ID, node => (node.Labels ??= [])[Wire.AutomationLabels.Decision] = words, cancellation);

    /// <returns>Whether a machine has gone, so that the next one may follow at once.</returns>
    private async Task<bool> StepAsync(
        ManagerLink link, ClusterHosts hosts, NodeScaler scaler, MachineConsolidator consolidator, CancellationToken cancellation)
    {
        var (machines, guard) = (hosts.Machines!, DataGuards.Create(hosts.Ssh));
        var demand = await MachineDemand.ReadAsync(link.Api, spec, cancellation);
        foreach (var (name, (at, why)) in _ordered.ToList())
        {
            if (demand.NodeOf(name) is { } node)
                await NoteAsync(link, node, $"its machine was created, because {why}", cancellation);
            if (demand.NodeOf(name) is not null || (Elapsed - at > Unlisted && !machines.Names.Contains(name)))
                _ordered.Remove(name);
        }
        // A node that is given back may be enough for the tasks that wait.
        if (await consolidator.StepAsync(link, demand, group => scaler.IsShortOf(group, demand), Elapsed, cancellation))
            return false;
        var decision = scaler.Decide(demand, [.. machines.Names.Union(_ordered.Keys)], Elapsed);
        if (decision is { Destroy: { } idle })
        {
            Task<bool> HasDataAsync() => KeepsDataAsync(link, machines, scaler, guard, idle, cancellation);
            return !await HasDataAsync()
                && await DestroyAsync(link, hosts, idle, demand.NodeOf(idle), decision.Why, HasDataAsync, cancellation);
        }
        if (decision is not null)
            Log(decision.Make.Count > 0 ? $"creating {string.Join(", ", decision.Make)}: {decision.Why}" : decision.Why);
        if (decision is { Make.Count: > 0 })
        {
            foreach (var name in decision.Make)
                _ordered[name] = (Elapsed, decision.Why);
            await machines.OrderAsync(decision.Group, decision.Make, cancellation);
        }
        var joining = machines.Hosts.Select(host => host.Machine!).Where(name => demand.NodeOf(name) is null)
            .Intersect(spec.Groups.Where(group => group.Grows).SelectMany(group => group.ExtrasOf(machines.Names)).Concat(_ordered.Keys)).ToHashSet();
        if (joining.Count > 0 || _hasFormerPeers)
            await JoinAsync(joining, cancellation);
        _hasFormerPeers = false;
        return false;
    }

    private async Task JoinAsync(HashSet<string> machines, CancellationToken cancellation)
    {
        var request = new ApplyRequest(options, spec)
        {
            Scope = all => all.Hosts.Where(host => machines.Contains(host.Machine ?? "")).Select(host => host.Target),
        };
        var result = await ApplyOperation.RunAsync(context with { DockerContexts = null }, request, cancellation);
        joined(result);
        result.ThrowIfFailed();
    }

    /// <summary>Asks an idle machine and the registry what the managers do not know.</summary>
    private async Task<bool> KeepsDataAsync(ManagerLink link, ClusterMachines machines, NodeScaler scaler, NodeGuard guard, string name, CancellationToken cancellation)
    {
        var data = (await machines.AssessAsync(link.Api, guard, [name], cancellation)).Of([name])[0].AtRisk;
        if (data.Count == 0)
            return false;
        scaler.Keep(name);
        var note = $"{name} is idle, and stays because it has {string.Join(", ", data.Select(one => one.Details))}. "
            + $"To destroy the machine: skep machine rm {name}";
        if (_kept.Add(note))
            Log(note);
        return true;
    }

    /// <summary>The node is closed to new tasks and looked at again, because one may have come meanwhile.</summary>
    private async Task<bool> DestroyAsync(
        ManagerLink link, ClusterHosts hosts, string name, Types.Node? node, string why, Func<Task<bool>> hasData,
            CancellationToken cancellation)
    {
        var isGone = false;
        try
        {
            if (node is not null)
            {
                await link.UpdateAsync(node.ID, closed => (closed.Availability, (closed.Labels ??= [])[NodeFacts.DrainedLabel]) = ("pause", "active"), cancellation);
                if (!(await MachineDemand.ReadAsync(link.Api, spec, cancellation)).IsEmpty(node) || await hasData())
                    return false;
                await NoteAsync(link, node, $"its machine is destroyed, because {why}", cancellation);
            }
            await hosts.Machines!.DestroyAsync(name, hosts.Ssh, cancellation);
            _ordered.Remove(name);
            Log($"{name} is destroyed: {why}");
            _hasFormerPeers = spec.Mesh is not null || spec.HasFirewall;
            isGone = true;
            return node is not null;
        }
        finally
        {
            if (node is not null)
                await (isGone ? link.RemoveAsync(node.ID, CancellationToken.None) : link.UseAgainAsync(node.ID, CancellationToken.None));
        }
    }

    private void Log(string text)
    {
        if (text != _lastLine)
            context.Report(
                string.Create(CultureInfo.InvariantCulture, $"{context.Clock.GetLocalNow():yyyy-MM-dd HH:mm:ss}  {_lastLine = text}"));
    }
}
