using System.Globalization;
using Skep.Docker;
using Skep.Routes;
using Skep.View.Health;

namespace Skep.View;

/// <summary>What is wrong in the picture, and what changes.</summary>
public abstract partial class ClusterPicture
{
    /// <summary>The first screen names no more problems than this.</summary>
    private const int MaxProblems = 50;

    private const int MaxTokens = 200;

    private Lazy<Overview> _overview;

    private readonly Lazy<Addresses> _addresses;
    private DataProblems? _data;

    protected ClusterPicture()
    {
        (_overview, _health) = (new(MakeOverview), new(Judge));
        _addresses = new(() => Services.Any(service => EdgeNames.IsEdges(service.Name)) ? ReadAddresses("") : Addresses.None);
    }

    public Overview Overview => _overview.Value;

    private Dictionary<string, NodeRow> NodesById => field ??= Nodes.ToDictionary(node => node.Id);

    /// <summary>Only these count for the cluster's health.</summary>
    private List<NodeRow> TrustedNodes => field ??= [.. Nodes.Where(node => NodeTrust.IsTrusted(node.Labels))];

    protected virtual IEnumerable<TokenRow> Tokens => [];

    private ReleaseRecords Releases => field ??= new(Configs, Time);

    private DataProblems Data => _data ??= new(DataServices, BackupState.ByVolume(SecretLabels), Nodes, HasBackupScheduler, Time)
    {
        Replicated = ReplicaConditions.RowsIn(Configs).ToDictionary(row => row.Volume),
    };

    /// <summary>Nearly all services simply run, and nobody looks at them again.</summary>
    private IReadOnlyList<ServiceCase> Cases => field ??=
    [
        .. Services.Where(service => OddTasks.ContainsKey(service.Id) || !service.IsWhole || service.Impossible.Count > 0 || service.IsStandingStill
                || service.Update is "updating" or "rollback_started")
            .Select(service => CaseOf(service, OddTasks.GetValueOrDefault(service.Id) ?? [])),
    ];

    protected virtual bool HasBackupScheduler => Services.Any(service => service.Name == VolumeLabels.Scheduler);

    /// <summary>Completes the overview, before anybody sees the picture.</summary>
    internal async Task AddLastWordsAsync(LastWords words, TimeSpan patience, CancellationToken cancellation)
    {
        var problems = await words.AddToAsync(Overview.Problems, patience, cancellation);
        _overview = new(Overview with { Problems = problems });
    }

    /// <param name="task">The task that is meant, like web.2; empty for the whole service.</param>
    public IReadOnlyList<Problem> Why(string serviceId, string task = "")
    {
        if (Services.FirstOrDefault(service => service.Id == serviceId) is not { } service)
            return [];
        var groups = new TaskGroups<TaskRow>(row => row);
        var odd = TasksOfService(serviceId, faults: true).Rows.Where(row => !HasEndedWithEngine(row.State, row.NodeId, row.Created));
        foreach (var row in odd.Where(row => task.Length == 0 || row.Name == task))
            groups.Add(row.State, row.Error, row.Since, (0, row.Name), row);
        // Most answers need none of these, and sorting those of a large service takes long.
        var all = new[] { serviceId }.SelectMany(id => TasksOfService(id, faults: false).Rows)
            .Where(row => task.Length == 0 || row.Name == task);
        var about = CaseOf(service, groups.ToList()) with { IsVerbose = true, Tasks = () => all };
        Problem[] paused = service.Wanted == 0 && (DataProblems.RollingBack(service) ?? Data.Paused(serviceId)) is { } pause ? [pause] : [];
        // Scaling it up would not help.
        var standing = paused.Length > 0
            ? ServiceProblems.Standing(service) with { Remedy = Remedy.None }
            : ServiceProblems.Standing(service);
        var opening = task.Length > 0 && all.FirstOrDefault() is { } newest ? [ServiceProblems.Standing(service, newest)]
            : UnfinishedJobs.Of(about) is [_, ..] unfinished ? unfinished
            : [standing];
        List<Problem> own =
        [
            .. paused,
            .. ServiceProblems.Of(about)
            .Where(problem => !service.IsScheduled || problem.Severity == Severity.Good || task.Length > 0),
            .. ServiceProblems.OnSilentNodes(about),
            .. task.Length > 0 ? [] : PlacementOf(serviceId),
            .. FullNetworks.Of(Networks, about.Groups.Select(group => (service, group)), UsersOf, AddressHoldersOf)
                .Where(problem => about.Groups.Any(group => group.FullNetwork == problem.Subject.Name)),
        ];
        var data = new[] { Data.SharedByReplicas(serviceId, all), Data.SharedInUpdates(serviceId) }.OfType<Problem>()
            .Concat(Data.Of(serviceId));
        var reported = ReportedFor(service, own).Where(problem => task.Length == 0 || problem.Subject.Id == serviceId);
        return [.. opening, .. own.Concat(reported).OrderBy(problem => problem.Earlier is not null), .. task.Length > 0 ? [] : data];
    }

    /// <summary>What the report has against the service and against those that may depend on it, apart from what is known.</summary>
    private IEnumerable<Problem> ReportedFor(ServiceRow service, List<Problem> known)
    {
        var subjects = _addresses.Value.Rows.Where(row => row.ServiceId == service.Id).Select(row => row.Address).Append(service.Name).ToHashSet();
        var conditions = HealthReport.Conditions.Where(condition => condition.Application == service.Application).ToList();
        bool IsOwn(Condition condition) =>
            condition.Kind is "route" or "port" or "certificate" or "schedule" or "name" && subjects.Contains(condition.Subject);
        bool Concerns(Condition condition, Problem cause) => !cause.IsAboutData
            && !known.Exists(problem => (problem.Cause, problem.Subject, problem.Earlier) == (cause.Cause, cause.Subject, null))
            && (IsOwn(condition) || cause.Subject.Id == service.Id || (cause.Cause == Cause.RequestsFail
                && ServiceOf(cause) is { } caller && DependenciesOf(caller).Any(other => other.Service.Id == service.Id)));
        var doubts = conditions.Where(condition => condition.State == Condition.Unknown && IsOwn(condition))
            .Select(condition => condition.Evidence).Except([ServiceProblems.NoTaskYet(service)]);
        var others = conditions.Select(condition =>
            condition with { Causes = [.. condition.Causes.Where(cause => Concerns(condition, cause))] });
        return new HealthReport([.. others]).Problems
            .Concat(doubts.Select(doubt => new Problem(Cause.Status, Severity.Unknown, Subject.Of(service), doubt, Remedy.None)));

        ServiceRow? ServiceOf(Problem problem) => Services.FirstOrDefault(one => one.Id == problem.Subject.Id);
    }

    private IEnumerable<Dependency> DependenciesOf(ServiceRow service)
    {
        var callees = Dependencies.ChainOf(service.Id, [.. NetworkUses], id => NeedsOf(id).Settings)
            .Join(Services.Where(other => !other.IsJob), one => one.Use.ServiceId, other => other.Id,
                (one, other) => (one.Use, one.Depth, other))
            .ToList();
        // A product that several of them run tells none apart.
        var products = callees.Select(callee => callee.other).Append(service)
            .SelectMany(one => Dependencies.ProductsOf(one, NeedsOf(one.Id).Settings).Distinct(), (one, word) => (one.Id, word))
            .GroupBy(one => one.word).Where(same => same.Count() == 1).ToLookup(same => same.First().Id, same => same.Key);
        foreach (var (use, depth, other) in callees)
        {
            var running = TasksOfService(other.Id, faults: false).Rows.Where(task => task.IsServing());
            foreach (var task in running.Take(Dependencies.MaxTasks))
                yield return new(other, task, [use.Service, .. use.Aliases, .. products[other.Id]], depth);
        }
    }

    /// <summary>What keeps a service's oldest waiting task from each node; empty where it is not known.</summary>
    protected abstract IReadOnlyList<NodeObstacles> ObstaclesOf(string serviceId);

    /// <summary>How well the affinity of a service is met.</summary>
    protected virtual IEnumerable<Problem> PlacementOf(string serviceId) => [];

    /// <summary>How the last commit of each followed repository stands.</summary>
    protected virtual IReadOnlyList<Problem> Repositories => [];

    protected virtual ServiceNeeds NeedsOf(string serviceId) => ServiceNeeds.None;

    /// <summary>Since when tasks of a service have failed again and again; null if nobody has counted.</summary>
    protected virtual DateTimeOffset? FailsSince(string service) => null;

    /// <summary>The names of the services on a network.</summary>
    protected virtual IReadOnlyList<string> UsersOf(string networkId) => [];

    /// <summary>How many addresses each project has in a network; empty where that is not known.</summary>
    protected virtual IEnumerable<KeyValuePair<string, long>> AddressHoldersOf(string networkId) => [];

    /// <summary>Null unless the address pool is known to be full.</summary>
    protected virtual FullPool? FullPool => null;

    /// <summary>The tasks of each service that do not simply run (<see cref="TaskStates.IsOdd"/>), by service id.</summary>
    protected abstract IReadOnlyDictionary<string, IReadOnlyList<TaskGroup>> OddTasks { get; }

    /// <summary>
    /// Whether a failed task's engine has stopped since the task was created. That is no failure of its service. Earlier
    /// crashes are forgotten too, and a crash loop shows again with its next two.
    /// </summary>
    private bool HasEndedWithEngine(TaskState state, string nodeId, DateTimeOffset created) =>
        TaskStates.IsFailure(state) && NodesById.TryGetValue(nodeId, out var node) && created < node.StartedAt;

    /// <summary>Gathers tasks by their service.</summary>
    /// <param name="row">See <see cref="TaskGroups{T}"/>.</param>
    protected IReadOnlyDictionary<string, IReadOnlyList<TaskGroup>> Gather<T>(
        IEnumerable<T> tasks, Func<T, OddTask> describe, Func<T, TaskRow> row)
        where T : class
    {
        ArgumentNullException.ThrowIfNull(tasks);
        var groups = new Dictionary<string, TaskGroups<T>>();
        foreach (var task in tasks)
        {
            var (serviceId, state, error, created, updated, slot, nodeId) = describe(task);
            if (HasEndedWithEngine(state, nodeId, created))
                continue;
            if (!groups.TryGetValue(serviceId, out var ofService))
                groups[serviceId] = ofService = new(row);
            // A waiting task changes when another node lacks something, and waits on.
            var since = TaskStates.IsWaiting(state) ? created : updated;
            ofService.Add(state, error, since, (slot, slot == 0 ? nodeId : ""), task);
        }
        return groups.ToDictionary(service => service.Key, service => service.Value.ToList());
    }

    protected readonly record struct OddTask(
        string ServiceId, TaskState State, string Error, DateTimeOffset Created, DateTimeOffset Updated, long Slot, string NodeId);

    private ServiceCase CaseOf(ServiceRow service, IReadOnlyList<TaskGroup> groups) => new(service, groups, Time)
    {
        Obstacles = () => ObstaclesOf(service.Id),
        Needs = () => NeedsOf(service.Id),
        LostData = () => Data.LostNode(service.Id),
        DoubtOf = volume => ReplicaConditions.WaitOf(volume, service, Configs, Nodes)
            ?? CopyConditions.DoubtOf(volume, service, Configs, Namespace),
        Dependencies = DependenciesOf(service),
        Nodes = Nodes,
        Services = Services,
        Releases = () => Releases.Of(service.Application),
        Tasks = () => TasksOfService(service.Id, faults: false).Rows,
        TasksOf = id => TasksOfService(id, faults: false).Rows,
        FailsSince = groups.Any(group => TaskStates.IsFailure(group.State)) ? FailsSince(service.Name) : null,
    };

    private Overview MakeOverview()
    {
        var (odd, nodes) = (OddTasks.Values.SelectMany(groups => groups), TrustedNodes);
        long Tasks(Func<TaskState, bool> state) => odd.Where(group => state(group.State)).Sum(group => (long)group.Count);
        var unknown = HealthReport.Conditions.Where(condition => condition is { State: Condition.Unknown, Causes: [] });
        return new(
            Version,
            Cluster,
            IsSkep,
            Time,
            HealthReport.Health,
            [.. HealthReport.Problems.Take(MaxProblems)],
            HealthReport.Problems.Count,
            [.. Cases.Select(RolloutOf).OfType<Rollout>().Take(MaxProblems)],
            new(nodes.Count, nodes.Count(node => node.State == NodeState.Ready), nodes.Count(node => node.IsLost()),
                nodes.Count(node => node.Availability == "drain"), nodes.Count(node => node.Availability == "pause")),
            new(Services.Count, Services.Count(service => service.IsWhole)),
            new(Services.Sum(service => service.Wanted), Services.Sum(service => service.Running), Tasks(TaskStates.IsWaiting), Tasks(TaskStates.IsStarting)),
            Managers)
        {
            Name = ClusterName.Of(Labels),
            Resting = $"{ClusterProblems.Resting(nodes)} {PauseText}".Trim(),
            Unknown = [.. unknown.DistinctBy(condition => condition.Evidence).Take(MaxProblems)],
            Notes = [.. Data.Notes.Take(MaxProblems).Select(note => note.Text)],
            Applications = ApplicationsOf(new(Take: MaxProblems)),
            Tokens = [.. Tokens.Take(MaxTokens)],
            Replicas = [.. ReplicaConditions.RowsIn(Configs)],
            IsOutdated = !HasLeader,
            LastKnown = HasLeader ? null : LastChange,
        };
    }

    private string PauseText =>
        Labels?.GetValueOrDefault(VolumeLabels.Recovery) == VolumeLabels.Drill ? Overview.Drill
        : IsPaused ? "Rebalancing, cron jobs, autoscaling and GitOps are paused until you run skep cluster resume."
        : "";

    private static Rollout? RolloutOf(ServiceCase about)
    {
        var service = about.Service;
        if (service.Update is "updating" or "rollback_started")
            return new(service.Id, service.Name, string.Create(CultureInfo.InvariantCulture,
                $"{service.Name} is {(service.Update == "updating" ? "updating" : "rolling back")}: {service.Updated} "
                + $"of {service.Wanted} tasks replaced."), service.Updated, service.Wanted);
        // What fails starts too, again and again.
        return !service.IsWhole && about.Groups.Any(group => TaskStates.IsStarting(group.State)) && !about.Groups.Any(group => group.Repeats > 1)
            ? new(service.Id, service.Name, string.Create(CultureInfo.InvariantCulture,
                $"{service.Name} is starting: {service.Running} of {service.Wanted} tasks are running."), service.Running, service.Wanted)
            : null;
    }
}
