using Google.Protobuf.WellKnownTypes;

namespace Skep.Leader.Nodes;

/// <summary>Removed nodes and managers are refused until their certificates have expired. As in stock Docker, the list of them is part of the cluster object.</summary>
public static class LockedOut
{
    /// <summary>Entries stay on the list for this time after the certificate has expired, in case clocks differ.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromDays(7);

    /// <param name="id">The id of a node or a manager, which is the name in its certificate.</param>
    public static bool Contains(ClusterState state, string id)
    {
        ArgumentNullException.ThrowIfNull(state);
        return state.Cluster?.BlacklistedCertificates.ContainsKey(id) == true;
    }

    /// <param name="id">The id of a node or a manager, which is the name in its certificate.</param>
    /// <param name="expiry">The expiry of the certificate; null if it is unknown, and the id stays locked out for ever.</param>
    internal static void Add(Turn turn, string id, Timestamp? expiry) => Add(turn, [(id, expiry)]);

    internal static void Add(Turn turn, IEnumerable<(string Id, Timestamp? Expiry)> removed)
    {
        var cluster = turn.State.Cluster!.Clone();
        ForgetExpired(turn, cluster);
        foreach (var (id, expiry) in removed)
            cluster.BlacklistedCertificates[id] = new Wire.BlacklistedCertificate { Expiry = expiry };
        turn.Emit(new Mutation { PutCluster = new PutCluster { Cluster = cluster } });
    }

    internal static void ForgetExpired(Turn turn, Wire.Cluster cluster)
    {
        foreach (var (id, certificate) in cluster.BlacklistedCertificates.ToList())
        {
            if (certificate.Expiry is { } expiry && expiry.ToDateTimeOffset() + Grace < turn.Now)
                cluster.BlacklistedCertificates.Remove(id);
        }
    }
}
