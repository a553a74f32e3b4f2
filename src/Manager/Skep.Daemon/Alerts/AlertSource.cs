using Skep.Api.Swarm.Automation;
using Skep.Api.Swarm.View;
using Skep.Errands.Faults;
using Skep.View;
using Skep.View.Health;

namespace Skep.Daemon.Alerts;

/// <summary>Gathers what is wrong: the health report, the agents' disks, and what failing tasks have logged.</summary>
/// <param name="health">Gives null while this host is no manager.</param>
internal sealed class AlertSource(Func<CurrentHealth.Health?> health, LoggedLoads agents, LastWords words, TimeProvider time) : IAlertSource
{
    /// <summary>Logs are read for so many problems, the worst first.</summary>
    private const int MaxExplained = 50;

    private static readonly TimeSpan s_logTimeout = TimeSpan.FromSeconds(3);

    public RecentFailures Failures { get; } = new();

    public async Task<ClusterAlerts?> ReadAsync(StateStore store, CancellationToken cancellation)
    {
        var disks = await agents.DisksAsync(store, cancellation);
        if (health() is not { } current)
            return null;
        var now = time.GetUtcNow();
        IReadOnlyList<Fault> faults = [.. store.Read(Fault.In), .. Failures.Flapping(now)];
        List<Problem> problems =
        [
            .. ProblemAlerts.ProblemsOf(current.HealthReport),
            .. current.Nodes.Select(node => FillingDisks.ProblemOf(node, disks.GetValueOrDefault(node.Id))).OfType<Problem>(),
        ];
        var explained = await words.AddToAsync([.. problems.Take(MaxExplained)], s_logTimeout, cancellation);
        return new(current.Cluster, ProblemAlerts.Of([.. explained, .. problems.Skip(MaxExplained)], faults, current.Services, now));
    }
}
