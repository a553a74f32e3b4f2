using Skep.Replication;

namespace Skep.UnitTests.Replication;

/// <summary>One state of the model: three hosts, and the pairing that Raft has committed.</summary>
internal sealed record ReplicaWorld(ReplicaHost A, ReplicaHost B, ReplicaHost C, Pairing Pairing)
{
    public static readonly string[] Nodes = ["a", "b", "c"];

    /// <summary>The connected hosts; null if none are.</summary>
    public (string, string)? Link { get; init; }

    /// <summary>The highest epoch before the restore; 0 until then.</summary>
    public long LostEpoch { get; init; }

    /// <summary>Whether a copy that was set aside has every write.</summary>
    public bool HasSpare { get; init; }

    /// <summary>Whether a write was acknowledged on top of stale data.</summary>
    public bool HasLostWrite { get; init; }

    public static ReplicaWorld Start
    {
        get
        {
            var pairing = new Pairing("a", "b", PairState.Paired, Epoch: 1, Formed: 1);
            var host = new ReplicaHost { Disk = DiskState.UpToDate, HasAll = true, Formed = 1, Known = pairing };
            return new(host with { IsPrimary = true }, host, new(), pairing) { Link = ("a", "b") };
        }
    }

    /// <summary>Null while all promises hold.</summary>
    public string? Violation =>
        HasLostWrite ? "a write was acknowledged on a stale copy"
        : !(A.HasAll || B.HasAll || C.HasAll || HasSpare) ? "no copy has every write"
        : Nodes.Count(node => this[node].WritesAlone) > 1 ? "two copies write alone"
        : Pairing is { State: PairState.Paired, IsRestored: false } && this[Pairing.Standby].Formed != Pairing.Formed
            ? "a standby without a copy counts as paired"
        : null;

    public ReplicaHost this[string node] => node switch { "a" => A, "b" => B, _ => C };

    public ReplicaWorld With(string node, ReplicaHost host) =>
        node switch { "a" => this with { A = host }, "b" => this with { B = host }, _ => this with { C = host } };

    /// <returns>Null if it is not connected.</returns>
    public string? PeerOf(string node) => Link is var (one, other) ? one == node ? other : other == node ? one : null : null;
}
