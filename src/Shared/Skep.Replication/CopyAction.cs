namespace Skep.Replication;

/// <summary>What an agent does on its host. Each can be interrupted and repeated.</summary>
public enum CopyAction
{
    /// <summary>Allocates empty files. Those of a former copy stay.</summary>
    Create,
    Attach,

    /// <summary>Gives the file the volume's size.</summary>
    Resize,
    Connect,

    /// <summary>Connects, and lets the peer win a split brain.</summary>
    ConnectAndDiscard,
    Disconnect,

    /// <summary>Stores the new pair. It changes nothing else on the host.</summary>
    TurnToPeer,

    /// <summary>Declares two new copies equal.</summary>
    Initialise,

    /// <summary>Fails without a connection.</summary>
    Promote,

    /// <summary>Uses a grant, while DRBD is disconnected.</summary>
    PromoteAlone,

    /// <summary>Promotes a copy that an admin has chosen.</summary>
    Force,

    /// <summary>Lets the engine mount the device.</summary>
    Publish,

    /// <summary>Does nothing else while the device is mounted.</summary>
    Demote,

    /// <summary>Kills what has mounted the device, and demotes it.</summary>
    Evict,

    /// <summary>Fails all frozen writes, kills what has mounted the device, and removes it.</summary>
    Release,

    /// <summary>Removes the device, and keeps the files.</summary>
    Down,
    Delete,

    /// <summary>Renames the plain volume, whose data has been copied in.</summary>
    SetAside,

    // These write to the device, and so may freeze. They run beside the agent's steps.
    Format,
    CopyIn,
    CopyOut,
    Grow,
}
