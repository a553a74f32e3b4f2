using System.Diagnostics;
using System.Text;
using System.Text.Json.Nodes;
using Skep.Docker.Grants;
using Skep.Hosts.Access;
using Skep.Hosts.Network;
using Skep.Hosts.Nodes;
using Skep.Hosts.Wrapper;
using Skep.Stacks.Nodes;

namespace Skep.Hosts;

/// <summary>Makes single changes on hosts. Each of them may be cut off at any moment and be made again.</summary>
internal sealed class HostWork(ClusterSpec spec, ISsh ssh, TimeProvider clock, PackageFolder? packages)
{
    public const int ClusterPort = 2377;

    public WorkerTokens Tokens { get; init; } = new(clock);

    /// <summary>Null as long as there is no cluster.</summary>
    public NodeDrain? Drain { get; init; }

    /// <param name="managers">Null as long as there is no cluster.</param>
    /// <returns>What the host is now; null if only a look can tell. Each look is a process of ssh, and there may be thousands of hosts.</returns>
    /// <exception cref="CommandException">The change was not made. The message says why.</exception>
    public async Task<HostFacts?> DoAsync(HostChange change, HostFacts? facts, ManagerLink? managers, IReadOnlyList<string> managerAddresses, CancellationToken cancellation)
    {
        if (change is HostChange.Join { Phase: Phase.JoinWorker })
            return await JoinAsync(change.Host, HostFacts.EngineSocket, HostRole.Worker, facts!, managers!, managerAddresses, cancellation) is { IsActive: true } swarm ? facts! with { Engine = swarm } : null;
        await MakeAsync(change, facts, managers, managerAddresses, cancellation);
        return change switch
        {
            HostChange.RaiseNeighbourLimit raise => facts! with { NeighbourLimit = raise.Limit },
            HostChange.UpdateNode => facts,
            HostChange.SetPeers peers => facts! with
            {
                Network = facts.Network with
                {
                    Address = peers.Address,
                    Mtu = peers.Mesh.Mtu,
                    Mark = peers.Mesh.Mark,
                    Peers = facts.SkepVersion is null ? [] : peers.Mesh.Peers,
                },
            },
            HostChange.SetFirewall firewall => facts! with { Network = facts.Network with { FirewallMark = firewall.Rules?.Mark } },
            _ => null,
        };
    }

    private Task MakeAsync(HostChange change, HostFacts? facts, ManagerLink? managers, IReadOnlyList<string> managerAddresses, CancellationToken cancellation) => change switch
    {
        HostChange.Stuck stuck => throw new CommandException(stuck.Reason),
        HostChange.InstallEngine install => RunAsync(change, HostScript.InstallEngine, EngineArguments(install.Version), cancellation),
        HostChange.StartEngine => RunAsync(change, HostScript.StartEngine, [], cancellation),
        HostChange.RotateLogs => RotateLogsAsync(change, cancellation),
        HostChange.RaiseNeighbourLimit raise => RunAsync(change, HostScript.RaiseNeighbourLimit, [$"{raise.Limit}"], cancellation),
        HostChange.OpenPorts ports =>
            ssh.SendAsync(change.Host.Target, HostScript.EditHostFirewall, [ports.Firewall.Name], ports.Edits, cancellation),
        HostChange.InstallMeshWatchdog => RunAsync(change, HostScript.InstallMeshWatchdog, [], cancellation),
        HostChange.InstallWireGuard => RunAsync(change, HostScript.InstallMesh, [], cancellation),
        HostChange.SetPeers { Mesh: var mesh } peers =>
            ssh.SendAsync(change.Host.Target, HostScript.SetPeers, mesh.ArgumentsFor(peers.Address), mesh.Text, cancellation),
        HostChange.SetFirewall { Rules: { } rules } =>
            ssh.SendAsync(change.Host.Target, HostScript.LoadFirewall, [rules.Mark], rules.Text, cancellation),
        HostChange.SetFirewall => RunAsync(change, HostScript.RemoveFirewall, [], cancellation),
        HostChange.InstallSkepd => InstallSkepdAsync(change.Host.Target, facts!, cancellation),
        HostChange.InstallSystemImage install => InstallSystemImageAsync(install, cancellation),
        HostChange.InstallWrapper install =>
            new WrapperSetup(ssh, change.Host.Target, cancellation).InstallAsync(install.Tag, facts!.Wrapper),
        HostChange.RemoveWrapper => new WrapperSetup(ssh, change.Host.Target, cancellation).RemoveAsync(),
        HostChange.InstallReplicaAgent install => RunAsync(change, HostScript.InstallReplicaAgent, [install.Tag], cancellation),
        HostChange.RemoveReplicaAgent => RunAsync(change, HostScript.RemoveReplicaAgent, [], cancellation),
        HostChange.CertifySkepd certify => CertifySkepdAsync(change.Host, certify.File, facts!, cancellation),
        HostChange.ChangeEngineTls tls => ChangeEngineTlsAsync(tls, facts!, managers, cancellation),
        HostChange.Configure => ConfigureAsync(change, facts!, cancellation),
        HostChange.Init init => InitAsync(change.Host, facts!, init.Mtu, cancellation),
        HostChange.Join => JoinAsync(change.Host, spec.ManagerSocket, HostRole.Manager, facts!, managers!, managerAddresses, cancellation),
        HostChange.RejoinEngine => RejoinEngineAsync(change, facts!, managers!, cancellation),
        HostChange.UpdateNode update => NodeUpdate.ApplyAsync(update, managers!.Api, Drain!, cancellation),
        HostChange.ChangeRole { Phase: Phase.Promotion } promotion => PromoteAsync(promotion, facts!, managers!, managerAddresses, cancellation),
        HostChange.ChangeRole demotion => ChangeRoleAsync(demotion, managers!, cancellation),
        HostChange.UpgradeSkepd upgrade => UpgradeSkepdAsync(upgrade, facts!, managers!, cancellation),
        HostChange.UpgradeEngine upgrade => RestartEngineAsync(upgrade.Node, managers!,
            () => RunAsync(change, HostScript.InstallEngine, EngineArguments(upgrade.To), cancellation), cancellation),
        HostChange.Remove removal => RemoveAsync(removal, managers!, cancellation),
        _ => throw new InvalidOperationException($"Nobody does {change}."),
    };

    /// <summary>The address at which other hosts reach this one: the one in cluster.yaml, the one that ssh uses if the host has it, or its first.</summary>
    public static string AddressOf(HostSpec host, HostFacts facts) =>
        host.Address ?? (facts.Addresses.Contains(host.Target.Host) ? host.Target.Host
            : facts.Addresses.Count > 0 ? facts.Addresses[0]
            : throw new CommandException(
                "it has no address that other hosts can reach. Set one in cluster.yaml, for example address: 10.0.0.1"));

    /// <summary>The address that the host's node has in the cluster.</summary>
    public static string AdvertisedBy(ClusterSpec spec, HostSpec host, HostFacts facts) =>
        spec.Mesh is not null && facts.Network.Address is { } inMesh ? inMesh.ToString() : AddressOf(host, facts);

    private Task<string> RunAsync(HostChange change, HostScript script, IReadOnlyList<string> arguments, CancellationToken cancellation) =>
        ssh.RunAsync(change.Host.Target, script, arguments, cancellation: cancellation);

    private async Task InstallSkepdAsync(SshTarget host, HostFacts facts, CancellationToken cancellation)
    {
        await using var package = (packages ?? throw new CommandException(
            "no skepd packages were found on this machine. Pass --packages with an unpacked release archive or the "
            + "folder that ./package made")).For(facts);
        await ssh.RunAsync(host, HostScript.InstallSkepd, input: package, cancellation: cancellation);
    }

    private async Task InstallSystemImageAsync(HostChange.InstallSystemImage install, CancellationToken cancellation)
    {
        await using var archive = File.OpenRead(install.Archive.Path);
        await ssh.RunAsync(install.Host.Target, HostScripts.InstallSystemImage, input: archive, cancellation: cancellation);
    }

    private async Task CertifySkepdAsync(HostSpec host, CaFile file, HostFacts facts, CancellationToken cancellation)
    {
        await using var files = spec.Access!.FilesFor(NamesOf(host, facts), file, facts.SkepdTls);
        await ssh.RunAsync(host.Target, HostScript.CertifySkepd, input: files, cancellation: cancellation);
    }

    private async Task ChangeEngineTlsAsync(HostChange.ChangeEngineTls change, HostFacts facts, ManagerLink? managers, CancellationToken cancellation)
    {
        var host = change.Host.Target;
        var settings = EngineSettings(await EngineFile.ReadAsync(ssh, host, cancellation), change.IsServed);
        await using var files = change.IsServed ? spec.Access!.FilesFor(NamesOf(change.Host, facts), CaFile.Admins, facts.EngineTls, ("daemon.json", settings)) : new MemoryStream(Encoding.UTF8.GetBytes(settings));
        var script = change.IsServed ? HostScript.ServeEngine : HostScript.HideEngine;
        Task RestartAsync() => ssh.RunAsync(host, script, input: files, cancellation: cancellation);
        await (change.Node is null ? RestartAsync() : RestartEngineAsync(change.Node, managers!, RestartAsync, cancellation));
    }

    /// <summary>The engine's own settings file with the keys for TLS, or without them.</summary>
    internal static string EngineSettings(string present, bool isServed) => EngineFile.Edit(present, settings =>
    {
        foreach (var (key, value) in ((string, JsonNode)[])[("tlsverify", true), ("tlscacert", "/etc/docker/tls/people.pem"), ("tlscert", "/etc/docker/tls/cert.pem"), ("tlskey", "/etc/docker/tls/key.pem")])
        {
            if (isServed)
                settings[key] = value;
            else
                settings.Remove(key);
        }
    });

    private async Task RotateLogsAsync(HostChange change, CancellationToken cancellation)
    {
        var settings = EngineFile.Edit(await EngineFile.ReadAsync(ssh, change.Host.Target, cancellation), EngineFile.RotateLogs);
        await ssh.SendAsync(change.Host.Target, HostScript.RotateLogs, [], settings, cancellation);
    }

    private static IEnumerable<string> NamesOf(HostSpec host, HostFacts facts) =>
        new[] { host.Target.Host, host.Address ?? "", facts.Hostname, "localhost", "127.0.0.1" }.Concat(facts.Addresses).Where(name => name.Length > 0);

    /// <summary>Lets a host look at its new settings, and changes nothing.</summary>
    /// <exception cref="CommandException">Its skepd does not take them.</exception>
    public Task CheckSettingsAsync(HostSpec host, HostFacts facts, CancellationToken cancellation) => SendSettingsAsync(host, facts, ["check"], cancellation);

    private Task<string> SendSettingsAsync(HostSpec host, HostFacts facts, string[] arguments, CancellationToken cancellation)
    {
        var settings = ClusterPlan.SettingsFor(spec, facts)!;
        AlertSettings.RequireSupport(settings, facts.SkepVersion);
        return ssh.SendAsync(host.Target, HostScript.ConfigureSkepd, arguments, ClusterPlan.SettingsText(settings), cancellation);
    }

    private async Task ConfigureAsync(HostChange change, HostFacts facts, CancellationToken cancellation)
    {
        await SendSettingsAsync(change.Host, facts, [], cancellation);
        if (change.Phase == Phase.Manager)
            await WaitForRestartedManagerAsync(change.Host.Target, cancellation);
    }

    /// <summary>The others list a manager as reachable for some seconds after it has stopped, so only its own answer counts.</summary>
    private async Task WaitForRestartedManagerAsync(SshTarget host, CancellationToken cancellation)
    {
        using var manager = new ManagerLink(ssh.Connect(host, spec.ManagerSocket), host);
        await ManagersWorkAsync(clock, manager, cancellation);
    }

    /// <summary>All hosts, whose networks a new cluster's address pool avoids.</summary>
    public IEnumerable<HostFacts> AllHosts { get; init; } = [];

    private async Task InitAsync(HostSpec host, HostFacts facts, int? mtu, CancellationToken cancellation)
    {
        using var api = ssh.Connect(host.Target, spec.ManagerSocket);
        var request = new Types.InitRequest { ListenAddr = $"0.0.0.0:{ClusterPort}", AdvertiseAddr = AdvertisedBy(spec, host, facts) };
        // The ingress network is created with the cluster.
        if (NetworkPlan.LabelsOf(spec, spec.Mesh is null ? mtu : facts.Network.Mtu) is { Count: > 0 } labels)
            request.Spec.Labels = labels;
        if (!spec.HasStockManagers && facts.SkepVersion is { } skepd && !Versions.IsOlder(skepd, than: WorkerTokens.Since))
            (request.Spec.Labels ??= [])[WorkerTokens.ClusterLabel] = "short-lived";
        var networks = AllHosts.SelectMany(other => other.Addresses.Concat(other.Routes)).Append(request.AdvertiseAddr);
        if (AddressPools.Choose(AddressPools.Parse(networks)) is { Count: > 0 } pools)
            (request.DefaultAddrPool, request.SubnetSize) = ([.. pools.Select(pool => pool.ToString())], 24);
        await api.Swarm.InitAsync(request, cancellation);
    }

    /// <returns>What the joined engine or skepd says of its swarm.</returns>
    private async Task<SwarmPart> JoinAsync(HostSpec host, string socket, HostRole role, HostFacts facts, ManagerLink managers, IReadOnlyList<string> managerAddresses, CancellationToken cancellation)
    {
        // The token goes through the API, since whoever lists a host's processes sees their arguments.
        using var api = ssh.Connect(host.Target, socket);
        if (spec.Mesh is not null && managerAddresses.Count > 0)
            await ssh.RunAsync(host.Target, HostScript.ReachManagers, [$"{Mesh.Port}", .. managerAddresses], cancellation: cancellation);
        await api.Swarm.JoinAsync(new Types.JoinRequest
        {
            ListenAddr = $"0.0.0.0:{ClusterPort}",
            AdvertiseAddr = AdvertisedBy(spec, host, facts),
            RemoteAddrs = [.. managerAddresses.Select(address => $"{address}:{ClusterPort}")],
            JoinToken = role == HostRole.Worker && socket == HostFacts.EngineSocket
                ? await Tokens.GetAsync(managers, cancellation)
                : await managers.TokenAsync(role, cancellation),
        }, cancellation);
        return SwarmPart.From((await api.InfoAsync(cancellation)).Swarm);
    }

    private async Task RejoinEngineAsync(HostChange change, HostFacts facts, ManagerLink managers, CancellationToken cancellation)
    {
        await ssh.RunAsync(change.Host.Target, "systemctl restart skepd", cancellation: cancellation);
        // If skepd was about to leave too, the next plan joins the host.
        await HostLoop.UntilAsync(clock, "timed out waiting for the engine to join. See: journalctl -u skepd", async () =>
            !await StandsByAsync(change.Host, cancellation) || (await managers.NodesAsync(cancellation)).Any(node =>
                node is { IsReady: true, Reachability: "reachable" } && node.Hostname == facts.Hostname && node.Id != facts.Skepd.NodeId),
            cancellation);
    }

    private async Task PromoteAsync(HostChange.ChangeRole promotion, HostFacts facts, ManagerLink managers, IReadOnlyList<string> managerAddresses, CancellationToken cancellation)
    {
        // Beside an engine that is a worker, skepd must stand by before it can become a manager.
        if (!spec.HasStockManagers && !await StandsByAsync(promotion.Host, cancellation))
            await JoinAsync(promotion.Host, spec.ManagerSocket, HostRole.Worker, facts, managers, managerAddresses, cancellation);
        await ChangeRoleAsync(promotion, managers, cancellation);
    }

    private async Task<bool> StandsByAsync(HostSpec host, CancellationToken cancellation)
    {
        using var api = ssh.Connect(host.Target, spec.ManagerSocket);
        return await api.HasPartAsync(cancellation);
    }

    private async Task ChangeRoleAsync(HostChange.ChangeRole change, ManagerLink managers, CancellationToken cancellation)
    {
        var isPromotion = change.Host.Role == HostRole.Manager;
        await managers.UpdateAsync(change.Node.Id, node => node.Role = isPromotion ? SwarmRole.Manager : SwarmRole.Worker, cancellation);
        await HostLoop.UntilAsync(clock, isPromotion ? "timed out waiting for the node to become a manager. See: skep doctor"
            : "timed out waiting for the node to be demoted. See: skep doctor", async () =>
            (await managers.NodesAsync(cancellation)).FirstOrDefault(node => node.Id == change.Node.Id) is { } node && node.Reachability == (isPromotion ? "reachable" : null), cancellation);
    }

    private async Task UpgradeSkepdAsync(HostChange.UpgradeSkepd upgrade, HostFacts facts, ManagerLink managers, CancellationToken cancellation)
    {
        if (packages?.Version != upgrade.To)
            throw new CommandException(
                $"cluster.yaml requires skepd {upgrade.To}, but the packages on this machine are "
                + $"{packages?.Version ?? "missing"}. Pass the right folder with --packages");
        AlertSettings.RequireSupport(spec.Settings, upgrade.To);
        // The host's file may still have the receivers.
        if (upgrade.IsBack && AlertSettings.IsOlder(upgrade.To)
            && ClusterPlan.SettingsFor(spec, facts) is { } settings && !ClusterPlan.HasSettings(facts, settings))
            await ConfigureAsync(upgrade, facts, cancellation);
        if (spec.Between is null)
            await InstallSkepdAsync(upgrade.Host.Target, facts, cancellation);
        else
            await Drain!.MaintainAsync(upgrade.Node.Id, () => UpgradeBetweenAsync(upgrade, facts, managers, spec.Between, cancellation), cancellation);
        await WaitForRestartedManagerAsync(upgrade.Host.Target, cancellation);
    }

    /// <summary>The upgrade of a machine that will be off for a while: the others must not count on this manager meanwhile.</summary>
    private async Task UpgradeBetweenAsync(HostChange.UpgradeSkepd upgrade, HostFacts facts, ManagerLink managers, string command, CancellationToken cancellation)
    {
        var host = upgrade.Host.Target;
        await ChangeRoleAsync(new HostChange.ChangeRole(upgrade.Host with { Role = HostRole.Worker }, upgrade.Node), managers, cancellation);
        await ssh.RunAsync(host, "systemctl stop skepd", cancellation: cancellation);
        using (var between = ChildProcess.Start(new ProcessStartInfo("sh", ["-c", command]) { Environment = { ["SKEP_HOST"] = host.ToString() } }))
        {
            await between.WaitForExitAsync(cancellation);
            if (between.ExitCode != 0)
                throw new CommandException(
                    $"the --between command exited with code {between.ExitCode}. This manager is still demoted; 'skep "
                    + "apply' promotes it again");
        }
        await HostLoop.UntilAsync(clock, "timed out waiting for the host to accept ssh after the --between command", async () =>
            await ssh.RunAsync(host, "true", cancellation: cancellation) is not null, cancellation);
        await InstallSkepdAsync(host, facts, cancellation);
        await ChangeRoleAsync(new HostChange.ChangeRole(upgrade.Host, upgrade.Node), managers, cancellation);
    }

    /// <summary>Lets a host fetch the packages for its upgrade, which disturbs nobody.</summary>
    /// <exception cref="CommandException">It cannot have that version.</exception>
    public Task PrepareAsync(HostChange.UpgradeEngine upgrade, bool isDryRun, CancellationToken cancellation) =>
        RunAsync(upgrade, HostScript.InstallEngine, EngineArguments(upgrade.To, isDryRun ? "check" : "download"), cancellation);

    private string[] EngineArguments(string? version, string step = "") => [version ?? "", step, spec.EngineRepository ?? ""];

    /// <summary>Drains a node, does what restarts its engine, and uses the node again when it is back.</summary>
    private async Task RestartEngineAsync(NodeFacts node, ManagerLink managers, Func<Task> restart, CancellationToken cancellation)
    {
        await Drain!.MaintainAsync(node.Id, restart, cancellation);
        await ManagersWorkAsync(clock, managers, cancellation);
    }

    private async Task RemoveAsync(HostChange.Remove removal, ManagerLink managers, CancellationToken cancellation)
    {
        var node = removal.Node;
        if (node.Role == HostRole.Manager)
        {
            await ChangeRoleAsync(new HostChange.ChangeRole(removal.Host with { Role = HostRole.Worker }, node), managers, cancellation);
            // Until the others have agreed without it, they need it.
            await ManagersWorkAsync(clock, managers, cancellation);
        }
        await (node.IsReady ? Drain!.RemoveAsync(node.Id, LeaveAsync, cancellation) : LeaveAsync());
        await managers.RemoveAsync(node.Id, cancellation);

        async Task LeaveAsync()
        {
            try
            {
                // The host's next cluster may not guard grants. By now another machine may have the address.
                if (HostLabel.Wrapper.IsIn(node.Labels)
                    && (await HostFacts.ReadAsync(ssh, removal.Host.Target, cancellation)).Engine.NodeId == node.Id)
                    await new WrapperSetup(ssh, removal.Host.Target, cancellation).RemoveAsync();
                // Even if the managers think that it is down: after a change of leader they think so for a moment of nodes that are well.
                await ClusterMaker.LeaveAsync(ssh, removal.Host.Target, node.Id, cancellation);
            }
            catch (SshException e) when (e.IsUnreachable)
            {
                // The machine may be gone by now. Its node is removed all the same.
            }
        }
    }

    /// <summary>Waits until there is a leader, and all managers are reachable.</summary>
    public static Task ManagersWorkAsync(TimeProvider clock, ManagerLink managers, CancellationToken cancellation) => HostLoop.UntilAsync(
        clock,
        "timed out waiting for all managers to become reachable. See: docker node ls", async () =>
    {
        var nodes = await managers.NodesAsync(cancellation);
        return nodes.Any(node => node.IsLeader) && nodes.All(node => node.Role == HostRole.Worker || node.Reachability == "reachable");
    }, cancellation);
}
