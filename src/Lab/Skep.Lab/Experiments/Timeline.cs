namespace Skep.Lab.Experiments;

/// <summary>The measured values over time. Times are seconds since the experiment began. Thread-safe.</summary>
internal sealed class Timeline
{
    private readonly Lock _lock = new();
    private readonly List<Point> _running = [];
    private readonly List<Point> _managerCores = [];
    private readonly List<Point> _agentCores = [];
    private readonly List<Point> _serviceList = [];
    private readonly List<Point> _nodeList = [];
    private (double At, double Managers, double Agents)? _lastCpu;

    /// <summary>How many tasks were RUNNING, as <c>docker service ls</c> counts them.</summary>
    public IReadOnlyList<Point> Running => Copy(_running);

    /// <summary>How many cores all managers used.</summary>
    public IReadOnlyList<Point> ManagerCores => Copy(_managerCores);

    public IReadOnlyList<Point> AgentCores => Copy(_agentCores);

    /// <summary>How many milliseconds <c>docker service ls</c> took.</summary>
    public IReadOnlyList<Point> ServiceList => Copy(_serviceList);

    /// <summary>How many milliseconds <c>docker node ls</c> took.</summary>
    public IReadOnlyList<Point> NodeList => Copy(_nodeList);

    /// <summary>How many tasks were in each state, by the agents' own report. It is set at the end.</summary>
    public IReadOnlyDictionary<string, IReadOnlyList<Point>> States { get; set; } = new Dictionary<string, IReadOnlyList<Point>>();

    public void AddRunning(double at, double tasks) => Add(_running, at, tasks);

    public void AddServiceList(double at, double milliseconds) => Add(_serviceList, at, milliseconds);

    public void AddNodeList(double at, double milliseconds) => Add(_nodeList, at, milliseconds);

    /// <param name="managers">The CPU seconds that all managers have used so far.</param>
    public void AddCpu(double at, double managers, double agents)
    {
        lock (_lock)
        {
            if (_lastCpu is var (before, managersThen, agentsThen) && at > before)
            {
                _managerCores.Add(new Point(at, (managers - managersThen) / (at - before)));
                _agentCores.Add(new Point(at, (agents - agentsThen) / (at - before)));
            }
            _lastCpu = (at, managers, agents);
        }
    }

    private void Add(List<Point> to, double at, double value)
    {
        lock (_lock)
            to.Add(new Point(at, value));
    }

    private IReadOnlyList<Point> Copy(List<Point> points)
    {
        lock (_lock)
            return [.. points];
    }
}

/// <param name="At">Seconds since the experiment began.</param>
/// <param name="Value">The value, in the unit of its curve.</param>
internal readonly record struct Point(double At, double Value);
