namespace Skep.Volumes;

/// <summary>
/// How far a move, backup or restore has come, and how each phase is undone. A command that fails or is interrupted
/// calls <see cref="VolumeCommand.UndoAsync"/>. One that is killed leaves its leases, which expire, and the labels and
/// records that <see cref="Moving.Pause"/> reads. The next volume command, deployment or round of the backup scheduler
/// then runs the same undo, <see cref="Moving.PauseRecovery"/>. Until then, stopped services stay stopped.
/// </summary>
internal enum VolumePhase
{
    /// <summary>Helpers inspect the nodes. Nothing has changed.</summary>
    Checking,

    /// <summary>
    /// Data is copied or downloaded beside the volumes, while the services run. There is nothing to undo. A restore's
    /// helper deletes its download when it is disconnected, and an interrupted move keeps its copy for the next attempt.
    /// </summary>
    Copying,

    /// <summary>
    /// The records are held, and the services have no replicas, but a <see cref="PauseNote"/>. The last changes are
    /// copied or kept. The undo starts the services where they were, on their former data.
    /// </summary>
    Stopped,

    /// <summary>
    /// The new data takes the place of the old. On another node, the result is only a copy so far, and the undo is that
    /// of <see cref="Stopped"/>. A restore in place, or on several nodes, first marks its services and records as
    /// restoring. That has no undo: the services stay stopped until a restore completes. The former data is in a kept copy.
    /// </summary>
    Swapping,

    /// <summary>
    /// The marks are gone and the records name the target. This is the point of no return, because services may now
    /// acknowledge writes. The undo starts them there, on the new data, and does not watch them. Only a command that
    /// still runs brings the former data back if they fail, by going through all phases again.
    /// </summary>
    Starting,

    /// <summary>
    /// The pause is over, and there is nothing to undo. A backup uploads and prunes. A move or restore marks which copy
    /// is current on the nodes' disks. The record has said so already.
    /// </summary>
    Finishing,
}
