using Skep.Docker;
using Skep.Routes;
using Skep.View.Health;

namespace Skep.View;

/// <summary>Gathers the evidence in the picture, and has it judged.</summary>
public abstract partial class ClusterPicture
{
    /// <summary>For so many services the overview says what each node lacks. Each costs a look at all nodes.</summary>
    private const int MaxExplained = 5;

    private readonly Lazy<(Verdict Verdict, Applications Applications)> _health;

    public Verdict Verdict => _health.Value.Verdict;

    /// <summary>The worst first.</summary>
    public IReadOnlyList<ApplicationRow> ApplicationRows => _health.Value.Applications.Rows;

    /// <summary>That of the reader; empty for the whole cluster.</summary>
    public string Namespace { get; init; } = "";

    /// <summary>Those of the reverse proxy, and the records of deployments.</summary>
    protected virtual IReadOnlyList<ConfigRow> Configs => [];

    protected virtual IReadOnlyList<ScheduleRow> Schedules => [];

    /// <summary>Null unless the cluster backs itself up.</summary>
    protected virtual BackupState? ClusterBackup => null;

    /// <summary>When the managers last agreed on the state; null if that is not known.</summary>
    protected virtual DateTimeOffset? LastChange => null;

    private bool IsPaused => bool.TryParse(Labels?.GetValueOrDefault("skep.paused"), out var isPaused) && isPaused;

    private bool HasLeader => Managers is var managers && (managers.Count == 0 || managers.Any(manager => manager.Role == "leader"));

    public RowPage<ApplicationRow> ApplicationsOf(RowQuery query) => Page(
        ApplicationRows, query, application => application.Health != Condition.Good, RowOrder.KeyOf,
        (filter, application) => filter.Passes([application.Name, .. application.Urls]));

    /// <returns>Null if there is none of that name.</returns>
    public ApplicationDetails? Application(string name) => _health.Value.Applications.Find(name);

    private (Verdict, Applications) Judge()
    {
        var (configs, schedules) = (Configs, Schedules);
        var (causes, fullNetworks) = FindCauses();
        var facts = new HealthFacts(Nodes, Services, Time)
        {
            Namespace = Namespace,
            IsPaused = IsPaused,
            Releases = new(configs, Time),
            Data = Data,
            Causes = causes,
            TasksOfService = id => TasksOfService(id, faults: false).Rows,
            TasksOnNode = id => TasksOnNode(id, faults: false).Rows,
            CaseOf = service => CaseOf(service, OddTasks.GetValueOrDefault(service.Id) ?? []),
        };
        var cluster = new ClusterConditions(Managers, facts, pausesEvictions: IsSkep);
        // The cluster and each namespace have their own proxy.
        var proxies = facts.Applications[""].Select(service => HealthFacts.Split(service.Name)).Where(service => service.Name == EdgeNames.Edge)
            .ToDictionary(edge => edge.Suffix, edge => edge.Suffix.Length == 0 ? _addresses.Value : ReadAddresses(edge.Suffix));
        var releases = new ReleaseConditions(facts, cluster.Silent, proxies).All().ToList();
        var byApplication = releases.Where(release => release.Application.Length > 0).ToDictionary(release => release.Application);
        List<Condition> conditions =
        [
            .. cluster.Conditions,
            Condition.Of("network", "addresses", "", fullNetworks, doubt: null, "No network is full.", Time),
            .. releases,
        ];
        var routes = new List<RouteRow>();
        var routed = Services.Where(service => service.Labels.ContainsKey(RouteLabels.Ports) || HealthFacts.Split(service.Name).Name == EdgeNames.Edge);
        foreach (var services in routed.GroupBy(service => HealthFacts.Split(service.Name).Suffix))
        {
            var suffix = services.Key;
            var addresses = proxies.GetValueOrDefault(suffix);
            var proxy = new ProxyConditions(facts, cluster, suffix, addresses?.Probes);
            conditions.AddRange(proxy.Conditions.Concat(addresses is null
                ? services.Select(service => Condition.Of("route", service.Name, service.Application, proxy.Causes, doubt: null, "", Time))
                : new RouteConditions(facts, proxy, suffix, addresses, byApplication).All()));
            if (proxy.IsFresh)
                conditions.AddRange([.. new PortConditions(facts, proxy, suffix, addresses!.Probes!).All(Explained())]);
            var traffic = proxy.IsFresh ? configs.FirstOrDefault(config => config.Name == EdgeNames.Traffic + suffix)?.Labels : null;
            routes.AddRange((addresses?.Rows ?? []).Select(row => new RouteRow(row, traffic is null ? null : RouteTraffic.Read(traffic, row.Service))));
        }
        // The copy of a drill must not write backups or run jobs.
        if (Labels?.ContainsKey(VolumeLabels.Recovery) != true)
        {
            conditions.AddRange(BackupConditions.OfVolumes(facts));
            conditions.AddRange(ClusterBackup is { } backup ? [BackupConditions.OfCluster(backup, facts)] : []);
            conditions.AddRange(schedules.Select(schedule => ScheduleConditions.Of(schedule, facts)));
        }
        conditions.AddRange(Repositories.Select(repository => GitOpsConditions.Of(repository, facts)));
        conditions.AddRange([.. StoppedServices.Of(facts, Explained()), .. StoppedServices.OfRegistry(facts)]);
        var verdict = new Verdict(HasLeader ? conditions : cluster.WithoutLeader(conditions, LastChange));
        return (verdict, new(facts, verdict, routes, schedules));

        HashSet<string> Explained() => [.. conditions.SelectMany(condition => condition.Causes).Where(cause => !cause.IsAboutData).Select(cause => cause.Id)];
    }

    /// <summary>Why the tasks of each service do not run, by its ID. A full network or a broken registry is one cause for all.</summary>
    private (ILookup<string, Trouble> Causes, List<Trouble> FullNetworks) FindCauses()
    {
        var (explained, searched) = (0, 0);
        var own = Cases.SelectMany(about => ServiceTroubles.Of(about with
        {
            Obstacles = () => explained++ < MaxExplained ? about.Obstacles() : [],
            Tasks = () => searched++ < MaxTroubles ? about.Tasks() : [],
        })).ToList();
        var merged = RegistryTroubles.Merge(own).ToList();
        var kept = merged.ToHashSet(ReferenceEqualityComparer.Instance);
        var networks = FullNetworks.Of(Networks, Cases.SelectMany(about => about.Groups, (about, group) => (about.Service, group)), UsersOf).ToList();
        var withoutAddress =
            from network in networks
            from about in Cases
            where !about.Service.IsWhole && about.Groups.Any(tasks => tasks.Error.StartsWith(FullNetworks.ReasonOf(network.Name), StringComparison.Ordinal))
            select (about.Service.Id, Cause: network);
        var causes = own.Select(trouble => (trouble.Id, Cause: kept.Contains(trouble) ? trouble : merged[0])).Concat(withoutAddress);
        return (causes.ToLookup(cause => cause.Id, cause => cause.Cause), networks);
    }
}
