using Skep.Client;
using Skep.Simulation.Deployments.Cluster;

namespace Skep.Simulation.Deployments.Lifecycle;

/// <summary>What is installed on a simulated host, and which of it runs.</summary>
internal sealed class Server(SimulatedHost host, int number)
{
    public SimulatedHost Host => host;

    public string Name => host.Name;

    public string Address => $"10.0.0.{number}";

    public SshTarget Target => new("root", Address, null);

    public bool IsOn { get; set; }

    /// <summary>Its version; null if it is not installed.</summary>
    public string? Engine { get; set; }

    /// <inheritdoc cref="Engine"/>
    public string? Skepd { get; set; }

    public bool IsEngineRestarting { get; set; }

    /// <summary>Whether skepd is stopped, or is restarting.</summary>
    public bool IsSkepdDown { get; set; }

    /// <summary>Whether skepd answers after a restart, but the other managers do not reach it yet.</summary>
    public bool IsCatchingUp { get; set; }

    /// <summary>Whether the leader lists it as reachable, while that may be outdated; otherwise null.</summary>
    public bool? LastReachability { get; set; }

    /// <summary>Whether skepd has a part in the cluster, as a manager or as one that stands by.</summary>
    public bool HasSkepdState { get; set; }

    public HashSet<string> SystemImages { get; } = [];

    /// <summary>The file of an unfinished recovery; null if there is none.</summary>
    public string? RecoveryMark { get; set; }

    public ServerKeys Keys => field ??= new(this);

    public bool IsMember => host.NodeId.Length > 0;

    public bool AnswersAsSkepd => IsOn && Skepd is not null && !IsSkepdDown && !IsEngineRestarting;

    public IEnumerable<VolumeCopy> Data => host.Volumes.Values.Where(copy => copy.Writes.Count > 0);

    public void Wipe()
    {
        host.Destroy();
        (IsOn, Engine, Skepd, RecoveryMark) = (false, null, null, null);
        (IsEngineRestarting, IsSkepdDown, IsCatchingUp, HasSkepdState) = (false, false, false, false);
        SystemImages.Clear();
    }
}
