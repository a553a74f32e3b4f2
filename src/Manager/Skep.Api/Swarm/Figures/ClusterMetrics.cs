using System.Diagnostics.Metrics;
using Skep.Api.Swarm.Conversion;
using Skep.Api.Swarm.View;
using Skep.Leader.Certificates;
using Skep.View.Health;

namespace Skep.Api.Swarm.Figures;

/// <summary>
/// The metrics of the whole cluster, which every manager has, and which docs/reference/metrics.md describes. There are none while this host is no manager. They are asked for one
/// after the other, so what they show is looked up once for all.
/// </summary>
public sealed class ClusterMetrics : IDisposable
{
    /// <summary>The health metrics name no more applications or conditions than this, the worst ones.</summary>
    private const int MaxNamed = 200;

    private static readonly TimeSpan LookAgainAfter = TimeSpan.FromSeconds(1);

    /// <summary>Figures take a pass over all nodes, so a larger cluster keeps them longer.</summary>
    private static readonly TimeSpan LifePerNode = TimeSpan.FromMilliseconds(0.5);

    private readonly Meter _meter = new("Skep.Cluster");
    private readonly Lock _lock = new();
    private readonly ISwarmLifecycle _lifecycle;
    private readonly TimeProvider _time;
    private readonly CertificateLives _certificates = new();
    private readonly CredentialEnds _credentials = new();
    private StateStore? _store;
    private TaskCounter? _counter;
    private ClusterFigures? _figures;
    private long _looked;
    private TimeSpan _life;

    /// <param name="certificateLife">Of this manager's certificate; null while there is none.</param>
    public ClusterMetrics(ISwarmLifecycle lifecycle, CurrentHealth verdict, Func<CertificateLife?> certificateLife, TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(lifecycle);
        (_lifecycle, _time) = (lifecycle, time);

        IEnumerable<Condition> Conditions() => verdict.Get()?.HealthReport.Conditions ?? [];
        Gauge("skep_cluster_health", "1 for the verdict on the cluster: good, unknown, warning or critical.", ["health"], _ =>
            ((string[])["good", "unknown", "warning", "critical"])
                .Select(health => new Figure(verdict.Get()?.HealthReport.Health == health ? 1 : 0, health)));
        Gauge("skep_application_health", "1 for each application, with the verdict on it.", ["application", "health"], _ =>
            (verdict.Get()?.Applications ?? []).Take(MaxNamed).Select(application => new Figure(1, application.Name, application.Health)));
        Gauge("skep_condition", "1 for each condition that is bad or unknown.", ["application", "kind", "subject", "state"], _ =>
            Conditions().Where(condition => condition.AffectsHealth).OrderBy(condition => condition.State != Condition.Bad)
                .DistinctBy(condition => (condition.Application, condition.Kind, condition.Subject)).Take(MaxNamed)
                .Select(condition => new Figure(1, condition.Application, condition.Kind, condition.Subject, condition.State)));
        Gauge("skep_replicated_volume", "1 for each replicated volume, with its hosts and state.", ["volume", "owner", "standby", "state"],
            figures => figures.Replicated.Select(one => new Figure(1, one.Volume, one.Owner, one.Status.Standby, one.Status.StateName)));
        Gauge("skep_job_last_success_timestamp_seconds", "When the last successful run of a scheduled job ended, in Unix time.", ["service"], figures =>
            figures.Successes.Take(MaxNamed).Select(job => new Figure(job.At.ToUnixTimeSeconds(), job.Service)));

        Gauge("skep_cluster_nodes", "Nodes, by role, state and availability.", ["role", "state", "availability"], figures =>
            from role in Words.Role.All.Values
            from state in Words.NodeState.All.Values
            from availability in Words.Availability.All.Values
            select new Figure(figures.Nodes.GetValueOrDefault((role, state, availability)), role, state, availability));
        Gauge("skep_cluster_untrusted_nodes", "Nodes that are untrusted or await approval, by state. Other metrics omit them.", ["state"],
            figures => Words.NodeState.All.Values.Select(state => new Figure(figures.UntrustedNodes.GetValueOrDefault(state), state)));
        Gauge("skep_cluster_certificates_ending",
            "Nodes whose certificate has expired, or is in the last tenth of its lifetime.", figures => figures.EndingCertificates(_certificates, time.GetUtcNow()));
        Gauge("skep_cluster_managers",
            "Voting managers, by whether the leader can reach them: reachable, unreachable.", ["state"], figures =>
            [new(figures.ReachableManagers, "reachable"), new(figures.UnreachableManagers, "unreachable")]);
        Gauge("skep_cluster_leads", "1 on the leader, and 0 on other managers.", figures => figures.Leads ? 1 : 0);
        Gauge("skep_cluster_quorum_margin",
            "How many more managers can fail before the quorum is lost; -1 if this manager knows no leader.", figures => figures.QuorumMargin);

        Gauge("skep_cluster_services", "Services.", figures => figures.AllServices.Count);
        Gauge("skep_cluster_services_short", "Services with fewer running tasks than they should have.", figures => figures.AllServices.Count(service => service.IsShort));
        Gauge("skep_cluster_updates", "Services, by the state of their last update.", ["state"], figures =>
            Words.UpdateState.All.Values.Select(state => new Figure(figures.AllServices.Count(service => service.Update == state), state)));
        Gauge("skep_cluster_tasks_wanted", "Tasks that should run.", figures => figures.AllServices.Sum(service => service.Wanted));
        Gauge("skep_cluster_tasks", "Tasks of services that are wanted, by state.", ["state"], figures =>
            Words.TaskState.All.Select(state => new Figure(figures.Tasks.States.GetValueOrDefault(state.Key), state.Value)));
        Gauge("skep_cluster_tasks_waiting", "Tasks without a node, by the main reason.", ["reason"], figures => figures.Waiting.Select(waiting => new Figure(waiting.Tasks, waiting.Reason)));
        Counter("skep_cluster_tasks_failed_total", "Tasks that failed.", [], figures => [new(figures.Failures)]);

        Gauge("skep_service_tasks_wanted", "Tasks that should run, by service.", ["service"], figures => figures.Services.Select(service => new Figure(service.Wanted, service.Name)));
        Gauge("skep_service_tasks_running", "Tasks that run, by service.", ["service"], figures => figures.Services.Select(service => new Figure(service.Running, service.Name)));
        Gauge("skep_service_update", "1 for each service whose last update is not completed, with its state.", ["service", "state"], figures =>
            figures.Services.Where(service => !service.IsUpdated).Select(service => new Figure(1, service.Name, service.Update)));
        Counter("skep_service_tasks_failed_total", "Tasks that failed, by service.", ["service"], figures =>
            figures.Services.Select(service => new Figure(service.Failures, service.Name)));

        Gauge("skep_network_addresses", "Addresses that an overlay network has, for the fullest networks.", ["network"], figures => figures.Networks.Select(network => new Figure(network.Size, network.Name)));
        Gauge("skep_network_addresses_free", "Free addresses of an overlay network, for the fullest networks.", ["network"], figures => figures.Networks.Select(network => new Figure(network.Free, network.Name)));

        Gauge("skep_registry_credentials_end_timestamp_seconds",
            "When the first of the services' credentials for a registry expire, in Unix time, if that is known.", ["registry"], figures =>
            figures.EndingCredentials(_credentials).Select(credentials => new Figure(credentials.End.ToUnixTimeSeconds(), credentials.Registry)));

        IEnumerable<Figure> Certificates(ClusterFigures figures, Func<CertificateLife, DateTimeOffset> moment) =>
            from certificate in ((string Name, CertificateLife? Life)[])[("manager", certificateLife()), ("root", figures.Root is { } root ? CertificateLife.Of(root) : null)]
            where certificate.Life is not null
            select new Figure(moment(certificate.Life!.Value).ToUnixTimeSeconds(), certificate.Name);
        Gauge("skep_certificate_begin_timestamp_seconds", "When a certificate became valid, in Unix time.", ["certificate"], figures => Certificates(figures, life => life.Begin));
        Gauge("skep_certificate_end_timestamp_seconds",
            "When this manager's certificate and the root certificate expire, in Unix time.", ["certificate"], figures => Certificates(figures, life => life.End));
    }

    public void Dispose()
    {
        _meter.Dispose();
        lock (_lock)
            _counter?.Dispose();
    }

    private void Gauge(string name, string description, Func<ClusterFigures, long> read) => Gauge(name, description, [], figures => [new(read(figures))]);

    private void Gauge(string name, string description, string[] labels, Func<ClusterFigures, IEnumerable<Figure>> read) =>
        _meter.CreateObservableGauge(name, () => Measure(labels, read), unit: null, description, NoValues(labels));

    private void Counter(string name, string description, string[] labels, Func<ClusterFigures, IEnumerable<Figure>> read) =>
        _meter.CreateObservableCounter(name, () => Measure(labels, read), unit: null, description, NoValues(labels));

    private static IEnumerable<KeyValuePair<string, object?>> NoValues(string[] labels) => labels.Select(label => KeyValuePair.Create(label, (object?)null));

    private IEnumerable<Measurement<long>> Measure(string[] labels, Func<ClusterFigures, IEnumerable<Figure>> read) =>
        Look() is { } figures ? read(figures).Select(figure => new Measurement<long>(figure.Value, labels.Zip(figure.Labels, (label, value) => KeyValuePair.Create(label, (object?)value)))) : [];

    private ClusterFigures? Look()
    {
        lock (_lock)
        {
            Follow(_lifecycle.Manager?.Store);
            if (_store is null || _counter is null)
                return null;
            if (_figures is null || _time.GetElapsedTime(_looked) > _life)
            {
                (_figures, _looked) = (new ClusterFigures(_store, _counter, _lifecycle.Status), _time.GetTimestamp());
                _life = LookAgainAfter + ((_figures.Nodes.Values.Sum() + _figures.UntrustedNodes.Values.Sum()) * LifePerNode);
            }
            return _figures;
        }
    }

    /// <summary>The store is another one when this host has left its cluster and joined again.</summary>
    private void Follow(StateStore? store)
    {
        if (ReferenceEquals(store, _store))
            return;
        _counter?.Dispose();
        (_store, _counter, _figures) = (store, store is null ? null : new TaskCounter(store), null);
    }

    /// <summary>A value with its labels' values.</summary>
    private readonly record struct Figure(long Value, params string[] Labels);
}
