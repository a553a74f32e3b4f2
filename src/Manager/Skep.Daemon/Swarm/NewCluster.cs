using Skep.Security.Keys;

namespace Skep.Daemon.Swarm;

/// <summary>Makes what <c>docker swarm init</c> needs before there is a manager: the cluster with its root CA, and the first manager's keys and certificate.</summary>
internal static class NewCluster
{
    public static (Wire.Cluster Cluster, ManagerCertificate Certificate) Make(SwarmInit init, SwarmFile file, string certificateDirectory, DateTimeOffset now)
    {
        var cluster = ClusterFactory.Create(new ClusterSettings
        {
            Spec = init.Spec,
            DefaultAddressPools = init.DefaultAddrPool.Count > 0 ? init.DefaultAddrPool : PoolsAwayFromHost(init, file),
            SubnetSize = init.SubnetSize,
            DataPathPort = init.DataPathPort,
        }, now);
        using var root = RootCertificateAuthority.Load(cluster.RootCa.CaCert, cluster.RootCa.CaKey);
        var keys = ManagerKeys.Create(certificateDirectory, Wire.UnlockKey.Of(cluster), unlockKeyVersion: 0);
        var identity = new Wire.NodeIdentity(file.ManagerId, Wire.NodeRole.Manager, cluster.Id) { RaftId = file.RaftId };
        return (cluster, ManagerCertificate.Create(certificateDirectory, keys, root, identity, ClusterFactory.NodeCertificateLifetime(cluster.Spec), now));
    }

    private static List<string> PoolsAwayFromHost(SwarmInit init, SwarmFile file) =>
    [
        .. Docker.AddressPools.Choose(HostNetworks.Read(IPEndPoint.Parse(file.AdvertiseAddr).Address))
            .Where(pool => init.SubnetSize == 0 || pool.PrefixLength <= init.SubnetSize)
            .Select(pool => pool.ToString()),
    ];
}
