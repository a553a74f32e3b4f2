using Skep.Routes;
using Skep.View.Health;

namespace Skep.View;

/// <summary>A project or stack, or a service that belongs to none.</summary>
/// <param name="Health">good, unknown, warning or critical.</param>
/// <param name="Reason">Why it is not good; empty if it is.</param>
/// <param name="Urls">Its routes, and its published ports.</param>
/// <param name="Release">The one that runs; null if none is recorded.</param>
public sealed record ApplicationRow(
    string Name, string Health, string Reason, IReadOnlyList<string> Urls, ReleaseRow? Release, int Services, long Running, long Wanted)
{
    public bool IsUpdating { get; init; }

    /// <summary>In the last five minutes; null if it has no route, or the proxy does not report.</summary>
    public RequestCounts? Requests { get; init; }

    public int Volumes { get; init; }

    /// <summary>The oldest of its volumes' last backups; null if one has none.</summary>
    public DateTimeOffset? Backup { get; init; }
}

/// <summary>All that is known of one application.</summary>
/// <param name="Releases">The newest first.</param>
public sealed record ApplicationDetails(
    ApplicationRow Row,
    IReadOnlyList<Condition> Conditions,
    [property: System.Text.Json.Serialization.JsonPropertyName("Troubles")] IReadOnlyList<Problem> Problems,
    IReadOnlyList<ServiceName> Services,
    IReadOnlyList<ReleaseRow> Releases,
    IReadOnlyList<RouteRow> Routes,
    IReadOnlyList<VolumeRow> Volumes,
    IReadOnlyList<ScheduleRow> Schedules)
{
    /// <inheritdoc cref="Overview.Notes"/>
    public IReadOnlyList<string> Notes { get => field ?? []; init; }
}

/// <param name="Requests">Those of its service in the last five minutes; null if the proxy does not report.</param>
public sealed record RouteRow(AddressRow Route, RequestCounts? Requests);

/// <summary>A named volume.</summary>
/// <param name="Node">Empty if its service is not tied to one.</param>
/// <param name="Backup">Null if it has no place for backups.</param>
public sealed record VolumeRow(string Name, string ServiceId, string Service, string Node, BackupState? Backup, bool IsScheduled)
{
    /// <summary>Null unless it is replicated.</summary>
    public ReplicaRow? Replica { get; init; }

    [System.Text.Json.Serialization.JsonIgnore]
    public IReadOnlyList<Problem> Faults { get => field ?? []; init; }
}

/// <summary>The applications of one picture.</summary>
internal sealed class Applications
{
    private readonly HealthFacts _facts;
    private readonly ILookup<string, Condition> _conditions;
    private readonly ILookup<string, RouteRow> _routes;
    private readonly ILookup<string, VolumeRow> _volumes;

    public Applications(HealthFacts facts, HealthReport report)
    {
        _facts = facts;
        _conditions = report.Conditions.ToLookup(condition => condition.Application);
        _routes = facts.Proxies.SelectMany(proxy => RoutesOf(facts, proxy))
            .ToLookup(route => facts.ServicesById[route.Route.ServiceId].Application);
        _volumes = facts.Data.Volumes.ToLookup(volume => facts.ServicesById[volume.ServiceId].Application);
        Rows = [.. _conditions.Where(group => group.Key.Length > 0).Select(group => RowOf(group.Key)).OrderBy(RankOf).ThenBy(row => row.Name, StringComparer.Ordinal)];
    }

    /// <summary>The worst first.</summary>
    public IReadOnlyList<ApplicationRow> Rows { get; }

    public static int RankOf(ApplicationRow row) => row.Health switch { "critical" => 0, "warning" => 1, Condition.Unknown => 2, _ => 3 };

    /// <returns>Null if there is none of that name.</returns>
    public ApplicationDetails? Find(string name) => name.Length == 0 || !_conditions.Contains(name) ? null : new(
        RowOf(name),
        [.. _conditions[name]],
        new HealthReport([.. _conditions[name]]).Problems,
        [.. _facts.Applications[name].Select(service => new ServiceName(service.Id, service.Name))],
        [.. _facts.Releases.Of(name)],
        [.. _routes[name]],
        [.. _volumes[name]],
        [.. _facts.Schedules.Where(schedule => _facts.ServicesById[schedule.ServiceId].Application == name)])
    {
        Notes = [.. _facts.Data.Notes.Where(note => _facts.ServicesById[note.ServiceId].Application == name).Select(note => note.Text)],
    };

    private static IEnumerable<RouteRow> RoutesOf(HealthFacts facts, ProxyConditions proxy)
    {
        var traffic = proxy.IsFresh
            ? facts.Configs.FirstOrDefault(config => config.Name == EdgeNames.Traffic + proxy.Suffix)?.Labels
            : null;
        return (proxy.Addresses?.Rows ?? [])
            .Select(row => new RouteRow(row, traffic is null ? null : RouteTraffic.Read(traffic, row.Service)));
    }

    private ApplicationRow RowOf(string name)
    {
        var (services, routes, volumes) = (_facts.Applications[name].ToList(), _routes[name].ToList(), _volumes[name].ToList());
        var counted = routes.DistinctBy(route => route.Route.ServiceId).Select(route => route.Requests).OfType<RequestCounts>().ToList();
        var worst = _conditions[name].Where(condition => condition.AffectsHealth)
            .OrderBy(condition => condition.State != Condition.Bad).FirstOrDefault();
        return new(
            name,
            HealthReport.HealthOf(_conditions[name]),
            worst?.Evidence ?? "",
            [.. routes.Select(route => route.Route.Address)
                .Concat(services.SelectMany(service => service.Ports, (_, port) => $"{port}")).Distinct()],
            _facts.Releases.Current(name),
            services.Count,
            services.Sum(service => service.IsJob ? 0 : service.Running),
            services.Sum(service => service.IsJob ? 0 : service.Wanted))
        {
            IsUpdating = services.Exists(service => service.Update is "updating" or "rollback_started"),
            Requests = counted.Count > 0 ? RequestCounts.Sum(counted) : null,
            Volumes = volumes.Count,
            Backup = volumes.Exists(volume => volume.Backup?.Saved is null) ? null : volumes.Min(volume => volume.Backup?.Saved),
        };
    }
}
