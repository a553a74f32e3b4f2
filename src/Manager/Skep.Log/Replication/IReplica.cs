namespace Skep.Log.Replication;

/// <summary>A member of the Raft group, as the manager uses it. <see cref="Replica"/> is the one on a real disk.</summary>
public interface IReplica
{
    /// <summary>True if this member leads and has applied everything that earlier leaders committed.</summary>
    bool IsLeader { get; }

    ulong Term { get; }

    /// <summary>The raft id of the leader; 0 if it is unknown.</summary>
    ulong LeaderId { get; }

    /// <summary>True if a read needs no barrier, because this member has applied everything that was ever acknowledged.</summary>
    bool LeadsAlone { get; }

    /// <summary>The membership after the last change applied here.</summary>
    Membership Membership { get; }

    /// <summary>Replicates an entry. Completes with its index when it is committed and applied here.</summary>
    /// <param name="entry">Must not be changed afterwards.</param>
    /// <param name="sequence">The earlier entries on which this one depends; null if there are none.</param>
    /// <param name="note">Passed to <see cref="IStateMachine.ApplyOwn"/> with the entry, unless this member loses the leadership before; may be null.</param>
    /// <param name="cancellation">Ends only the waiting. The entry may still be committed.</param>
    /// <exception cref="LogUnavailableException">The entry was not committed, as far as is known.</exception>
    Task<ulong> ProposeAsync(ReadOnlyMemory<byte> entry, ProposalSequence? sequence, object? note, CancellationToken cancellation);

    /// <summary>Completes when everything that was committed on any member at the time of the call is applied here. Works on followers too.</summary>
    /// <exception cref="LogUnavailableException">No leader is known, or it did not answer. The caller may try again.</exception>
    Task ReadBarrierAsync(CancellationToken cancellation = default);

    /// <summary>The present state of the core. On the leader it includes what the leader knows about each member.</summary>
    Task<Status> StatusAsync(CancellationToken cancellation = default);

    /// <summary>Changes one member. Completes when the change is committed and applied here; fails like a proposal.</summary>
    Task<ulong> ChangeMembershipAsync(ConfChange change, CancellationToken cancellation = default);

    /// <summary>Transfers the leadership. Completes when the transfer has started, see <see cref="RawNode.TransferLeader"/>.</summary>
    Task<TransferStatus> TransferLeaderAsync(ulong target, CancellationToken cancellation = default);
}
