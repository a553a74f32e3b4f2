using Skep.Dispatch;
using Skep.Errands.Faults;
using Skep.Errands.Load;
using Skep.Errands.Repositories;
using Skep.Errands.Volumes;

namespace Skep.Daemon.Swarm;

/// <summary>How the manager on this host works, whichever run of it.</summary>
internal sealed record ManagerOptions
{
    /// <summary>Times and limits of the services for nodes.</summary>
    public DispatchOptions Dispatch { get; init; } = new();

    /// <summary>Who hears of faults while this manager leads; null: nobody.</summary>
    public FaultOutlet? Faults { get; init; }

    /// <summary>Who measures loads while this manager leads; null: nobody.</summary>
    public ILoadSource? Loads { get; init; }

    /// <summary>Who deploys the repositories that are followed; null: nobody.</summary>
    public IRepositories? Repositories { get; init; }

    /// <inheritdoc cref="Manager.MemberWorld.Volumes"/>
    public VolumeConfirmer? Volumes { get; init; }

    /// <summary>Shares the audit log with the other managers; null: there is none.</summary>
    public History.RequestCopier? Requests { get; init; }
}
