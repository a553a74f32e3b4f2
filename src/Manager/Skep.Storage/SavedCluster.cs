using Skep.Leader.Trust;
using Skep.Leader.Volumes;
using Skep.Security;

namespace Skep.Storage;

/// <summary>The saved data from which a cluster can be restored.</summary>
/// <param name="Credentials">The credentials of the manager that saved the cluster; null when they are not needed.</param>
public sealed record SavedCluster(StateStore Store, ManagerCredentials? Credentials) : IDisposable
{
    /// <summary>Sets a label of the cluster, which then holds from the restored manager's first moment.</summary>
    public void SetLabel(string name, string value, DateTimeOffset now)
    {
        var cluster = Store.Read(state => state.Cluster)!.Clone();
        cluster.Spec.Annotations.Labels[name] = value;
        Store.Apply(new() { Format = 1, Time = SwarmTime.ToLog(now), Mutations = { new Mutation { PutCluster = new() { Cluster = cluster } } } });
    }

    /// <inheritdoc cref="RestoredRecords"/>
    public void UnconfirmVolumes(DateTimeOffset now) => RestoredRecords.Unconfirm(Store, now, ClusterFactory.NewId);

    /// <summary>The names of the join tokens that an admin has created, and that still admit nodes.</summary>
    public IReadOnlyList<string> ValidTokens(DateTimeOffset now) => Store.Read(state => state.Tokens.Values
        .Where(token => !token.Spec.Automatic && NodeTokens.StateOf(state, token, now) == Docker.Types.NodeToken.Valid)
        .Select(token => token.Id).ToList());

    public void Dispose() => Store.Dispose();
}
