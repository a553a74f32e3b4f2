using System.Collections.Concurrent;
using Skep.Hosts.Wrapper;

namespace Skep.Hosts.Uninstalling;

/// <summary>Undoes skep up on all hosts of cluster.yaml. It needs no quorum, and a second run finishes an interrupted one.</summary>
public sealed class Uninstaller(ClusterSpec spec, ISsh ssh, TimeProvider clock, Action<SshTarget, string> report)
{
    private static readonly TimeSpan StepTimeout = TimeSpan.FromMinutes(20);

    /// <exception cref="CommandException">Not all hosts can be uninstalled.</exception>
    public async Task<UninstallPlan> PlanAsync(bool deletesData, CancellationToken cancellation)
    {
        if (spec.Groups.Any(group => group.Count > 0))
        {
            throw new CommandException("cluster.yaml has machines at a provider, which would go on costing money. Set each group's count to 0 "
                + "and run 'skep apply', or destroy a whole cluster of machines with: skep machine rm --all");
        }
        var hosts = new ConcurrentDictionary<SshTarget, InstalledHost>();
        await EachAsync(spec.Hosts.Select(host => host.Target),
            async (host, stop) => hosts[host] = await InstalledHost.ReadAsync(ssh, host, stop),
            "Nothing was changed. Remove hosts that are gone for good from cluster.yaml", cancellation);
        return UninstallPlan.Of(spec, [.. spec.Hosts.Select(host => hosts[host.Target])], await NodesAsync(hosts.Values, cancellation), deletesData);
    }

    /// <exception cref="CommandException">It has failed on some hosts.</exception>
    public async Task RunAsync(UninstallPlan plan, CancellationToken cancellation)
    {
        const string Advice = "Run the same command again";
        var hosts = plan.Hosts.ToDictionary(host => host.Target);
        var kept = FormattableString.Invariant($"{UninstallPlan.KeptState}{clock.GetUtcNow():yyyyMMdd-HHmmss}");
        await EachAsync(hosts.Keys, (host, stop) => ssh.RunAsync(host, HostScript.HoldVolumes, cancellation: stop), Advice, cancellation);
        // Managers would start the tasks of one host on the next.
        await EachAsync(hosts.Keys.Where(host => hosts[host].HasManager), async (host, stop) =>
        {
            var kind = hosts[host].Facts.Engine.IsManager ? "stock" : "";
            var state = await ssh.RunAsync(host, HostScript.StopManager, [kept, kind], cancellation: stop);
            state = state.Trim() is { Length: > 0 } folder ? folder : hosts[host].KeptStates is [.., var earlier] ? earlier : "";
            report(host, plan.DeletesData || state.Length == 0 ? "the manager is stopped" : $"the manager is stopped, and its state is in {state}");
        }, Advice, cancellation);
        await EachAsync(hosts.Keys, async (host, stop) =>
        {
            await ssh.RunAsync(host, HostScript.RemoveSkep, cancellation: stop);
            if (hosts[host].Facts.Wrapper is not null && await new WrapperSetup(ssh, host, stop).RemoveAsync() is [_, ..] users)
            {
                report(host, $"{WrapperSettings.Folder} stays, because these containers run through it: {Amounts.Shorten(users)}. "
                    + "It grants nothing any more. To remove it, recreate the containers, and run this command again");
            }
            if (hosts[host].Facts.EngineTls is not null)
            {
                var settings = HostWork.EngineSettings(await EngineFile.ReadAsync(ssh, host, stop), isServed: false);
                await ssh.SendAsync(host, HostScript.HideEngine, [], settings, stop);
            }
            if (plan.DeletesData)
                await ssh.RunAsync(host, HostScript.DeleteData, hosts[host].Volumes, cancellation: stop);
            report(host, "Skep is removed");
        }, Advice, cancellation);
    }

    /// <returns>None if the managers do not answer, as after an interrupted run.</returns>
    private async Task<IReadOnlyList<NodeFacts>> NodesAsync(IEnumerable<InstalledHost> hosts, CancellationToken cancellation)
    {
        try
        {
            using var link = (await ManagerLink.FindAsync(spec, ssh, hosts.ToDictionary(host => host.Target, host => host.Facts), cancellation))?.Link;
            return link is null ? [] : await link.NodesAsync(cancellation);
        }
        catch (CommandException)
        {
            return [];
        }
    }

    private async Task EachAsync(
        IEnumerable<SshTarget> hosts, Func<SshTarget, CancellationToken, Task> work, string advice, CancellationToken cancellation)
    {
        var failures = new ConcurrentBag<string>();
        await HostLoop.AskAsync(clock, hosts, host => host, work, (host, reason) =>
            failures.Add($"{host}: {reason}"), cancellation, StepTimeout);
        if (!failures.IsEmpty)
            throw new CommandException($"{Amounts.Say((failures.Count, "host"))} failed. {advice}") { Details = [.. failures.Order(StringComparer.Ordinal)] };
    }
}
