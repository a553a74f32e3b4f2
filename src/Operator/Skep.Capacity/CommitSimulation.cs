using Skep.Raft;

namespace Skep.Capacity;

/// <summary>
/// Measures how long commits take between given sites. It runs the real Raft core on a clock that jumps from event to event. Messages take as long as
/// the links, and writes as long as the disk. Processor time is left out. The same conditions give the same figures.
/// </summary>
internal sealed class CommitSimulation
{
    private const int Failovers = 25;

    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(100);

    // This is longer than an election takes over the slowest links that a plan may have.
    private static readonly TimeSpan ElectionPatience = TimeSpan.FromSeconds(10);

    // A turn of the leader's loop has some hundred bytes at rest. Only the number of entries matters here, not their size.
    private static readonly byte[] Turn = new byte[200];

    private readonly CommitConditions _conditions;
    private readonly Random _random;
    private readonly PriorityQueue<Action, (TimeSpan Time, long Order)> _events = new();
    private readonly Dictionary<ulong, SimulatedManager> _managers = [];
    private readonly Dictionary<(ulong From, ulong To), TimeSpan> _lastArrival = [];
    private readonly Dictionary<ulong, TimeSpan> _proposedAt = [];
    private readonly List<TimeSpan> _latencies = [];
    private readonly SimulatedManager _leader;
    private TimeSpan _now;
    private long _scheduled;
    private int _proposed;
    private bool _leads;
    private bool _hasSuccessor;

    private CommitSimulation(CommitConditions conditions)
    {
        _conditions = conditions;
        _random = new Random(conditions.Seed);
        var topology = conditions.Topology;
        var voters = Enumerable.Range(1, topology.Managers).Select(id => (ulong)id).ToArray();
        foreach (var id in voters)
        {
            var site = topology.SiteOf((int)id - 1);
            if (site != conditions.SiteDown)
                _managers[id] = new SimulatedManager(id, site, voters, conditions.Seed, this);
        }
        _leader = _managers.Values.First(manager => manager.Site == conditions.LeaderSite);
    }

    /// <summary>Null when no leader is elected, because there is no majority.</summary>
    public static CommitLatency? Run(CommitConditions conditions) => new CommitSimulation(conditions).Run();

    /// <summary>The median time from the loss of the leader's site until a new leader has committed; null without a majority.</summary>
    public static TimeSpan? Failover(CommitConditions conditions) => Enumerable.Range(0, Failovers)
        .Select(run => new CommitSimulation(conditions with { Seed = conditions.Seed + (100 * run) }).LoseLeader())
        .Order().ElementAt(Failovers / 2);

    private CommitLatency? Run()
    {
        Elect();
        RunWhile(() => _latencies.Count < _conditions.Proposals && (_leader.IsLeader || (!_leads && _now < ElectionPatience)));
        return _latencies.Count < _conditions.Proposals ? null : CommitLatency.Of(_latencies);
    }

    private TimeSpan? LoseLeader()
    {
        Elect();
        RunWhile(() => _latencies.Count == 0 && _now < ElectionPatience);
        var lostAt = _now;
        foreach (var lost in _managers.Values.Where(manager => manager.Site == _leader.Site).ToList())
            _managers.Remove(lost.Id);
        RunWhile(() => !_hasSuccessor && _now < lostAt + ElectionPatience);
        return _hasSuccessor ? _now - lostAt : null;
    }

    private void Elect()
    {
        foreach (var manager in _managers.Values)
            At(TickInterval * _random.NextDouble(), () => Tick(manager));
        _leader.Node.Campaign();
        _leader.Work();
    }

    private void RunWhile(Func<bool> goesOn)
    {
        while (goesOn() && _events.TryDequeue(out var happens, out var due))
        {
            _now = due.Time;
            happens();
        }
    }

    /// <summary>Puts messages on their links. A link is a connection, so messages arrive in the order in which they were sent.</summary>
    public void Send(SimulatedManager from, IEnumerable<Message> messages)
    {
        foreach (var message in messages)
        {
            if (!_managers.ContainsKey(from.Id) || !_managers.TryGetValue(message.To, out var to))
                continue;
            var delay = _conditions.Sites.RoundTrip(from.Site, to.Site) / 2;
            var arrival = _now + delay + (delay * (_conditions.LinkJitter * Exponential()));
            var last = _lastArrival.GetValueOrDefault((from.Id, to.Id));
            arrival = arrival > last ? arrival : last;
            _lastArrival[(from.Id, to.Id)] = arrival;
            At(arrival, () =>
            {
                to.Node.Step(message);
                to.Work();
            });
        }
    }

    public void AfterSync(Action then) => At(_now + _conditions.Disk.Draw(_random), then);

    /// <summary>The first entry that the leader applies in its term shows that it leads. From then on it gets proposals.</summary>
    public void Applied(SimulatedManager manager, Entry entry)
    {
        _hasSuccessor |= manager.Site != _leader.Site && manager.IsLeader;
        if (manager != _leader || !_leader.IsLeader)
            return;
        if (_proposedAt.Remove(entry.Index, out var proposedAt))
            _latencies.Add(_now - proposedAt);
        if (_leads)
            return;
        _leads = true;
        // The proposal must wait, because the leader is still working on its present Ready.
        At(_now + Gap(), Propose);
    }

    private void Propose()
    {
        if (_leader.Node.Propose(Turn) is not { Accepted: true } proposal)
            return;
        _proposedAt[proposal.Index] = _now;
        if (++_proposed < _conditions.Proposals)
            At(_now + Gap(), Propose);
        _leader.Work();
    }

    private void Tick(SimulatedManager manager)
    {
        manager.Node.Tick();
        manager.Work();
        At(_now + TickInterval, () => Tick(manager));
    }

    private TimeSpan Gap() => TimeSpan.FromSeconds(Exponential() / _conditions.ProposalsPerSecond);

    private double Exponential() => -Math.Log(1 - _random.NextDouble());

    private void At(TimeSpan time, Action happens) => _events.Enqueue(happens, (time, _scheduled++));
}
