using System.Text.RegularExpressions;
using Skep.Docker;
using Skep.Leader.Certificates;
using Skep.Leader.Control;
using TokenState = Skep.Docker.Types.NodeToken;

namespace Skep.Leader.Trust;

/// <summary>skep node token create and revoke, and skep node approve.</summary>
internal static partial class TokenControl
{
    private const int MaxTokens = 10_000;
    private const int MaxSpecBytes = 4096;
    private const int MaxDays = 365;

    /// <summary>How long an expired token without nodes is still listed.</summary>
    private static readonly TimeSpan s_retention = TimeSpan.FromDays(1);

    public static Wire.CreateTokenResponse Create(Turn turn, Wire.CreateTokenRequest request)
    {
        var (state, spec) = (turn.State, request.Spec ?? throw Refusals.InvalidArgument());
        var name = spec.Automatic ? $"auto-{turn.Ids.NextId()[..12]}" : request.Name;
        Validate(state, name, spec);
        // A token stays while it has nodes. Its format keeps out older managers, which would trust those nodes.
        var inUse = state.Nodes.Values.Select(node => node.Token).ToHashSet();
        if (state.Tokens.TryGetValue(name, out var present)
            && (inUse.Contains(name) || NodeTokens.StateOf(state, present, turn.Now) == TokenState.Valid))
            throw Refusals.AlreadyExists($"the join token {name} already exists, and is valid or has nodes. Choose another name");
        var unused = state.Tokens.Values.Where(token => !inUse.Contains(token.Id)).ToList();
        var outdated = unused.FindAll(token => token.ExpiresAt.ToDateTimeOffset() + s_retention < turn.Now);
        if (unused.Count - outdated.Count >= MaxTokens)
            throw Refusals.FailedPrecondition($"the cluster has reached its limit of {MaxTokens} join tokens without nodes");
        foreach (var id in outdated.Select(token => token.Id).Order(StringComparer.Ordinal))
            turn.Emit(new Mutation { RemoveToken = new() { Id = id } });

        var root = state.Cluster!.RootCa;
        var secret = ClusterRoot.NewJoinToken(turn, root.CaCert);
        var created = new Wire.NodeToken
        {
            Id = name,
            Spec = spec.Clone(),
            Hash = NodeTokens.HashOf(secret),
            RootHash = root.CaCertHash,
            ExpiresAt = SwarmTime.ToWire(turn.Now) + spec.Lifetime,
        };
        turn.Emit(new Mutation { PutToken = created });
        return new() { Token = created, Secret = secret };
    }

    public static Wire.NodeToken Revoke(Turn turn, Wire.RevokeTokenRequest request)
    {
        var token = turn.State.Tokens.GetValueOrDefault(request.Name) ?? throw Refusals.NotFound("join token", request.Name);
        if (request.NodeIds.Count > Docker.Types.NodeTokenRevocation.MaxNodes)
            throw Refusals.InvalidArgument($"one request can remove at most {Docker.Types.NodeTokenRevocation.MaxNodes} nodes");
        var nodes = request.NodeIds.Distinct().Where(turn.State.Nodes.ContainsKey).Select(id => turn.State.Nodes[id]).ToList();
        if (nodes.Find(node => node.Token != token.Id) is { } other)
            throw Refusals.InvalidArgument($"node {other.Id} did not join with the token {token.Id}");
        if (nodes.Count > 0)
            NodeControl.Remove(turn, nodes, force: true);
        if (token.Revoked)
            return token;
        var revoked = new Wire.NodeToken(token) { Revoked = true };
        if (token.ExpiresAt.ToDateTimeOffset() > turn.Now)
            revoked.ExpiresAt = SwarmTime.ToWire(turn.Now);
        turn.Emit(new Mutation { PutToken = revoked });
        return revoked;
    }

    public static Wire.UpdateNodeResponse Approve(Turn turn, Wire.ApproveNodeRequest request)
    {
        var present = turn.State.Nodes.GetValueOrDefault(request.NodeId) ?? throw Refusals.NotFound("node", request.NodeId);
        if (!present.IsPending())
            return new() { Node = present };
        var node = present.Clone();
        node.Spec.Annotations.Labels.Remove(NodeTrust.PendingLabel);
        node.Spec.Annotations.Labels.Remove(NodeTrust.HostnameLabel);
        node.Spec.Availability = Wire.NodeSpec.Types.Availability.Active;
        node = node.Claimed is { } claimed ? NodeClaims.Apply(node, claimed) : node;
        turn.Emit(new Mutation { PutNode = new() { Node = node }, Saved = true });
        return new() { Node = node };
    }

    private static void Validate(ClusterState state, string name, Wire.NodeTokenSpec spec)
    {
        if (!Name().IsMatch(name))
            throw Refusals.InvalidArgument("a token's name must have up to 40 lowercase letters, digits and inner dashes");
        if (spec.Lifetime is not { Seconds: > 0 and <= MaxDays * TimeSpan.SecondsPerDay })
            throw Refusals.InvalidArgument($"a token must expire after 1 second to {MaxDays} days");
        if (spec.MaxUses < 0)
            throw Refusals.InvalidArgument("a token's number of uses cannot be negative");
        if (spec.CalculateSize() > MaxSpecBytes)
            throw Refusals.InvalidArgument($"a token's labels can have at most {MaxSpecBytes} bytes");
        if (spec.Labels.Keys.FirstOrDefault(IsReserved) is { } label)
            throw Refusals.InvalidArgument($"a token cannot set the label '{label}': labels that begin with skep. are reserved");
        if (!NodeTokens.TakesNodes(state, spec.Namespace))
            throw NodeControl.NamespaceRefusal(state, spec.Namespace);
    }

    private static bool IsReserved(string label) => label.StartsWith("skep.", StringComparison.OrdinalIgnoreCase);

    [GeneratedRegex(@"^[a-z0-9]([a-z0-9-]{0,38}[a-z0-9])?\z")]
    private static partial Regex Name();
}
