using Skep.Docker.Access;
using Skep.Docker.Grants;
using Skep.State;

namespace Skep.Stock;

/// <summary>The cluster, as a stock manager gets it from another one in a snapshot.</summary>
public static class ManagerContent
{
    /// <summary>What stock does not know of this cluster, each as a sentence without a full stop.</summary>
    public static IEnumerable<string> LossesOf(ClusterState state)
    {
        ArgumentNullException.ThrowIfNull(state);
        foreach (var node in state.Nodes.Values.Where(node => state.Managers.ContainsKey(node.Id)))
            yield return $"{node.Description?.Hostname ?? node.Id} has no engine, "
                + "so it cannot be a node under Docker's built-in managers";
        var jobs = state.Services.Values.Where(service => IdleJobs.SkippedSlotsOf(state, service).Any())
            .Select(service => service.Spec.Annotations.Name).Order(StringComparer.Ordinal).ToList();
        if (jobs.Count > 0)
            yield return "these jobs have failed or not run everywhere, and will be listed as completed so that "
                + $"Docker's built-in managers do not start them: {string.Join(", ", jobs)}. "
                + "To run one: docker service update --force NAME";
        foreach (var note in UnpinnedServices.NotesOn(state))
            yield return note;
        if (state.Tokens.Values.Any(token => !token.Spec.Automatic))
            yield return "Docker's built-in managers do not accept the join tokens of skep node token";
        yield return "Docker's built-in managers keep no history; skepd's stays in its data directory";
        yield return "Docker's built-in managers have no roles or tokens: only admins with a certificate keep their access";
    }

    /// <summary>What a stock manager cannot keep and must not get, each as sentences.</summary>
    public static IEnumerable<string> ObstaclesOf(ClusterState state)
    {
        ArgumentNullException.ThrowIfNull(state);
        if (state.Nodes.Values.Any(node => HostLabel.Wrapper.IsIn(node.Spec?.Annotations?.Labels))
            && new UserList(state.Configs.ByName(UserList.ConfigName)?.Spec.Annotations.Labels).WithRoles is [_, ..] users)
        {
            yield return "Nodes have host access, which Docker's built-in managers cannot limit to admins. "
                + $"Revoke the users with other roles ({string.Join(", ", users)}), "
                + $"or remove {HostLabel.FileKey} from cluster.yaml and run: skep apply.";
        }
        if (state.Nodes.Values.Where(node => !Docker.NodeTrust.IsTrusted(node.Spec?.Annotations?.Labels)).ToList() is [_, ..] untrusted)
        {
            var tokens = untrusted.Select(node => node.Token).Distinct().Order(StringComparer.Ordinal);
            yield return "Docker's built-in managers would send secrets and network keys to nodes that are untrusted or await "
                + $"approval. Remove those nodes first: skep node token revoke --nodes {string.Join(' ', tokens)}.";
        }
        if (state.Replicas.Values.Select(volume => volume.Name).Where(name => state.Replicas.ByName(name) is not null)
            .Order(StringComparer.Ordinal).ToList() is [_, ..] replicated)
        {
            yield return $"Docker's built-in managers do not support replicated volumes ({string.Join(", ", replicated)}). "
                + $"Remove {Docker.ReplicaLabels.ComposeKey} from their Compose files, and deploy again.";
        }
        if (state.Namespaces.Count > 0)
        {
            var names = string.Join(", ", state.Namespaces.Keys.Order(StringComparer.Ordinal));
            yield return $"Docker's built-in managers do not support namespaces ({names}). "
                + "Redeploy their services without a namespace, and then run: skep namespace rm NAME.";
        }
        else if (state.Nodes.Values.Any(node => node.Owner.Length > 0 || node.Move != Wire.Node.Types.Move.Settled))
        {
            yield return "Nodes of a removed namespace are still returning to the common nodes: try again in a few "
                + "seconds.";
        }
    }

    /// <param name="raftId">The only member of the stock managers' Raft group.</param>
    /// <param name="nodeId">Its node.</param>
    /// <param name="address">The host:port at which it is reached.</param>
    public static byte[] Of(ClusterState state, ulong raftId, string nodeId, string address)
    {
        ArgumentNullException.ThrowIfNull(state);
        var member = new RaftMember { RaftId = raftId, NodeId = nodeId, Addr = address };
        return new Snapshot { Membership = new ClusterSnapshot { Members = { member } }, Store = ObjectConversion.Convert(state, nodeId) }.ToByteArray();
    }
}
