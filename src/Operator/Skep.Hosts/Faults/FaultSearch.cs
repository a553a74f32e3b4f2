using Skep.View;
using Skep.View.Health;

namespace Skep.Hosts.Faults;

/// <summary>The probes that skep status, skep why and skep doctor add to the managers' health report.</summary>
public sealed class FaultSearch(
    ClusterSpec spec, DockerApi api, Overview verdict, IReadOnlyList<NodeFacts> nodes, IReadOnlyList<Types.Service> services)
{
    private static readonly TimeSpan s_maxAge = TimeSpan.FromHours(1);

    private IReadOnlyList<OutsideProbe> _probes = [];

    /// <summary>The last state from before the problems; null if none is known.</summary>
    public HealthyState? Healthy { get; } = HealthyState.Read(spec.ClusterId ?? "", verdict.Problems.Count == 0 ? null
        : verdict.Problems.Where(problem => problem.Place is not null).Min(problem => problem.Since) ?? verdict.Time);

    /// <summary>Whether the cluster is healthy, and its stored state is old or from before a deployment.</summary>
    public bool ShouldRemember => verdict.Health == Condition.Good && !(verdict.Time - Healthy?.At < s_maxAge
        && verdict.Applications?.Rows.Any(application => application.Release?.Time > Healthy!.At) != true);

    public async Task<IReadOnlyList<Problem>> TryFromOutsideAsync(CancellationToken cancellation)
    {
        _probes = await PublicPorts.TryAsync(api, spec, verdict, nodes, services,
            key => ShouldRemember || Healthy?.Items[HealthyState.Outside].Any(item => item.Text == key) == true, cancellation);
        return PublicPorts.Judge(_probes, Healthy, verdict);
    }

    public Task RememberAsync(HostInspection inspection, CancellationToken cancellation) =>
        inspection.RememberAsync(nodes, _probes, cancellation);

    /// <summary>Adds evidence to the reports, unless the faults of their programs and disks explain all problems.</summary>
    public Task<IReadOnlyList<HostReport>> MeasureAsync(
        HostInspection inspection, IReadOnlyList<HostReport> reports, IReadOnlyList<Problem> closed, CancellationToken cancellation)
    {
        var known = Diagnosis.Of(verdict, reports, services, closed);
        return inspection.MeasureAsync(reports, [.. known.Others, .. known.ClosedPorts], services, Healthy,
            () => closed.Count == 0 ? Task.CompletedTask : TryFromOutsideAsync(cancellation), cancellation);
    }
}
