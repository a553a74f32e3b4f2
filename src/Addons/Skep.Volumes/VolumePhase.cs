namespace Skep.Volumes;

/// <summary>
/// How far a move, backup or restore has come, and how each phase is undone. A command that fails or gets Ctrl-C calls
/// <see cref="VolumeCommand.UndoAsync"/>. One that is killed leaves its leases, which expire, and the labels and records
/// that <see cref="Moving.Pause"/> reads. The next move, backup, restore or deployment of its volumes then runs the same
/// undo, <see cref="Moving.PauseRecovery"/>, and so do the backup scheduler and the leader.
/// </summary>
internal enum VolumePhase
{
    /// <summary>Helpers inspect the nodes. No data and no service has changed.</summary>
    Checking,

    /// <summary>
    /// Data is copied or downloaded beside the volumes, while the services run. There is nothing to undo. A restore's
    /// helper deletes its download when it is disconnected, and an interrupted move keeps its copy for the next attempt.
    /// </summary>
    Copying,

    /// <summary>
    /// The records are held, and the services have no replicas, but a <see cref="PauseNote"/>. The last changes are
    /// copied or kept. The undo starts the services where they were, on their former data. Jobs that were made due stay so.
    /// </summary>
    Stopped,

    /// <summary>
    /// The new data takes the place of the old, which Ctrl-C does not stop. On another node, the services cannot use it
    /// until the record names that node, so the undo is that of <see cref="Stopped"/>. A restore in place, or of several
    /// groups of volumes, first labels its services and records as restoring. That has no undo: the services stay stopped
    /// until a restore completes. The former data is in a kept copy, or on the former node.
    /// </summary>
    Swapping,

    /// <summary>
    /// Nothing is labelled as restoring, and the records name the target. Services may now acknowledge writes, so the undo
    /// starts them there, on the new data, and does not watch them. If they fail, only a command that still runs brings
    /// the former data back. It goes through all phases again for that, with the former data as the new.
    /// </summary>
    Starting,

    /// <summary>
    /// The pause is over, and there is nothing to undo. A backup uploads and prunes. A move or restore notes on the nodes'
    /// disks which copy is current. The record has said so already.
    /// </summary>
    Finishing,
}
