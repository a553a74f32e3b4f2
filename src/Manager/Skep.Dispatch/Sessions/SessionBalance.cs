using Skep.Dispatch.Assignments;

namespace Skep.Dispatch.Sessions;

/// <summary>
/// Keeps the nodes spread evenly over the managers. A manager that holds clearly more than its share (a tenth and two more than the mean) sends
/// some nodes each second to the managers that hold the fewest, until it is at the mean.
/// </summary>
/// <remarks>
/// An engine chooses its manager itself, by weights that it computes from its session messages. So it first gets a message in which only the new
/// manager has a positive weight, and its session ends a second later. The engine beside this manager stays, and so do nodes that were sent here
/// lately. Each manager decides for itself from the recorded sessions; together they give away as many nodes as the others lack.
/// </remarks>
public sealed class SessionBalance : IDisposable
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    /// <summary>A burst is under way while more tasks run than this many periods ago. Restarts alone are no burst.</summary>
    private const int BurstPeriods = 5;

    private readonly Queue<int> _runningTasks = [];
    private readonly List<NodeSession> _told = [];
    private readonly List<(NodeSession Session, string Target, TimeSpan Until)> _underway = [];
    private readonly IManager _manager;
    private readonly NodeSessions _sessions;
    private readonly NodeFeeds _feeds;
    private readonly DispatchOptions _options;
    private readonly TimeProvider _time;
    private readonly ILogger<SessionBalance> _logger;
    private readonly Lock _lock = new();
    private readonly BackgroundWork _work;
    private bool _giving;
    private bool _ended;

    public SessionBalance(IManager manager, NodeSessions sessions, NodeFeeds feeds, DispatchOptions options, TimeProvider time, ILogger<SessionBalance> logger)
    {
        _manager = manager;
        _sessions = sessions;
        _feeds = feeds;
        _options = options;
        _time = time;
        _logger = logger;
        _work = new BackgroundWork(time, logger);
        _work.Every(Period, "balancing node connections across the managers", Tick);
    }

    public void Dispose()
    {
        lock (_lock)
            _ended = true;
        _work.End();
    }

    private void Tick()
    {
        // If a tick takes longer than the period, the next one waits here.
        lock (_lock)
        {
            if (_ended)
                return;
            foreach (var session in _told)
                _sessions.Release(session);
            _told.Clear();
            ForgetArrived();
            // A move costs a handshake and a report of every task, which would delay the reports of new tasks.
            if (!SampleBurst())
                Give();
        }
    }

    /// <summary>Counts the cluster's running tasks, and returns whether a burst is under way.</summary>
    private bool SampleBurst()
    {
        var running = _manager.Store.Read(state => state.Services.Keys.Sum(id => state.Tasks.CountsOf(id).Serving));
        _runningTasks.Enqueue(running);
        return running > (_runningTasks.Count > BurstPeriods ? _runningTasks.Dequeue() : _runningTasks.Peek());
    }

    private void Give()
    {
        // The usual case costs nothing: the recorded sessions are only counted if this manager may hold too many.
        var (managers, recorded) = _manager.Store.Read(state => (state.Managers.Count, state.Sessions.Count));
        if (managers < 2 || (!_giving && !IsTooMany(_sessions.Count, (double)recorded / managers)))
            return;
        // Nodes that wait for a session come first.
        if (_sessions.IsBehind() || _manager.Store.Read(AreNodesReconnecting))
            return;
        var counts = _manager.Store.Read(CountSessions);
        if (!counts.ContainsKey(_manager.Self.Id))
            return;
        counts[_manager.Self.Id] = _sessions.Count;
        foreach (var (_, target, _) in _underway.Where(move => counts.ContainsKey(move.Target)))
            counts[target]++;
        var mean = (double)counts.Values.Sum() / counts.Count;
        if (IsTooMany(_sessions.Count, mean) && !_giving)
        {
            _giving = true;
            _logger.MoreThanItsShare(_sessions.Count, mean);
        }
        var surplus = _sessions.Count - (int)Math.Ceiling(mean);
        if (_giving && surplus > 0)
            Send(counts, Math.Min(Math.Clamp(surplus / 20, 1, _options.MaxMovesPerSecond), (2 * _options.MaxMovesPerSecond) - _underway.Count));
        else
            _giving = false;
    }

    private void Send(Dictionary<string, int> counts, int number)
    {
        var now = _time.GetElapsedTime(0);
        counts.Remove(_manager.Self.Id);
        var (own, patience) = _manager.Store.Read(state => (state.Managers[_manager.Self.Id].NodeId, Heartbeats.TimeToReturn(state)));
        // A node that is reporting its tasks would begin again, with one round trip for each.
        bool IsMovable(NodeSession session) => session.NodeId != own && session.MovableFrom <= now && !IsReporting(session);
        foreach (var session in _sessions.All.Where(IsMovable).Take(number))
        {
            var target = counts.MinBy(pair => pair.Value).Key;
            counts[target]++;
            session.MovesTo = target;
            _feeds.Wake(session.NodeId);
            _told.Add(session);
            _underway.Add((session, target, now + patience));
        }
        DispatchMetrics.MovedSessions.Add(_told.Count);
    }

    private bool IsReporting(NodeSession session) =>
        session.Reporter.IsWaiting || session.ReportedAt >= _time.GetElapsedTime(0) - Period;

    /// <summary>Forgets the nodes that have arrived: the state counts them with their new manager.</summary>
    private void ForgetArrived()
    {
        var now = _time.GetElapsedTime(0);
        if (_underway.Count > 0)
            _manager.Store.Read(state => _underway.RemoveAll(move => move.Until <= now || !IsRecorded(state, move.Session)));
    }

    /// <summary>How many sessions the state records with each manager that serves nodes.</summary>
    private static Dictionary<string, int> CountSessions(ClusterState state)
    {
        var serving = state.Managers.Values.Where(manager => manager.Serves).ToList();
        var counts = serving.ToDictionary(manager => manager.Id, _ => 0);
        var idsByRun = new Dictionary<string, string>();
        foreach (var manager in serving)
            idsByRun[manager.Run] = manager.Id;
        foreach (var session in state.Sessions.Values)
        {
            if (idsByRun.TryGetValue(session.Run, out var id))
                counts[id]++;
        }
        return counts;
    }

    private static bool AreNodesReconnecting(ClusterState state) => state.ReconnectingNodes.Any();

    private static bool IsRecorded(ClusterState state, NodeSession session) =>
        state.Sessions.TryGetValue(session.NodeId, out var recorded) && recorded.SessionId == session.Id;

    private static bool IsTooMany(int count, double mean) => count > mean * 1.1 + 2;
}
