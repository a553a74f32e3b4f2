using Skep.Dispatch;
using Skep.Manager;

namespace Skep.Daemon.Swarm;

/// <summary>How the manager on this host works, whichever run of it.</summary>
internal sealed record ManagerOptions
{
    /// <summary>Times and limits of the services for nodes.</summary>
    public DispatchOptions Dispatch { get; init; } = new();

    public ManagerErrands Errands { get; init; } = new();

    /// <summary>Shares the audit log with the other managers; null: there is none.</summary>
    public History.RequestCopier? Requests { get; init; }
}
