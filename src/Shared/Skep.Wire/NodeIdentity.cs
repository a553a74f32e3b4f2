using System.Globalization;
using System.Security.Cryptography.X509Certificates;

namespace Skep.Wire;

/// <summary>The identity in a cluster's certificate: CN = node id, OU = role, O = cluster id. A manager's certificate also has its Raft id as serialNumber.</summary>
/// <param name="NodeId">The id of the node or manager that has the certificate.</param>
public sealed record NodeIdentity(string NodeId, NodeRole Role, string ClusterId)
{
    public const string WorkerUnit = "swarm-worker";
    public const string ManagerUnit = "swarm-manager";
    public const string CaName = "swarm-ca";

    /// <summary>The Raft id that the manager may use; 0 when the certificate has none.</summary>
    public ulong RaftId { get; init; }

    /// <summary>The Raft id as the subject has it; empty when there is none.</summary>
    public string SerialNumber => RaftId == 0 ? "" : RaftId.ToString("x16", CultureInfo.InvariantCulture);

    /// <summary>Reads the identity from a subject; null when it is not a node's. This does not check whether the certificate is trusted.</summary>
    public static NodeIdentity? FromSubject(X500DistinguishedName subject)
    {
        ArgumentNullException.ThrowIfNull(subject);
        string? cn = null, ou = null, o = null, serial = null;
        foreach (var rdn in subject.EnumerateRelativeDistinguishedNames())
        {
            if (rdn.HasMultipleElements)
                return null;
            switch (rdn.GetSingleElementType().Value)
            {
                case "2.5.4.3": cn = rdn.GetSingleElementValue(); break;
                case "2.5.4.11": ou = rdn.GetSingleElementValue(); break;
                case "2.5.4.10": o = rdn.GetSingleElementValue(); break;
                case "2.5.4.5": serial = rdn.GetSingleElementValue(); break;
            }
        }
        NodeRole? role = ou switch { WorkerUnit => NodeRole.Worker, ManagerUnit => NodeRole.Manager, _ => null };
        return string.IsNullOrEmpty(cn) || string.IsNullOrEmpty(o) || role is null ? null : new NodeIdentity(cn, role.Value, o)
        {
            RaftId = ulong.TryParse(serial, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var raftId) ? raftId : 0,
        };
    }
}
