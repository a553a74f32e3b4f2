using Skep.Docker;
using Skep.Wire;

namespace Skep.Leader.Affinity;

/// <summary>
/// Judges nodes for one more task of a service: by its affinity rules, by those that name it, and by the sites of its data.
/// </summary>
internal sealed class ServiceAffinity
{
    private readonly TaskDomains _domains;
    private readonly Service _service;

    /// <summary>Rules whose target waits for this service in turn. One of the two must be placed first.</summary>
    private readonly HashSet<AffinityLink> _circular = new(ReferenceEqualityComparer.Instance);

    private ServiceAffinity(Service service, TaskDomains domains, List<AffinityLink> links, DataSites? data)
    {
        (_service, _domains, Links, Data) = (service, domains, links, data);
        DependsOnOwnTasks = links.Exists(link => link.Target?.Id == service.Id && (IsOwn(link) || !link.Rule.IsAnti));
    }

    public IReadOnlyList<AffinityLink> Links { get; }

    public DataSites? Data { get; }

    /// <summary>Whether placing a task changes the costs for the next one.</summary>
    public bool DependsOnOwnTasks { get; }

    /// <summary>The service's present labels count, as a change of them makes no new tasks. Global tasks run everywhere.</summary>
    public static ServiceAffinity? Of(ClusterState state, AffinityIndex index, TaskRecord task, Func<TaskDomains> domains) =>
        state.Services.GetValueOrDefault(task.ServiceId) is { Spec: { Global: null, GlobalJob: null } } service
            ? Of(state, index, service, domains)
            : null;

    /// <returns>Null if all nodes are the same to it.</returns>
    public static ServiceAffinity? Of(ClusterState state, AffinityIndex index, Service service, Func<TaskDomains> domains)
    {
        var (found, data) = (index.LinksOf(state, service), DataSites.Of(state, index, service));
        if (found.Count == 0 && data is null)
            return null;
        // Its data decides where it runs, and the others must follow.
        var isRecorded = DataSites.RecordedNodeOf(state, service) is not null;
        var links = found.Where(link => !isRecorded || link.Target?.Id != service.Id).ToList();
        // Replicas with a volume on each node must not share one for the sake of a default.
        if (data is not null && DataSites.HasLocalData(service))
            links.Add(new(new(AffinityRule.Avoid, service.Spec.Annotations.Name, ""), service, service));
        var affinity = new ServiceAffinity(service, domains(), links, data);
        affinity._circular.UnionWith(links.Where(link => link is { Rule.IsAnti: false, Target: { } target }
            && affinity.IsOwn(link) && index.Requires(state, target, service.Id)));
        return affinity;
    }

    public bool IsOwn(AffinityLink link) => link.Owner.Id == _service.Id;

    public AffinityCost CostOn(Node node)
    {
        var (violated, stranded, unmet) = (0, 0, 0);
        foreach (var link in Links)
        {
            if (IsMet(link, node))
                continue;
            if (!link.Rule.IsRequired)
                unmet++;
            else if (IsBinding(link))
                violated++;
            else
                stranded++;
        }
        return new(violated, stranded, unmet, IsRemote(node) ? 1 : 0);
    }

    public bool IsRemote(Node node) => Data is not null && !Data.Sites.Contains(DataSites.SiteOf(node) ?? "");

    /// <summary>A rule of another service for this one is met where that service has tasks, and this one has none yet.</summary>
    public bool IsMet(AffinityLink link, Node node)
    {
        var (rule, other) = (link.Rule, IsOwn(link) ? link.Target : link.Owner);
        if (other is null)
            return rule.IsAnti;
        if (TaskDomains.DomainOf(rule, node) is not { } domain)
            return rule.IsMetWithoutDomain(IsOwn(link));
        var isThere = _domains.IsIn(other, rule, domain);
        if (rule.IsAnti)
            return !isThere;
        if (!IsOwn(link))
            return isThere && !_domains.IsIn(_service, rule, domain);
        return isThere || (_circular.Contains(link) && !_domains.IsAnywhere(other));
    }

    /// <summary>The required rules that keep a task from a node, in words that follow the node's name.</summary>
    public string ObstacleOn(Node node) => string.Join(" and ",
        Links.Where(link => link.Rule.IsRequired && IsBinding(link) && !IsMet(link, node)).Select(link => Describe(link, node)));

    /// <summary>Counts a task on a node, or takes it away.</summary>
    /// <returns>Whether the costs may have changed.</returns>
    public bool Count(string nodeId, int sign) => DependsOnOwnTasks && _domains.Count(_service, nodeId, sign);

    /// <summary>Evaluates something as if these tasks were gone, because the task in question replaces them.</summary>
    public T Without<T>(IReadOnlyList<TaskRecord> tasks, Func<T> evaluate)
    {
        foreach (var task in tasks)
            Count(task.NodeId, -1);
        var result = evaluate();
        foreach (var task in tasks)
            Count(task.NodeId, 1);
        return result;
    }

    /// <summary>The tasks that a pending one will replace in its slot, if they matter.</summary>
    public IReadOnlyList<TaskRecord> ReplacedBy(ClusterState state, TaskRecord task) =>
        DependsOnOwnTasks ? [.. state.Tasks.InSlot(task.ServiceId, task.SlotKey).Where(TaskDomains.IsPlaced)] : [];

    /// <summary>A service that another one requires may run elsewhere too. The other one is then moved.</summary>
    private bool IsBinding(AffinityLink link) => IsOwn(link) || link.Rule.IsAnti;

    private string Describe(AffinityLink link, Node node)
    {
        var (rule, other) = (link.Rule, (IsOwn(link) ? link.Target : link.Owner)?.Spec.Annotations.Name);
        var domain = TaskDomains.DomainOf(rule, node);
        var fact = (other, domain) switch
        {
            (null, _) => $"waits for the service {rule.Service}, which does not exist",
            (_, null) => $"has no label {rule.Topology}",
            _ when rule.Topology.Length == 0 => $"runs {(rule.IsAnti ? "" : "no task of ")}{other}",
            _ => $"is in {rule.Topology} {domain}, which runs {(rule.IsAnti ? "" : "no task of ")}{other}",
        };
        return $"{fact} ({rule}{(IsOwn(link) ? "" : $" of {other}")})";
    }
}
