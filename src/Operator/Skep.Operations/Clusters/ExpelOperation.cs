using Skep.Client;
using Skep.Hosts.Access;
using Skep.Planning.Nodes;

namespace Skep.Operations.Clusters;

/// <param name="IsRootRotated">False if the rotation still waits for nodes that are down.</param>
/// <param name="Secrets">The names of those that the node could read.</param>
public sealed record ExpelResult(bool IsUnlockKeyRotated, bool IsRootRotated, IReadOnlyList<string> Secrets)
{
    public string ClusterId { get; init; } = "";

    /// <summary>The removed node's name in cluster.yaml; null if it had none.</summary>
    public SshTarget? Host { get; init; }
}

/// <summary>Removes a manager that is no longer trusted, and replaces the root CA, the join tokens and the unlock key.</summary>
/// <param name="name">The node; null if it is removed already.</param>
public sealed class ExpelOperation(OperationContext context, DockerApi api, string? name)
{
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan s_demotionTimeout = TimeSpan.FromSeconds(30);

    /// <summary>The nodes of the expelled manager are not ready until they have reconnected.</summary>
    private static readonly TimeSpan s_reconnectTime = TimeSpan.FromSeconds(30);

    /// <summary>A node that is down for longer only delays the rotation.</summary>
    private static readonly TimeSpan s_rotationTimeout = TimeSpan.FromMinutes(3);

    /// <returns>The changes as text.</returns>
    public async Task<IReadOnlyList<string>> PlanAsync(CancellationToken cancellation)
    {
        var changes = new List<string>();
        if (name is not null)
        {
            var node = await FindAsync(name, cancellation);
            if (node.ManagerStatus is not null
                && (await api.Nodes.ListAsync(cancellation, Filter.Managers)).All(manager => manager.ID == node.ID))
                throw new CommandException($"cannot expel {node.Description.Hostname}, the only manager. "
                    + "Promote another node first: docker node promote NODE");
            changes.Add($"{(node.ManagerStatus is null ? "remove" : "demote and remove")} node {node.Description.Hostname}");
            var costs = await new Stacks.Nodes.NodeGuard().CostsAsync(
                api, new Dictionary<string, NodeAction> { [node.ID] = NodeAction.Remove }, cancellation);
            foreach (var data in costs.SelectMany(cost => cost.AtRisk))
                context.Warn($"this stays on {name}, so its services lose it: {data.Details}");
        }
        changes.Add("rotate the root CA and both join tokens");
        changes.AddRange(await EffectsOnTokensAsync(cancellation));
        if ((await api.Swarm.GetAsync(cancellation)).Spec.EncryptionConfig.AutoLockManagers)
            changes.Add("rotate the unlock key");
        return changes;
    }

    public async Task<ExpelResult> RunAsync(CancellationToken cancellation)
    {
        var target = name is null ? null : Hosts.NodeFacts.From(await FindAsync(name, cancellation)).Host;
        var host = target is null ? null : SshTarget.Parse(target);
        if (name is not null)
            await RemoveAsync(name, cancellation);
        try
        {
            return await RotateAsync(cancellation) with { Host = host };
        }
        finally
        {
            // Later commands must not fail over to it. This comes last, because a failover writes the context too.
            if (host is not null)
                api.Endpoint?.Forget([$"ssh://{host}", ContextFile.AddressOf(host.Host)]);
        }
    }

    private async Task<ExpelResult> RotateAsync(CancellationToken cancellation)
    {
        var cluster = await api.Swarm.GetAsync(cancellation);
        var isLocked = cluster.Spec.EncryptionConfig.AutoLockManagers;
        foreach (var effect in await EffectsOnTokensAsync(cancellation))
            context.Report($"the rotation will {effect}");
        await api.Swarm.RotateAsync(unlockKey: isLocked, cancellation);
        context.Report(isLocked
            ? "rotated the join tokens and the unlock key. See: docker swarm join-token, docker swarm unlock-key"
            : "rotated the join tokens. See: docker swarm join-token");
        var isRotated = await WaitForRotationAsync(cancellation);
        context.Report(isRotated
            ? "rotated the root CA and all node certificates"
            : "the root CA rotation is waiting for nodes that are down. Start them, or remove them with docker node rm");
        var secrets = await api.Secrets.ListAsync(cancellation);
        return new(isLocked, isRotated, [.. secrets.Select(secret => secret.Spec.Name).Order(StringComparer.Ordinal)])
        {
            ClusterId = cluster.ID,
        };
    }

    private async Task<Types.Node> FindAsync(string node, CancellationToken cancellation) =>
        await api.Nodes.GetAsync(node, cancellation) is var found && found.IsTrusted() ? found : throw new CommandException(
            $"{node} was never trusted with a key, so none needs to be rotated. To remove it: docker node rm --force {node}");

    private async Task<List<string>> EffectsOnTokensAsync(CancellationToken cancellation)
    {
        var tokens = (await api.Tokens.ListAsync(cancellation) ?? []).Where(token => !token.Spec.Automatic).ToList();
        var effects = new List<string>();
        if (tokens.Where(token => token.State == Types.NodeToken.Valid).Select(token => token.ID).ToList() is [_, ..] valid)
            effects.Add($"revoke the join tokens {string.Join(", ", valid)}");
        if (tokens.Exists(token => token.Spec.Untrusted && token.NodeIDs.Count > 0))
            effects.Add("lock out the untrusted nodes that are offline");
        return effects;
    }

    private async Task RemoveAsync(string node, CancellationToken cancellation)
    {
        if ((await FindAsync(node, cancellation)).ManagerStatus is not null)
        {
            context.Report($"demoting {node} …");
            await api.Nodes.UpdateAsync(node, spec => spec.Role = Docker.SwarmRole.Worker, cancellation);
        }
        for (var poller = new Poller(context.Clock,
            s_demotionTimeout)
        { Interval = s_pollInterval }; ; await poller.NextAsync(cancellation))
        {
            try
            {
                await api.Nodes.ForceRemoveAsync(node, cancellation);
                context.Report($"node {node} is removed, and its certificate is no longer accepted");
                return;
            }
            catch (DockerException e) when (e.Error == DockerError.StillManager && !poller.HasTimedOut)
            {
                // The demotion is not complete yet.
            }
        }
    }

    private async Task<bool> WaitForRotationAsync(CancellationToken cancellation)
    {
        var reported = "";
        for (var poller = new Poller(context.Clock,
            s_rotationTimeout)
        { Interval = s_pollInterval }; ; await poller.NextAsync(cancellation))
        {
            var cluster = await api.Swarm.GetAsync(cancellation);
            if (!cluster.RootRotationInProgress || poller.HasTimedOut)
                return !cluster.RootRotationInProgress;
            var next = cluster.TLSInfo.CertIssuerPublicKey ?? [];
            var nodes = await api.Nodes.ListAsync(cancellation);
            var waiting = nodes.Where(node => !next.SequenceEqual(node.Description.TLSInfo.CertIssuerPublicKey ?? [])).ToList();
            var down = waiting.Where(node => node.Status.State != Docker.NodeState.Ready && poller.Elapsed > s_reconnectTime)
                .Select(node => node.Description.Hostname);
            var line = $"rotating the root CA: {nodes.Count - waiting.Count} of {nodes.Count} nodes have a new certificate"
                + (down.ToList() is [_, ..] names ? $". Start these, or remove them with docker node rm: {Amounts.Shorten(names)}" : "");
            if (line != reported)
                context.Report(reported = line);
        }
    }
}
