using Skep.Leader.Affinity;
using Skep.Leader.Orchestration;
using Skep.Leader.Scheduling;

namespace Skep.Leader.Priorities;

/// <summary>Tasks that find no node: a group, or else one task of a global service.</summary>
internal readonly record struct Waiter(PendingGroup? Group, string TaskId = "");

/// <summary>
/// Makes room for tasks that find none. Each claims the room that stopping tasks will leave on one node, and evicts tasks
/// of lower priority if there is none. Until it is placed, that node takes no reservations of a lower priority.
/// </summary>
/// <remarks>Claims are not stored. A new leader finds the evicted tasks stopping, and claims their room again.</remarks>
/// <param name="onReleased">Gets each node that may take more tasks than before.</param>
internal sealed class Preemption(RestartSupervisor restarts, Action<string> onReleased)
{
    /// <summary>Each eviction adds to two services, which are written whole.</summary>
    private const int MaxClaimsAtOnce = 250;

    /// <summary>When more nodes change or more tasks wait, they are left to their next retry.</summary>
    private const int MaxChecksAtOnce = 5_000;

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(5);

    /// <summary>Searches in vain are repeated so seldom that together they take a few percent of the leader's time.</summary>
    private static readonly TimeSpan RestPerRead = TimeSpan.FromMicroseconds(20);

    private readonly Dictionary<Waiter, Contender> _contenders = [];
    private readonly Dictionary<NodeLoad, List<(Contender By, bool IsSoon)>> _claims = [];

    public DateTimeOffset? NextDue => _contenders.Count == 0 ? null : _contenders.Values.Min(contender => contender.RetryAt);

    /// <summary>The number of evictions so far.</summary>
    public long Evicted { get; private set; }

    /// <summary>Those that are to be tried again, because victims may have become possible, or their own have not stopped.</summary>
    public List<Waiter> TakeDue(DateTimeOffset now)
    {
        var due = _contenders.Where(one => one.Value.RetryAt <= now).Select(one => one.Key).ToList();
        due.ForEach(waiter => _contenders[waiter].RetryAt = now + RetryInterval);
        return due;
    }

    /// <summary>Makes those due at once that could claim room on one of these nodes, before lower priorities take it.</summary>
    public void NoteChanged(Turn turn, List<NodeLoad> nodes)
    {
        if ((long)nodes.Count * _contenders.Count > MaxChecksAtOnce)
            return;
        foreach (var contender in _contenders.Values.Where(contender => contender.Unserved > 0))
        {
            var search = new VictimSearch(turn, contender.Sample, contender.Filters, affinity: null);
            var possible = nodes.Where(node => contender.Sample.NodeId is "" || contender.Sample.NodeId == node.Node.Id);
            if (possible.Any(node => search.VictimsOn(node, ClaimsBefore(contender, node)) is not null))
                contender.SearchAt = contender.RetryAt = turn.Now;
        }
    }

    /// <param name="count">The number of tasks that wait.</param>
    /// <returns>The number of nodes and tasks that were read, and whether more can be done at once.</returns>
    public (int Reads, bool HasMore) MakeRoom(
        Turn turn, Waiter waiter, TaskRecord sample, int count, NodeFilters filters, ServiceAffinity? affinity,
        IReadOnlyList<NodeLoad> nodes)
    {
        if (!_contenders.TryGetValue(waiter, out var contender))
            _contenders[waiter] = contender = new(sample, filters);
        var (former, search) = (DropClaims(contender), new VictimSearch(turn, sample, filters, affinity));
        contender.Filters = filters;
        foreach (var node in former)
        {
            if (contender.Claims.Count < count && search.WillFit(node, ClaimsBefore(contender, node)))
                Claim(contender, node, search, affinity);
        }
        var hasMore = false;
        if (contender.Claims.Count < count && (count - contender.Claims.Count > contender.Unserved || turn.Now >= contender.SearchAt))
        {
            hasMore = !Search(turn, contender, count, search, affinity, nodes);
            contender.SearchAt = hasMore ? turn.Now : turn.Now + (RestPerRead * search.Reads * _contenders.Count);
        }
        contender.Unserved = count - contender.Claims.Count;
        var soon = turn.Now + RetryInterval;
        contender.RetryAt = contender.Claims.Count == 0 && contender.SearchAt > soon ? contender.SearchAt : soon;
        former.ForEach(UpdateHold);
        return (search.Reads, hasMore);
    }

    /// <summary>Its tasks have their nodes, are gone, or may evict no longer.</summary>
    public void Release(Waiter waiter)
    {
        if (_contenders.Count > 0 && _contenders.Remove(waiter, out var contender))
            DropClaims(contender).ForEach(UpdateHold);
    }

    public void Clear()
    {
        foreach (var waiter in _contenders.Keys.ToList())
            Release(waiter);
    }

    /// <returns>False if it has stopped early.</returns>
    private bool Search(
        Turn turn, Contender contender, int count, VictimSearch search, ServiceAffinity? affinity, IReadOnlyList<NodeLoad> nodes)
    {
        // Room that comes soon, the fewest victims, the least important ones, and last a node with few replicas of the service.
        var options = new PriorityQueue<NodeLoad, (bool IsSlow, int Victims, int Priority, int Replicas, int Index)>();
        void Consider(NodeLoad node, int index)
        {
            if (search.VictimsOn(node, ClaimsBefore(contender, node)) is not var (victims, isSlow))
                return;
            var claims = _claims.GetValueOrDefault(node)?.Count(claim => claim.By == contender) ?? 0;
            var replicas = node.TasksOf(contender.Sample.ServiceId) + claims;
            var priority = victims.Count == 0 ? 0 : victims.Max(victim => victim.Priority);
            options.Enqueue(node, (isSlow, victims.Count, priority, replicas, index));
        }
        for (var i = 0; i < nodes.Count; i++)
            Consider(nodes[i], i);
        var evictions = new Evictions(turn, restarts, contender.Sample);
        var limit = Math.Min(count, contender.Claims.Count + MaxClaimsAtOnce);
        while (contender.Claims.Count < limit && !turn.IsExhausted(forSmall: true) && options.TryDequeue(out var node, out var rank))
        {
            // An affinity rule may exclude the node by now.
            if (search.VictimsOn(node, ClaimsBefore(contender, node)) is not var (victims, _))
                continue;
            victims.ForEach(victim => evictions.Evict(victim, node));
            Evicted += victims.Count;
            Claim(contender, node, search, affinity);
            Consider(node, rank.Index);
        }
        evictions.Save();
        return contender.Claims.Count == count || options.Count == 0;
    }

    private IEnumerable<RoomClaim> ClaimsBefore(Contender contender, NodeLoad node) => _claims.GetValueOrDefault(node)
        ?.Where(claim => claim.By.Priority >= contender.Priority).Select(claim => new RoomClaim(claim.By.Sample, claim.IsSoon)) ?? [];

    private void Claim(Contender contender, NodeLoad node, VictimSearch search, ServiceAffinity? affinity)
    {
        if (!_claims.TryGetValue(node, out var claims))
            _claims[node] = claims = [];
        claims.Add((contender, search.WillFitSoon(node, ClaimsBefore(contender, node))));
        contender.Claims.Add(node);
        affinity?.Count(node.Node.Id, 1);
        node.HeldFor = Math.Max(node.HeldFor, contender.Priority);
    }

    private List<NodeLoad> DropClaims(Contender contender)
    {
        List<NodeLoad> former = [.. contender.Claims];
        contender.Claims.Clear();
        foreach (var node in former)
        {
            if (_claims.TryGetValue(node, out var claims) && claims.RemoveAll(claim => claim.By == contender) > 0 && claims.Count == 0)
                _claims.Remove(node);
        }
        return former;
    }

    private void UpdateHold(NodeLoad node)
    {
        var before = node.HeldFor;
        node.HeldFor = _claims.GetValueOrDefault(node)?.Max(claim => claim.By.Priority) ?? int.MinValue;
        if (node.HeldFor < before)
            onReleased(node.Node.Id);
    }

    private sealed class Contender(TaskRecord sample, NodeFilters filters)
    {
        public TaskRecord Sample => sample;

        public NodeFilters Filters { get; set; } = filters;

        public int Priority => Filters.OfNode.Priority;

        /// <summary>A node for each task that has a claim.</summary>
        public List<NodeLoad> Claims { get; } = [];

        /// <summary>The number of tasks that got no claim. Only more of them cause a search before <see cref="SearchAt"/>.</summary>
        public int Unserved { get; set; }

        public DateTimeOffset SearchAt { get; set; }

        public DateTimeOffset RetryAt { get; set; }
    }
}
