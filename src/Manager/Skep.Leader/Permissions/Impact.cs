namespace Skep.Leader.Permissions;

/// <summary>What a field or label can affect. <see cref="PermissionTable"/> says which roles may set it.</summary>
public enum Impact
{
    /// <summary>The table lacks the field or label.</summary>
    Unclassified,

    /// <summary>Only the object itself, and its containers.</summary>
    None,

    /// <summary>It names something that may be another project's. The API's guard checks whose that is.</summary>
    Reference,

    HostMounts,
    HostNetwork,
    Privileged,

    /// <summary>Devices, privileges or host namespaces from the runtime wrapper. No namespace can allow them.</summary>
    HostGrant,

    /// <summary>Backups read a folder of the host, and restores overwrite it. No namespace can allow that.</summary>
    HostBackup,

    /// <summary>The host access of a service outside the writer's namespace, whose allowances do not count there.</summary>
    OutsideAccess,

    /// <summary>A host mount that gives no control of the host: its time zone, or a share of a file server.</summary>
    PlainHostMount,

    /// <summary>The engine sends logs from its host.</summary>
    RemoteLogs,

    /// <summary>A kernel parameter outside the container's own namespaces.</summary>
    Kernel,

    /// <summary>A volume's name that the service's writer can turn into any other, also after it was checked.</summary>
    VolumeTemplate,

    /// <summary>The leader sends requests from its own host.</summary>
    ManagerNetwork,

    /// <summary>All projects of the same namespace.</summary>
    AllProjects,

    Cluster,

    /// <summary>A move, backup or restore continues from it, with an admin's permissions.</summary>
    VolumeOperation,

    /// <summary>Backups, GitOps and TLS access keep their settings in it.</summary>
    SystemState,
}

public enum Permission
{
    No,
    Yes,

    /// <summary>If it is the project's own, or one of the project's services has it already.</summary>
    IfGranted,

    /// <summary>If the namespace allows it: skep namespace update --allow.</summary>
    IfAllowed,
}

/// <summary>A value in a spec that not every role may set.</summary>
/// <param name="What">For messages: "the mount of /etc from the host".</param>
/// <param name="Value">Tells two such values apart. It may be secret.</param>
public sealed record Claim(Impact Impact, string What, string Value = "")
{
    /// <summary>Whoever decides what runs in such a container has that access too.</summary>
    public bool IsHostAccess => Impact is Impact.HostMounts or Impact.HostNetwork or Impact.Privileged or Impact.HostGrant
        or Impact.HostBackup or Impact.OutsideAccess or Impact.PlainHostMount or Impact.RemoteLogs;
}
