using Skep.Docker;
using Skep.View.Health;

namespace Skep.View;

/// <summary>Gathers the evidence in the picture, and has it judged.</summary>
public abstract partial class ClusterPicture
{
    /// <summary>For so many services the overview says what each node lacks. Each costs a look at all nodes.</summary>
    private const int MaxExplained = 5;

    private readonly Lazy<(HealthReport HealthReport, Applications Applications)> _health;

    public HealthReport HealthReport => _health.Value.HealthReport;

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

    private bool HasLeader => Managers.Count == 0 || Managers.Any(manager => manager.Role == ManagerRole.Leader);

    public RowPage<ApplicationRow> ApplicationsOf(RowQuery query) => Page(
        ApplicationRows, query, application => application.Health != Condition.Good, RowOrder.KeyOf,
        (filter, application) => filter.Passes([application.Name, .. application.Urls]));

    /// <returns>Null if there is none of that name.</returns>
    public ApplicationDetails? Application(string name) => _health.Value.Applications.Find(name);

    private (HealthReport, Applications) Judge()
    {
        var (causes, fullNetworks) = FindCauses();
        var facts = new HealthFacts(TrustedNodes, Services, Time)
        {
            Namespace = Namespace,
            IsPaused = IsPaused,
            IsDrill = Labels?.ContainsKey(VolumeLabels.Recovery) == true,
            IsSkep = IsSkep,
            Managers = Managers,
            NodesById = NodesById,
            Configs = Configs,
            Releases = Releases,
            Schedules = Schedules,
            Repositories = Repositories,
            ClusterBackup = ClusterBackup,
            FullNetworks = fullNetworks,
            ReadAddresses = suffix => suffix.Length == 0 ? _addresses.Value : ReadAddresses(suffix),
            NetworkUses = NetworkUses,
            Data = Data,
            Causes = causes,
            TasksOfService = id => TasksOfService(id, faults: false).Rows,
            TasksOnNode = id => TasksOnNode(id, faults: false).Rows,
            CaseOf = service => CaseOf(service, OddTasks.GetValueOrDefault(service.Id) ?? []),
        };
        var conditions = ConditionTable.Judge(facts);
        var report = new HealthReport(HasLeader ? conditions : facts.Cluster.WithoutLeader(conditions, LastChange));
        return (report, new(facts, report));
    }

    /// <summary>
    /// Why the tasks of each service do not run, by its ID. A full network or pool, or a broken registry, is one cause for all.
    /// </summary>
    private (ILookup<string, Problem> Causes, List<Problem> FullNetworks) FindCauses()
    {
        var (explained, searched, compared) = (0, 0, 0);
        var own = Cases.SelectMany(about => ServiceProblems.Of(about with
        {
            Obstacles = () => explained++ < MaxExplained ? about.Obstacles() : [],
            Tasks = () => searched++ < MaxProblems ? about.Tasks() : [],
        }).Select(problem => compared++ < MaxProblems ? LastUpdate.AddTo(problem, about) : problem)).ToList();
        var merged = RegistryProblems.Merge(own).ToList();
        var kept = merged.ToHashSet(ReferenceEqualityComparer.Instance);
        var networks = FullNetworks.Of(Networks, Cases.SelectMany(about => about.Groups, (about, group) => (about.Service, group)),
            UsersOf, AddressHoldersOf).ToList();
        var withoutAddress =
            from network in networks
            from about in Cases
            where !about.Service.IsWhole && about.Groups.Any(tasks => tasks.FullNetwork == network.Subject.Name)
            select (about.Service.Id, Cause: network);
        var pool = FullPool?.ToProblem(own.Where(problem => problem.Cause == Cause.AddressPoolFull));
        Problem RootOf(Problem problem) => problem.Cause == pool?.Cause ? pool : kept.Contains(problem) ? problem : merged[0];
        var causes = own.Select(problem => (problem.Subject.Id, Cause: RootOf(problem))).Concat(withoutAddress);
        return (causes.ToLookup(cause => cause.Id, cause => cause.Cause), pool is null ? networks : [pool, .. networks]);
    }
}
