using System.Collections.Concurrent;
using Skep.Docker.Access;
using Skep.Hosts.Access;
using Skep.Hosts.Network;
using Skep.Planning.Nodes;
using Skep.Stacks.Nodes;

namespace Skep.Hosts.Rotation;

/// <summary>
/// Replaces the CA of the Docker API and the WireGuard keys. It inspects the hosts, makes the first kind of change in the
/// <see cref="RotationPlan"/>, and inspects them again, so the next run continues an interrupted one.
/// </summary>
/// <param name="report">Gets each step, with its host or null.</param>
public sealed class KeyRotation(
    ClusterSpec spec, RotatedKeys chosen, ISsh ssh, TimeProvider clock, NodeGuard guard, Action<SshTarget?, string> report) : IDisposable
{
    /// <summary>Twice the kinds of changes, because a reboot may make one necessary again.</summary>
    private const int MaxRounds = 14;

    private readonly DateTimeOffset _began = clock.GetUtcNow();
    private readonly MeshKeySwitch _mesh = new(ssh, clock);
    private ManagerLink? _managers;
    private Observation _seen = new(new Dictionary<SshTarget, HostFacts>(), [], null);

    /// <summary>Whether the keys of an interrupted rotation are replaced too, because an expelled host may know them.</summary>
    public bool StartsOver { get; init; }

    public DockerApi Api => _managers!.Api;

    /// <summary>As of the last plan.</summary>
    public IReadOnlyList<ApiUser> Users => spec.Access?.Users.Users ?? [];

    /// <summary>Checks that all hosts answer, and finds a manager.</summary>
    public async Task ConnectAsync(bool isDryRun, CancellationToken cancellation)
    {
        _seen = new(await InspectAsync(cancellation), [], spec.ClusterId);
        try
        {
            _managers = await ManagerLink.AnyAsync(spec, ssh, cancellation);
        }
        catch (CommandException) when (!isDryRun && _seen.Hosts.Values.All(facts => facts.Rotation is not null))
        {
            // After an interruption, the quorum may depend on a host that has missed a key, or whose engine is stopped.
            if (spec.Mesh is { } subnet)
                await UpdatePeersAsync(RotationPlan.PeersOf(Mesh.Of(subnet, spec, _seen), spec.Hosts, _seen), cancellation);
            await StartEnginesAsync(cancellation);
            _managers = await ManagerLink.AnyAsync(spec, ssh, cancellation);
        }
    }

    /// <summary>Finishes a restart that an interrupted rotation has begun.</summary>
    public async Task StartEnginesAsync(CancellationToken cancellation)
    {
        var stopped = _seen.Hosts.Where(host => host.Value is { Rotation: not null, EngineTls: not null, Engine.IsActive: false });
        foreach (var (host, _) in stopped)
        {
            report(host, "waiting for the restarted engine …");
            await NamingAsync(host, () => ssh.RunAsync(host, HostScript.StartEngine, cancellation: cancellation));
            await HostLoop.UntilAsync(clock, $"timed out waiting for the engine of {host} to reconnect. See: skep doctor",
                async () => (await HostFacts.ReadAsync(ssh, host, cancellation)).Engine.IsActive, cancellation);
        }
    }

    /// <summary>Changes nothing.</summary>
    public async Task<RotationPlan> PlanAsync(CancellationToken cancellation)
    {
        var (nodes, services) = (await Api.Nodes.ListAsync(cancellation), await Api.Services.ListAsync(cancellation));
        _seen = new(await InspectAsync(cancellation), NodeFacts.From(nodes, services), spec.ClusterId);
        spec = spec with { Access = await ReadAccessAsync(isDryRun: true, cancellation) };
        return RotationPlan.Of(spec, _seen, chosen, _began, StartsOver);
    }

    /// <summary>What the plan's drains cost.</summary>
    public Task<IReadOnlyList<NodeCost>> CostsAsync(RotationPlan plan, CancellationToken cancellation) => guard.CostsAsync(
        Api, plan.Certificates.OfType<HostChange.ChangeEngineTls>().ToDictionary(change => change.Node!.Id, _ => NodeAction.Maintenance),
        cancellation);

    public async Task RunAsync(CancellationToken cancellation)
    {
        for (var round = 0; await StepAsync(await PlanAsync(cancellation), cancellation); round++)
        {
            if (round == MaxRounds)
                throw new CommandException("the hosts keep losing their new keys or peers. Is skep apply running elsewhere?");
        }
        await OnHostsAsync(_seen.Hosts.Keys, "cannot end the rotation on",
            (host, stop) => ssh.RunAsync(host, HostScript.FinishRotation, cancellation: stop), cancellation);
    }

    public void Dispose() => _managers?.Dispose();

    /// <returns>False if nothing was left to do.</returns>
    private async Task<bool> StepAsync(RotationPlan plan, CancellationToken cancellation)
    {
        if (plan.Marks.Count > 0)
        {
            await OnHostsAsync(plan.Marks.Keys, "cannot begin the rotation on",
                (host, stop) => ssh.RunAsync(host, HostScript.MarkRotation, [$"{plan.Marks[host]}"], cancellation: stop), cancellation);
        }
        else if (plan.Peers.Count > 0)
            await UpdatePeersAsync(plan.Peers, cancellation);
        else if (plan.Drains.Count > 0)
            await EndDrainsAsync(plan.Drains, cancellation);
        else if (plan.ReplacesAuthority)
            await ReplaceAuthorityAsync(cancellation);
        else if (plan.Certificates.Count > 0)
            await InstallCertificatesAsync(plan.Certificates, cancellation);
        else if (plan.Keys.HasFlag(RotatedKeys.ApiAuthority) && spec.Access!.Users.IsRotating)
            await new ClusterUsers(Api).EndRotationAsync(cancellation);
        else if (plan.MeshHosts.Count > 0)
            await SwitchMeshKeysAsync(plan.Mesh!, plan.MeshHosts, cancellation);
        else
            return false;
        return true;
    }

    private async Task UpdatePeersAsync(IReadOnlyList<HostChange.SetPeers> changes, CancellationToken cancellation)
    {
        await _mesh.UpdateAsync(changes, cancellation);
        if (changes.Count > 0)
            report(null, $"updated the WireGuard peers of {Amounts.Say((changes.Count, "host"))}");
    }

    private async Task EndDrainsAsync(IReadOnlyList<InterruptedDrain> drains, CancellationToken cancellation)
    {
        foreach (var drain in drains)
        {
            await NamingAsync(drain.Host.Target, () => DrainOf(drain.Host).EndAsync(drain.NodeId, drain.Reactivates, cancellation));
            report(drain.Host.Target, "ended the interrupted maintenance");
        }
    }

    private async Task ReplaceAuthorityAsync(CancellationToken cancellation)
    {
        await ReadAccessAsync(isDryRun: false, cancellation);
        await new ClusterUsers(Api).ReplaceAuthorityAsync(clock.GetUtcNow(), cancellation);
        report(null, "created a new CA, and ended all users' credentials");
    }

    private async Task InstallCertificatesAsync(IReadOnlyList<HostChange> changes, CancellationToken cancellation)
    {
        foreach (var change in changes)
        {
            var (host, restarts) = (change.Host.Target, change is HostChange.ChangeEngineTls);
            if (restarts)
            {
                await HostWork.ManagersWorkAsync(clock, _managers!, cancellation);
                report(host, "draining the node, and restarting its engine …");
                // A user who was revoked during an earlier drain must not come back.
                spec = spec with { Access = await ReadAccessAsync(isDryRun: true, cancellation) };
            }
            var work = new HostWork(spec, ssh, clock, packages: null) { Drain = DrainOf(change.Host) };
            await NamingAsync(host, () => work.DoAsync(change, _seen.Hosts[host], _managers, [], cancellation));
            report(host, $"{(restarts ? "the engine" : "skepd")} has its new certificate");
        }
    }

    private async Task SwitchMeshKeysAsync(Mesh mesh, IReadOnlyList<HostSpec> hosts, CancellationToken cancellation)
    {
        var managers = _seen.Hosts.Where(host => _seen.NodeOf(host.Key)?.Role == HostRole.Manager).ToList();
        foreach (var host in hosts.Select(host => host.Target))
        {
            await HostWork.ManagersWorkAsync(clock, _managers!, cancellation);
            mesh = await _mesh.RunAsync(mesh, host, cancellation);
            // The only manager cannot test a tunnel itself, so a worker does.
            var tester = managers is [var only] && only.Key == host ? _seen.Hosts.Keys.FirstOrDefault(other => other != host) : host;
            if (tester is not null)
            {
                var addresses = managers.Where(manager => manager.Key != tester).Select(manager => $"{manager.Value.Network.Address}");
                await NamingAsync(tester, () =>
                    ssh.RunAsync(tester, HostScript.ReachManagers, [$"{Mesh.Port}", .. addresses], null, cancellation));
            }
            report(host, "has its new WireGuard key");
        }
    }

    /// <summary>A cluster keeps its CA while TLS is off, and would use it again. So the file's setting does not count.</summary>
    private async Task<HostAccess?> ReadAccessAsync(bool isDryRun, CancellationToken cancellation) =>
        _seen.Hosts.Values.Any(facts => (facts.SkepdTls ?? facts.EngineTls) is not null)
        || await new ClusterUsers(Api).ReadAsync(cancellation) is not null
            ? await new AccessSetup(Api, ssh, isDryRun, _ => { })
                .ReadAsync(spec.Tls == TlsPlaces.None ? spec with { Tls = TlsPlaces.Managers } : spec, _seen, cancellation)
            : null;

    private async Task<IReadOnlyDictionary<SshTarget, HostFacts>> InspectAsync(CancellationToken cancellation)
    {
        var hosts = new ConcurrentDictionary<SshTarget, HostFacts>();
        await OnHostsAsync(spec.Hosts.Select(host => host.Target),
            "a rotation needs all hosts. Start these, or remove them from the cluster and from cluster.yaml:",
            async (host, stop) => hosts[host] = await HostFacts.ReadAsync(ssh, host, stop), cancellation);
        return hosts;
    }

    private Task OnHostsAsync(
        IEnumerable<SshTarget> hosts, string problem, Func<SshTarget, CancellationToken, Task> work, CancellationToken cancellation) =>
        HostLoop.RequireAllAsync(clock, hosts, host => host, problem, work, cancellation);

    private static async Task NamingAsync(SshTarget host, Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (CommandException e)
        {
            throw new CommandException($"{host}: {e.Reason}");
        }
    }

    private NodeDrain DrainOf(HostSpec host) => new(Api, guard, clock, text => report(host.Target, text));
}
