using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Skep.Security;
using Skep.Wire;

namespace Skep.Stock;

/// <summary>
/// The certificate by which an engine knows who it is: its role decides whether the engine starts a manager. A new certificate with the same node id gives the engine
/// another role without leaving the cluster.
/// </summary>
public sealed class EngineIdentity
{
    private readonly string _keyPem;

    private EngineIdentity(string nodeId, ByteString certificate, string keyPem) => (NodeId, Certificate, _keyPem) = (nodeId, certificate, keyPem);

    public string NodeId { get; }

    /// <summary>The certificate in PEM.</summary>
    public ByteString Certificate { get; }

    /// <summary>Signs a certificate for a new key with the cluster's root.</summary>
    public static EngineIdentity Make(Cluster cluster, string nodeId, NodeRole role, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        using var root = RootCertificateAuthority.Load(cluster.RootCa.CaCert, cluster.RootCa.CaKey);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var certificate = root.Sign(new PublicKey(key), new NodeIdentity(nodeId, role, cluster.Id), ClusterFactory.NodeCertificateLifetime(cluster.Spec), now);
        return new EngineIdentity(nodeId, certificate, key.ExportPkcs8PrivateKeyPem());
    }

    /// <summary>Writes the files from which the engine takes its role and the address of its manager when its part in the swarm starts.</summary>
    /// <param name="directory">The engine's swarm directory.</param>
    /// <param name="manager">The manager's address (host:port).</param>
    public void Write(string directory, string manager)
    {
        DurableFile.Replace(Path.Combine(directory, StockFiles.Managers), Encoding.UTF8.GetBytes(new JsonArray(new JsonObject { ["node_id"] = NodeId, ["addr"] = manager }).ToJsonString()));
        // The engine may read the files at any moment.
        var next = Path.Combine(directory, StockFiles.NextCertificate);
        DurableFile.Replace(next, Certificate.Span);
        DurableFile.Replace(Path.Combine(directory, StockFiles.Key), Encoding.ASCII.GetBytes(_keyPem + "\n"));
        File.Move(next, Path.Combine(directory, StockFiles.Certificate), overwrite: true);
    }
}
