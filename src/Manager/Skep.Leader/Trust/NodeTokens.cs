using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Skep.Docker;
using Skep.Leader.Control;
using TokenState = Skep.Docker.Types.NodeToken;

namespace Skep.Leader.Trust;

/// <summary>Admits nodes by join tokens with limits.</summary>
public static class NodeTokens
{
    /// <summary>Stock's message.</summary>
    public const string Invalid = "A valid join token is necessary to join this cluster";

    public static ByteString HashOf(string token) => ByteString.CopyFrom(SHA256.HashData(Encoding.UTF8.GetBytes(token)));

    public static Wire.NodeToken? Find(ClusterState state, ByteString hash) =>
        state.Tokens.Values.FirstOrDefault(token => token.Hash == hash);

    /// <summary>An engine retries with the same signing request. It then is the same node, and costs no second use.</summary>
    public static string NodeIdOf(ByteString hash, ByteString csr) => Wire.SwarmId.FromRandom(SHA256.HashData([.. hash.Span, .. csr.Span]));

    public static string StateOf(ClusterState state, Wire.NodeToken token, DateTimeOffset now) =>
        token.Revoked || token.RootHash != state.Cluster?.RootCa.CaCertHash ? TokenState.Revoked
        : token.Spec.MaxUses > 0 && token.Used >= token.Spec.MaxUses ? TokenState.UsedUp
        : token.ExpiresAt.ToDateTimeOffset() <= now ? TokenState.Expired
        : TokenState.Valid;

    /// <returns>Null if the token admits another node.</returns>
    public static string? RefusalOf(ClusterState state, ByteString hash, DateTimeOffset now)
    {
        if (Find(state, hash) is not { } token)
            return Invalid;
        var reason = StateOf(state, token, now) switch
        {
            TokenState.Revoked => "was revoked",
            TokenState.UsedUp => "has no uses left",
            TokenState.Expired => "has expired",
            _ => TakesNodes(state, token.Spec.Namespace) ? null : "is for a namespace that no longer takes nodes",
        };
        return reason is null ? null : $"{Invalid}: the token {token.Id} {reason}. Ask an admin for a new one";
    }

    internal static bool TakesNodes(ClusterState state, string space) =>
        space.Length == 0 || state.Namespaces.GetValueOrDefault(space) is { Spec.OwnNodes: true };

    /// <summary>Counts a use, and marks a node that the same turn creates.</summary>
    internal static void Admit(Turn turn, ByteString hash, Wire.Node node)
    {
        if (RefusalOf(turn.State, hash, turn.Now) is { } refusal)
            throw Refusals.InvalidArgument(refusal);
        var token = Find(turn.State, hash)!.Clone();
        token.Used++;
        turn.Emit(new Mutation { PutToken = token });

        (node.Token, node.Owner) = (token.Id, token.Spec.Namespace);
        node.Spec.Annotations = new() { Labels = { token.Spec.Labels } };
        var labels = node.Spec.Annotations.Labels;
        if (!token.Spec.Automatic)
            labels[NodeTrust.TokenLabel] = token.Id;
        if (node.Owner.Length > 0)
            labels[Wire.FullName.Label] = node.Owner;
        if (token.Spec.Untrusted)
            labels[NodeTrust.UntrustedLabel] = "true";
        if (token.Spec.NeedsApproval)
            (labels[NodeTrust.PendingLabel], node.Spec.Availability) = ("true", Wire.NodeSpec.Types.Availability.Drain);
    }
}
