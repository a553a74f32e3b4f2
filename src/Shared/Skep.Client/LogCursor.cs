using System.Globalization;
using Skep.Client.Objects;

namespace Skep.Client;

internal enum LogLineKind
{
    New,

    Repeated,

    /// <summary>Lines before it are missing, and another request may get them. It does not count as shown.</summary>
    AfterGap,
}

/// <summary>
/// Remembers what a followed log has shown, and decides how it continues over another connection. It does no I/O.
/// </summary>
/// <remarks>
/// A request has one start time for all tasks, but each node has its own clock and its own backlog. So the next request
/// starts early, and each task's lines are compared with its last ones. A node that moves to another manager repeats
/// its lines too, within one connection.
/// </remarks>
/// <param name="start">When the first request is sent. Like all times that are passed in, it is of this machine's clock.</param>
internal sealed class LogCursor(LogRequest request, DateTimeOffset start)
{
    /// <summary>For each task. A line that is older than all of these counts as repeated.</summary>
    internal const int RememberedLines = 1024;

    /// <summary>A task without recent lines loses none if its node's clock, or its node's connection, is no further behind.</summary>
    internal static readonly TimeSpan MaxLag = TimeSpan.FromMinutes(10);

    /// <summary>A task has no backlog if it has sent nothing for so long, while others did.</summary>
    private static readonly TimeSpan QuietPeriod = TimeSpan.FromMinutes(1);

    /// <summary>Lines with one timestamp arrive within this time.</summary>
    private static readonly TimeSpan BurstPeriod = TimeSpan.FromSeconds(1);

    /// <summary>For each outage. No request closes a gap whose lines were rotated away.</summary>
    private const int MaxGaps = 3;

    private readonly Dictionary<string, TaskPosition> _tasks = [];
    private readonly Dictionary<string, DateTimeOffset> _history = [];
    private DateTimeOffset _openedAt = start, _lastArrival = start;
    private long _since = decimal.TryParse(request.Since, CultureInfo.InvariantCulture, out var seconds) ? (long)seconds : 0;
    private bool _isTailed = request.Tail is not null;
    private int _gapsLeft;

    /// <summary>Notes the last line that a task had printed before a request with a tail of 0. No line up to it is wanted.</summary>
    public void Skip(LogLine line)
    {
        if (TimeOf(line) is { } time)
            _history[line.TaskId] = time;
    }

    public LogLineKind Read(LogLine line, DateTimeOffset now)
    {
        if (TimeOf(line) is not { } time)
            return LogLineKind.New;
        var task = PositionOf(line.TaskId);
        var (id, mustRepeat) = (task.Identify(line, time, now), task.MustRepeat);
        (task.MustRepeat, task.HeardAt, _lastArrival) = (false, now, now);
        if (task.HasShown(id))
            return LogLineKind.Repeated;
        if (mustRepeat && _gapsLeft-- > 0)
            return LogLineKind.AfterGap;
        task.Add(id);
        return LogLineKind.New;
    }

    /// <summary>The request for the next connection.</summary>
    /// <param name="isAfterOutage">False if the reader has closed the last one itself.</param>
    public LogRequest Resume(DateTimeOffset now, bool isAfterOutage)
    {
        // Until a connection has lasted, a node may have sent nothing yet. The start time then stays as it is.
        if (_isTailed || _lastArrival - _openedAt >= QuietPeriod)
            _since = Math.Max(_since, EarliestMissing().ToUnixTimeSeconds() - 1);
        if (_isTailed)
            SkipHistory();
        foreach (var task in _tasks.Values)
            task.Reconnect(mustRepeat: task.Newest?.ToUnixTimeSeconds() > _since);
        (_openedAt, _isTailed, _gapsLeft) = (now, false, isAfterOutage ? MaxGaps : _gapsLeft);
        var isLater = _since > (decimal.TryParse(request.Since, CultureInfo.InvariantCulture, out var given) ? given : 0);
        return request with { Tail = null, Since = isLater ? _since.ToString(CultureInfo.InvariantCulture) : request.Since };
    }

    private static DateTimeOffset? TimeOf(LogLine line) =>
        DateTimeOffset.TryParse(line.Time, CultureInfo.InvariantCulture, DateTimeStyles.None, out var time) ? time : null;

    private TaskPosition PositionOf(string task) => _tasks.TryGetValue(task, out var known) ? known : _tasks[task] = new();

    private DateTimeOffset EarliestMissing()
    {
        // This machine's clock may be ahead of all nodes.
        var present = _tasks.Values.Max(task => task.Newest) is { } newest && newest < _lastArrival ? newest : _lastArrival;
        return _tasks.Values.Where(task => _lastArrival - task.HeardAt < QuietPeriod)
            .Select(task => task.Newest).Append(present - MaxLag).Min()!.Value;
    }

    /// <summary>Later requests have no tail, which would cut off the lines of the outage. So they bring older lines too.</summary>
    private void SkipHistory()
    {
        foreach (var task in _tasks.Values)
            task.SkipEarlierLines();
        foreach (var (id, time) in _history.Where(last => PositionOf(last.Key).Newest is null))
            PositionOf(id).Floor = time;
    }

    /// <param name="Hash">Of its exact time, its stream and its text.</param>
    /// <param name="Occurrence">Tells equal lines apart, such as the parts of a long line, which share its timestamp.</param>
    private readonly record struct LineId(DateTimeOffset Time, int Hash, int Occurrence);

    private sealed class TaskPosition
    {
        private readonly HashSet<LineId> _shown = [];
        private readonly Queue<LineId> _order = [];
        private readonly Burst _stdout = new(), _stderr = new();

        /// <summary>Lines up to this time have been shown, or are not wanted.</summary>
        public DateTimeOffset Floor { get; set; }

        public DateTimeOffset? Newest { get; private set; }

        public DateTimeOffset HeardAt { get; set; }

        /// <summary>Whether its first line on this connection must be one that was shown.</summary>
        public bool MustRepeat { get; set; }

        public LineId Identify(LogLine line, DateTimeOffset time, DateTimeOffset now)
        {
            var hash = new HashCode();
            hash.Add((line.Time, line.IsError));
            hash.AddBytes(line.Text.Span);
            var value = hash.ToHashCode();
            return new(time, value, (line.IsError ? _stderr : _stdout).Count(line, value, now));
        }

        /// <remarks>Times alone would lose lines: stdout and stderr overtake each other, and clocks are set back.</remarks>
        public bool HasShown(LineId line) => line.Time <= Floor || _shown.Contains(line);

        public void Add(LineId line)
        {
            _shown.Add(line);
            _order.Enqueue(line);
            Newest = Newest > line.Time ? Newest : line.Time;
            while (_order.Count > RememberedLines && _order.Peek().Time < line.Time)
            {
                var oldest = _order.Dequeue();
                _shown.Remove(oldest);
                Floor = Floor > oldest.Time ? Floor : oldest.Time;
            }
        }

        public void SkipEarlierLines()
        {
            if (Floor == default && _order.Count > 0)
                Floor = _order.Min(line => line.Time).AddTicks(-1);
        }

        public void Reconnect(bool mustRepeat)
        {
            MustRepeat = mustRepeat;
            _stdout.End();
            _stderr.End();
        }
    }

    /// <summary>Counts equal lines among those that follow each other in one stream, with one timestamp.</summary>
    private sealed class Burst
    {
        private readonly Dictionary<int, int> _counts = [];
        private string? _time;
        private DateTimeOffset _endsAt;

        public int Count(LogLine line, int hash, DateTimeOffset now)
        {
            if (line.Time != _time || now > _endsAt)
                _counts.Clear();
            // The rest of a partial line may come at any time.
            (_time, _endsAt) = (line.Time, line.Text.Span is [.., (byte)'\n'] ? now + BurstPeriod : DateTimeOffset.MaxValue);
            return _counts[hash] = _counts.GetValueOrDefault(hash) + 1;
        }

        public void End() => _time = null;
    }
}
