using Skep.Client;
using Skep.Docker;
using Skep.Planning.Nodes;

namespace Skep.Operations.Clusters;

/// <summary>Creates and revokes join tokens, and approves their nodes.</summary>
public sealed class TokenOperations(OperationContext context, DockerApi api)
{
    public bool IsDryRun { get; init; }

    public async Task<IReadOnlyList<Types.NodeToken>> ListAsync(CancellationToken cancellation) =>
        await api.Tokens.ListAsync(cancellation) ?? throw new CommandException("these managers do not support join tokens with limits. "
            + "Migrate Docker's built-in managers with 'skep cluster adopt', or upgrade skepd with 'skep upgrade'");

    public async Task<Types.NodeToken> CreateAsync(Types.NodeTokenSpec spec, CancellationToken cancellation)
    {
        var isFirst = await ListAsync(cancellation) is [];
        var token = await api.Tokens.CreateAsync(spec, cancellation);
        if (isFirst)
            context.Errors.WriteLine("note: this is the cluster's first such token, so its managers now need Skep 0.4.0 or newer");
        return token;
    }

    /// <param name="abandoned">The data that may stay behind on trusted nodes.</param>
    /// <returns>The changes as text.</returns>
    public async Task<IReadOnlyList<string>> RevokeAsync(
        IReadOnlyList<string> names, bool removesNodes, IReadOnlySet<string> abandoned, CancellationToken cancellation)
    {
        var tokens = await FindAsync(names, cancellation);
        var changes = tokens.ConvertAll(token => $"revoke the token {token.ID}, and {(removesNodes ? "remove" : "keep")} "
            + $"{Amounts.Say((token.NodeIDs.Count, "node"))} with {Amounts.Say((token.RunningTasks, "running task"))}");
        changes.ForEach(context.Report);
        if (removesNodes)
            await CheckRemovalAsync(tokens, abandoned, cancellation);
        if (!context.Proceed(IsDryRun, asks: removesNodes))
            return changes;
        foreach (var token in tokens)
            await api.Tokens.RevokeAsync(token.ID, [], cancellation);
        // More nodes may have joined until the revocation.
        foreach (var token in removesNodes ? await FindAsync(names, cancellation) : [])
        {
            foreach (var nodes in token.NodeIDs.Chunk(Types.NodeTokenRevocation.MaxNodes))
            {
                await api.Tokens.RevokeAsync(token.ID, nodes, cancellation);
                context.Report($"removed {Amounts.Say((nodes.Length, "node"))} of {token.ID}");
            }
        }
        context.Report(removesNodes
            ? "Revoked. Containers on removed nodes keep running until their owners run: docker swarm leave"
            : "Revoked.");
        return changes;
    }

    /// <param name="token">Null for those of all tokens.</param>
    public async Task<List<Types.Node>> ListPendingAsync(string? token, CancellationToken cancellation)
    {
        await FindAsync(token is null ? [] : [token], cancellation);
        var nodes = await api.Nodes.ListAllAsync(cancellation, Filter.NodeLabel(NodeTrust.PendingLabel));
        return [.. nodes.Where(node => token is null || node.Spec.Labels!.GetValueOrDefault(NodeTrust.TokenLabel) == token)];
    }

    /// <param name="token">Approves all nodes of this token.</param>
    /// <returns>The nodes that it has approved.</returns>
    public async Task<List<Types.Node>> ApproveAsync(IReadOnlyList<string> names, string? token, CancellationToken cancellation)
    {
        var nodes = token is null ? [] : await ListPendingAsync(token, cancellation);
        foreach (var name in names)
        {
            nodes.Add(await api.Nodes.FindAsync(name, cancellation) ?? throw new CommandException(
                $"no such node: {name}. A claimed hostname is not accepted. For the nodes' names, run: skep node approve"));
        }
        var revoked = (await api.Tokens.ListAsync(cancellation) ?? []).Where(one => one.State == Types.NodeToken.Revoked).ToList();
        var trusted = (await api.Nodes.ListAsync(cancellation)).ToList();
        var (approved, skipped) = (new List<Types.Node>(), new List<string>());
        foreach (var node in nodes.Where(node => NodeTrust.IsPending(node.Spec.Labels)).DistinctBy(node => node.ID))
        {
            var revokedToken = revoked.Find(one => one.NodeIDs.Contains(node.ID));
            if (revokedToken is not null)
                context.Warn($"node {node.ID} joined with the token {revokedToken.ID}, which is revoked");
            var namesake = NamesakeOf(node, trusted);
            if (namesake is not null)
            {
                context.Warn($"node {node.ID} claims the hostname of the trusted node {namesake.ID} "
                    + $"({namesake.Description.Hostname}), so constraints on that name match both. "
                    + $"To reject it: docker node rm --force {node.ID}");
            }
            // Each alone is usual: revoking a token keeps its nodes, and a host that joins again keeps its name.
            if (token is not null && revokedToken is not null && namesake?.Status.State == NodeState.Ready)
            {
                skipped.Add(node.ID);
                continue;
            }
            await api.Nodes.ApproveAsync(node.ID, cancellation);
            approved.Add(await api.Nodes.GetAsync(node.ID, cancellation));
            if (approved[^1].IsTrusted())
                trusted.Add(approved[^1]);
            context.Report($"approved {node.ID} ({approved[^1].Description.Hostname})");
        }
        if (skipped.Count > 0)
        {
            throw new CommandException(
                $"skipped {Amounts.Say((skipped.Count, "node"))} with a revoked token and the hostname of a running node. "
                + $"To approve anyway: skep node approve {string.Join(' ', skipped)}");
        }
        if (approved.Count == 0)
            context.Report("None of these nodes awaits approval.");
        return approved;
    }

    /// <summary>Finds a trusted node with the claimed hostname, a ready one first. Untrusted nodes never get theirs.</summary>
    private static Types.Node? NamesakeOf(Types.Node waiting, List<Types.Node> trusted) => NodeTrust.IsUntrusted(waiting.Spec.Labels)
        ? null
        : trusted.Where(node => node.Description.Hostname.Equals(
                waiting.Spec.Labels!.GetValueOrDefault(NodeTrust.HostnameLabel), StringComparison.OrdinalIgnoreCase))
            .MaxBy(node => node.Status.State == NodeState.Ready);

    private async Task<List<Types.NodeToken>> FindAsync(IReadOnlyList<string> names, CancellationToken cancellation)
    {
        var tokens = (await ListAsync(cancellation)).ToDictionary(token => token.ID);
        if (names.Any(name => name.StartsWith("SWMTKN", StringComparison.Ordinal)))
            throw new CommandException("pass the token's name, not the token itself. See: skep node token ls");
        return [.. names.Distinct().Select(name =>
            tokens.GetValueOrDefault(name) ?? throw new CommandException($"no such token: {name}. See: skep node token ls"))];
    }

    private async Task CheckRemovalAsync(List<Types.NodeToken> tokens, IReadOnlySet<string> abandoned, CancellationToken cancellation)
    {
        var actions = tokens.SelectMany(token => token.NodeIDs).ToDictionary(id => id, _ => NodeAction.Remove);
        var guard = DataGuards.Create(ssh: null, abandoned);
        var costs = await guard.CostsAsync(api, actions, cancellation);
        if (costs.FirstOrDefault(cost => cost.Node.Spec.IsManager()) is { Hostname: var manager })
            throw new CommandException($"{manager} is a manager now. First run: docker node demote {manager}");
        foreach (var cost in costs)
        {
            context.Report($"remove the trusted node {cost.Hostname}"
                + (cost.Node.Spec.Labels?.ContainsKey(DockerLabels.Host) == true ? ". Remove it from cluster.yaml too" : ""));
        }
        DataGuards.Report(guard, costs, IsDryRun, context.Output);
    }
}
