using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Skep.Leader.Certificates;
using Skep.Leader.Control;
using Skep.Wire;

namespace Skep.Security;

/// <summary>Makes the cluster object of <c>docker swarm init</c>. Only the gossip keys are missing, which the manager's rules make.</summary>
public static class ClusterFactory
{
    private const uint DefaultSubnetSize = 24;
    private const uint MaxSubnetSize = 29;
    private const uint DefaultDataPathPort = 4789;
    private const string DefaultAddressPool = "10.0.0.0/8";

    /// <summary>Makes a new cluster: its id, the spec with stock's defaults, the root CA, the join tokens and the address pools.</summary>
    /// <exception cref="ControlException">InvalidArgument: a setting is invalid. Unimplemented: skepd does not support it.</exception>
    public static Cluster Create(ClusterSettings settings, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(settings);
        var spec = ClusterSpecs.Complete(settings.Spec.Clone());
        ClusterSpecs.Validate(spec);
        var port = settings.DataPathPort != 0 ? settings.DataPathPort : DefaultDataPathPort;
        if (port is < 1024 or > 49151)
            throw Invalid($"Datapath port number is not in valid range (1024-49151) : {port}");
        using var root = Root(spec.CaConfig, now);
        var cluster = new Cluster
        {
            Id = NewId(),
            RootCa = new RootCA
            {
                CaCert = root.CertificatePem,
                CaKey = root.KeyPem,
                CaCertHash = ClusterRoot.HashOf(root.CertificatePem),
                JoinTokens = new JoinTokens { Worker = NewJoinToken(root), Manager = NewJoinToken(root) },
                LastForcedRotation = spec.CaConfig.ForceRotate,
            },
            Spec = spec,
            VXLANUDPPort = port,
        };
        // The root's key is kept in RootCa only.
        spec.CaConfig.SigningCaCert = ByteString.Empty;
        spec.CaConfig.SigningCaKey = ByteString.Empty;
        if (spec.EncryptionConfig.AutoLockManagers)
            cluster.UnlockKeys.Add(new EncryptionKey { Subsystem = UnlockKey.Subsystem, Key = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(UnlockKey.Bytes)) });
        AddPools(cluster, settings);
        return cluster;
    }

    /// <summary>Makes a new id for a cluster, a manager or a node, with cryptographic randomness.</summary>
    public static string NewId() => SwarmId.FromRandom(RandomNumberGenerator.GetBytes(17));

    /// <summary>How long a node's certificate is valid according to the cluster's spec.</summary>
    public static TimeSpan NodeCertificateLifetime(ClusterSpec? spec) =>
        spec?.CaConfig?.NodeCertExpiry?.ToTimeSpan() ?? ClusterSpecs.DefaultNodeCertificateExpiry;

    private static RootCertificateAuthority Root(CAConfig config, DateTimeOffset now)
    {
        if (config.SigningCaCert.IsEmpty)
            return RootCertificateAuthority.Create(now);
        if (config.SigningCaKey.IsEmpty)
            throw new ControlException(ControlError.Unimplemented,
                "a swarm cannot be created with an external root key: create it first, then rotate with docker swarm "
                + "ca --rotate --ca-cert … --external-ca …");
        try
        {
            var root = RootCertificateAuthority.Load(config.SigningCaCert, config.SigningCaKey);
            return root.NotAfter >= now.AddYears(1) ? root : throw Invalid("CA certificate expires too soon");
        }
        catch (InvalidRootException e)
        {
            throw Invalid(e.Message);
        }
    }

    private static string NewJoinToken(RootCertificateAuthority root) =>
        JoinToken.Create(root.CertificatePem.Span, RandomNumberGenerator.GetBytes(JoinToken.SecretBytes));

    private static void AddPools(Cluster cluster, ClusterSettings settings)
    {
        cluster.SubnetSize = settings.SubnetSize != 0 ? settings.SubnetSize : DefaultSubnetSize;
        if (cluster.SubnetSize > MaxSubnetSize)
            throw Invalid($"subnet size is out of range: {cluster.SubnetSize}");
        var pools = settings.DefaultAddressPools.Count > 0 ? settings.DefaultAddressPools : [DefaultAddressPool];
        var networks = new List<IPNetwork>();
        foreach (var pool in pools)
        {
            var network = ParsePool(pool);
            if (network.PrefixLength > cluster.SubnetSize)
                throw Invalid($"invalid CIDR: \"{pool}\". Subnet size is too small for pool: {cluster.SubnetSize}");
            if (networks.Exists(other => other.Contains(network.BaseAddress) || network.Contains(other.BaseAddress)))
                throw Invalid($"invalid CIDR: \"{pool}\" overlaps another default address pool");
            networks.Add(network);
            cluster.DefaultAddressPool.Add(network.ToString());
        }
    }

    /// <summary>Like Go's ParseCIDR, this clears the address bits beyond the prefix instead of refusing them.</summary>
    private static IPNetwork ParsePool(string pool)
    {
        if (pool.Split('/') is not [var address, var length]
            || !IPAddress.TryParse(address, out var ip) || ip.AddressFamily != AddressFamily.InterNetwork
            || !int.TryParse(length, NumberStyles.None, CultureInfo.InvariantCulture, out var bits) || bits > 32)
        {
            throw Invalid($"invalid CIDR address: {pool}");
        }
        var mask = bits == 0 ? 0u : uint.MaxValue << (32 - bits);
        var bytes = new byte[4];
        BinaryPrimitives.WriteUInt32BigEndian(bytes, BinaryPrimitives.ReadUInt32BigEndian(ip.GetAddressBytes()) & mask);
        return new IPNetwork(new IPAddress(bytes), bits);
    }

    private static ControlException Invalid(string message) => new(ControlError.InvalidArgument, message);
}

/// <summary>The settings of the cluster in <c>docker swarm init</c>.</summary>
public sealed record ClusterSettings
{
    /// <summary>Fields that are not set get stock's defaults.</summary>
    public ClusterSpec Spec { get; init; } = new();

    /// <summary>The address pools of overlay networks in CIDR notation; empty means 10.0.0.0/8.</summary>
    public IReadOnlyList<string> DefaultAddressPools { get; init; } = [];

    /// <summary>The prefix length of a network's subnet; 0 means 24.</summary>
    public uint SubnetSize { get; init; }

    /// <summary>The UDP port of VXLAN, from 1024 to 49151; 0 means 4789.</summary>
    public uint DataPathPort { get; init; }
}
