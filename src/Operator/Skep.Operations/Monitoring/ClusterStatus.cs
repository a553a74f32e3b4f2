using Skep.Client;
using Skep.Client.View;
using Skep.Docker;
using Skep.Leader.Errands;
using Skep.Operations.GitOps;
using Skep.Planning.Projects;
using Skep.View;
using Skep.View.Health;

namespace Skep.Operations.Monitoring;

/// <summary>A summary of a cluster's nodes and services, and of what its leader does outside of it.</summary>
/// <param name="addresses">Where services are reached by names.</param>
public sealed class ClusterStatus(IEnumerable<Types.Node> nodes, IEnumerable<Types.Service> services,
    IReadOnlyList<ErrandStatus> errands, Addresses addresses)
{
    public IReadOnlyList<Types.Node> Nodes { get; } = [.. nodes.OrderBy(node => node.Description.Hostname, StringComparer.Ordinal)];

    public IReadOnlyList<(string Name, ulong Running, ulong Desired)> Services => field ??=
    [
        .. services.Select(service => (service.Spec.Name, service.ServiceStatus?.RunningTasks ?? 0,
                (ulong?)Short.FirstOrDefault(row => row.Id == service.ID && row.Mode == "global")?.Wanted ?? DesiredOf(service, Nodes)))
            .OrderBy(service => service.Name, StringComparer.Ordinal),
    ];

    internal IReadOnlyList<Types.Service> ServiceObjects => [.. services];

    public Overview? Overview { get; internal set; }

    /// <summary>Global services that lack tasks. The Docker API does not count a task that waits to replace a failed one.</summary>
    public IReadOnlyList<ServiceRow> Short { get; init; } = [];

    public bool IsDrill { get; init; }

    public IReadOnlyList<ErrandStatus> Errands => errands;

    /// <summary>Null unless the hosts were asked.</summary>
    internal Hosts.Faults.Diagnosis? Diagnosis { get; set; }

    public bool IsPaused { get; init; }

    public IReadOnlyList<Wire.FollowedRepository> Followed { get; init; } = [];

    /// <summary>Stock managers keep the repositories, but deploy none.</summary>
    public bool HasStockManagers { get; init; }

    public Addresses Addresses => addresses;

    public IEnumerable<string> AddressesOf(string service) => addresses.Rows.Where(address => address.Service == service).Select(address => address.Address);

    public int Ready => Nodes.Count(node => node.Status.State == NodeState.Ready);

    /// <summary>The nodes that fell silent together; empty unless Skep's managers pause evictions for them.</summary>
    public IReadOnlyList<Types.Node> Silent =>
        !HasStockManagers && Nodes.Where(node => Docker.SilentNodes.Includes(node)).ToList() is var silent
            && Docker.SilentNodes.AreMany(silent.Count, NotDown) ? silent : [];

    public int NotDown => Nodes.Count(node => node.Status.State != NodeState.Down);

    public string? Leader => Nodes.FirstOrDefault(node => node.ManagerStatus?.Leader == true)?.Description.Hostname;

    /// <summary>Whether some node takes tasks. Otherwise global services want none, and seem to be whole.</summary>
    public bool HasRoom => Nodes.Any(node => node.TakesTasks());

    /// <summary>Whether every service has as many running tasks as it should.</summary>
    public bool IsWhole => (HasRoom || Services.Count == 0) && Services.All(service => service.Running >= service.Desired);

    public string Describe(Wire.FollowedRepository followed) => !HasStockManagers ? followed.Describe()
        : $"{followed.Name} is not deployed from {followed[Wire.FollowedRepository.AddressLabel]}: "
            + "Docker's built-in managers have no GitOps. Deployments from Git resume after 'skep cluster adopt'. "
            + $"To prevent that, and keep the services: skep deploy --unfollow {followed.Name}";

    /// <summary>Such a service lacks nothing between its runs.</summary>
    private static bool RunsByTheClock(Types.Service service) => (service.JobStatus is not null || service.Spec.TaskTemplate.RestartPolicy?.Condition is "none" or "on-failure")
        && Wire.AutomationLabels.HasSchedule(new() { Labels = { service.Spec.Labels ?? [] } });

    /// <summary>The tasks that should run now. Managers go on counting those of a job that have completed.</summary>
    private static ulong DesiredOf(Types.Service service, IEnumerable<Types.Node> nodes)
    {
        if (service.ServiceStatus is not { } status)
            return 0;
        if (RunsByTheClock(service) || service.Spec.IsOneOff())
            return status.RunningTasks;
        if (service.Spec.Mode is { ReplicatedJob: null, GlobalJob: null })
            return status.DesiredTasks - Docker.RegistryReplicas.Spare(service, nodes);
        var total = service.Spec.Mode.ReplicatedJob?.TotalCompletions ?? status.DesiredTasks;
        return Math.Min(status.DesiredTasks, total - Math.Min(total, status.CompletedTasks));
    }

    public static async Task<ClusterStatus> ReadAsync(DockerApi api, CancellationToken cancellation)
    {
        var services = await api.Services.ListWithStatusAsync(cancellation);
        var (view, swarm) = (await ClusterViews.OpenAsync(api, cancellation, isFresh: true), await api.Swarm.GetAsync(cancellation));
        var verdict = await view.OverviewAsync(null, cancellation);
        if (services.Any(service => service.Spec.Name == UsageNotes.Service))
        {
            using var agents = new AgentUsage(api, view, TimeProvider.System) { Limit = TimeSpan.FromSeconds(3) };
            verdict = await FillingDisks.AddToAsync(verdict, await agents.NowAsync(cancellation), view, cancellation);
        }
        return new(await api.Nodes.ListAsync(cancellation), services, await ErrandsAsync(api, cancellation),
            StockAddresses.HasEdges(services) ? await StockAddresses.ReadAsync(api, services, cancellation) : Addresses.None)
        {
            Overview = verdict,
            Short = verdict.Services.Whole == verdict.Services.Total ? []
                : (await view.ServicesAsync(new(Filter: "global", Faults: true, Take: RowQuery.MaxTake), cancellation)).Rows,
            IsDrill = swarm.Spec.Labels?.GetValueOrDefault(Docker.VolumeLabels.Recovery) == Docker.VolumeLabels.Drill,
            Followed = await FollowedRepositories.ObserveAsync(api, services, cancellation),
            HasStockManagers = !await api.IsSkepAsync(cancellation),
            IsPaused = ClusterSettings.ArePaused(swarm),
        };
    }

    private static async Task<IReadOnlyList<ErrandStatus>> ErrandsAsync(DockerApi api, CancellationToken cancellation)
    {
        try
        {
            return await api.ReadAsync("/skep/errands", ErrandJson.Default.IReadOnlyListErrandStatus, cancellation);
        }
        catch (CommandException)
        {
            return []; // stock managers have none
        }
    }
}
