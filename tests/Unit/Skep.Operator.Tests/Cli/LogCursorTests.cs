using System.Globalization;
using System.Text;
using Skep.Client;
using Skep.Client.Objects;
using Xunit;

namespace Skep.UnitTests.Cli;

/// <summary>A followed log shows each line once, however its connections end.</summary>
public sealed class LogCursorTests
{
    private static readonly DateTimeOffset s_start = new(2027, 1, 5, 12, 0, 0, TimeSpan.Zero);
    private static readonly LogRequest s_all = LogRequest.OfService("web") with { Follows = true };

    [Theory]
    [InlineData(null)]
    [InlineData(0)]
    [InlineData(3)]
    public void Each_line_is_shown_once_whatever_the_clocks_outages_and_moves_of_nodes(int? tail)
    {
        for (var seed = 1; seed <= 60; seed++)
        {
            var random = new Random(seed);
            var tasks = Enumerable.Range(0, random.Next(1, 6)).Select(index => new LoggingTask($"task{index}", random)).ToList();
            var shown = Follow(s_all with { Tail = tail }, tasks, random);
            foreach (var task in tasks)
            {
                var wanted = task.Lines.Skip(task.StartOfTail(tail)).Select(printed => printed.Line);
                Assert.True(wanted.SequenceEqual(shown[task.Id], ReferenceEqualityComparer.Instance), $"seed {seed}, {task.Id}");
            }
        }
    }

    [Fact]
    public void The_next_request_starts_late_only_after_the_backlog_has_come()
    {
        var cursor = new LogCursor(s_all with { Since = "17.5" }, s_start);
        cursor.Read(Line("ended", -86400), s_start);
        cursor.Read(Line("busy", 0), s_start);
        Assert.Equal("17.5", cursor.Resume(At(5), isAfterOutage: true).Since);

        cursor.Read(Line("ended", -86400), At(5));
        cursor.Read(Line("busy", 0), At(5));
        cursor.Read(Line("busy", 3600), At(3600));
        Assert.Equal(At(3599) - LogCursor.MaxLag, SinceOf(cursor.Resume(At(3605), isAfterOutage: true)));
    }

    [Fact]
    public void A_busy_task_is_continued_by_its_own_clock_however_wrong_that_is()
    {
        var cursor = new LogCursor(s_all, s_start);
        cursor.Read(Line("slow", -7200), At(100));
        cursor.Read(Line("right", 100), At(100));
        Assert.Equal(At(-7201), SinceOf(cursor.Resume(At(105), isAfterOutage: true)));
    }

    [Fact]
    public void A_clock_that_is_set_back_loses_no_line()
    {
        var cursor = new LogCursor(s_all, s_start);
        Assert.All((int[])[10, 11, 5, 6], second => Assert.Equal(LogLineKind.New, cursor.Read(Line("web", second), s_start)));
    }

    [Fact]
    public void A_node_that_moves_does_not_repeat_its_only_line()
    {
        var cursor = new LogCursor(s_all, s_start);
        Assert.Equal(LogLineKind.New, cursor.Read(Line("web", 0), At(0)));
        Assert.Equal(LogLineKind.Repeated, cursor.Read(Line("web", 0), At(30)));
    }

    [Fact]
    public void A_gap_is_asked_for_again_and_accepted_if_it_stays()
    {
        var cursor = new LogCursor(s_all, s_start);
        cursor.Read(Line("web", 1), At(1));
        var kinds = new List<LogLineKind>();
        for (var request = 0; request < 4; request++)
        {
            cursor.Resume(At(9), isAfterOutage: request == 0);
            kinds.Add(cursor.Read(Line("web", 8), At(9)));
        }
        Assert.Equal([LogLineKind.AfterGap, LogLineKind.AfterGap, LogLineKind.AfterGap, LogLineKind.New], kinds);
    }

    private static DateTimeOffset At(double seconds) => s_start.AddSeconds(seconds);

    private static DateTimeOffset? SinceOf(LogRequest request) =>
        request.Since is null ? null : DateTimeOffset.FromUnixTimeSeconds(long.Parse(request.Since, CultureInfo.InvariantCulture));

    private static LogLine Line(string task, double seconds, string text = "text\n", bool isError = false) => new(
        isError, At(seconds).ToString("yyyy-MM-dd'T'HH:mm:ss.fffffff'00Z'", CultureInfo.InvariantCulture), "node", task,
        Encoding.UTF8.GetBytes(text));

    /// <summary>Plays the managers, second by second, until all tasks have ended.</summary>
    private static ILookup<string, LogLine> Follow(LogRequest first, List<LoggingTask> tasks, Random random)
    {
        var (cursor, request, shown) = (new LogCursor(first, s_start), first, new List<LogLine>());
        foreach (var last in tasks.Where(task => first.Tail == 0 && task.Backlog > 0).Select(task => task.Lines[task.Backlog - 1]))
            cursor.Skip(last.Line);
        tasks.ForEach(task => task.Subscribe(request, readyAt: 0));
        for (var now = 0; now < LoggingTask.End + 300; now++)
        {
            // Lines with one timestamp arrive at most a second apart.
            int Count() => Math.Max(1, random.Next(first.Tail is null ? 0 : 10, 60));
            foreach (var line in tasks.SelectMany(task => task.Send(now, Count())))
            {
                var kind = cursor.Read(line, At(now));
                Assert.NotEqual(LogLineKind.AfterGap, kind);
                if (kind == LogLineKind.New)
                    shown.Add(line);
            }
            if (now > LoggingTask.End)
                continue;
            if (random.Next(150) == 0 && request.Tail is null)
                tasks[random.Next(tasks.Count)].Subscribe(request, readyAt: now + random.Next(3, 30));
            if (random.Next(random.Next(2) == 0 ? 100 : 400) > 0)
                continue;
            now += random.Next(1, 30);
            request = cursor.Resume(At(now), isAfterOutage: true);
            tasks.ForEach(task => task.Subscribe(request, readyAt: now + random.Next(20)));
        }
        return shown.ToLookup(line => line.TaskId);
    }

    /// <summary>A task and its engine. It may have begun long ago or not yet, and prints much, little or nothing.</summary>
    private sealed class LoggingTask
    {
        public const int End = 1500;

        private int _next, _readyAt;

        public LoggingTask(string id, Random random)
        {
            Id = id;
            var (skew, pause) = (random.Next(-300, 300), random.GetItems<double>([1, 20, 900], 1)[0]);
            for (var time = random.Next(-1000, End) + 0.5; time < End; time += 0.01 + (pause * random.NextDouble()))
            {
                // A line of stderr may have been stamped before the line that it follows.
                var isError = random.Next(5) == 0;
                var stamp = time + skew - (isError && time > 0 ? 0.015 : 0);
                string[] texts = time < 0 ? ["old\n"] : random.Next(10) switch
                {
                    0 => ["part", "part", "end\n"],
                    1 => ["same\n", "other\n", "same\n"],
                    _ => ["text\n"],
                };
                Lines.AddRange(texts.Select(text => (time, At(stamp), Line(id, stamp, text, isError))));
            }
        }

        public string Id { get; }

        public List<(double PrintedAt, DateTimeOffset Stamp, LogLine Line)> Lines { get; } = [];

        public int Backlog => Lines.Count(line => line.PrintedAt < 0);

        public int StartOfTail(long? tail) => tail is null ? 0 : Math.Max(0, Backlog - (int)tail);

        /// <param name="readyAt">When its node has registered with a manager.</param>
        public void Subscribe(LogRequest request, int readyAt)
        {
            var since = SinceOf(request);
            var first = since is null ? StartOfTail(request.Tail) : Lines.FindIndex(line => line.Stamp >= since);
            (_next, _readyAt) = (first < 0 ? Lines.Count : first, readyAt);
        }

        public IEnumerable<LogLine> Send(int now, int count)
        {
            for (; now >= _readyAt && _next < Lines.Count && Lines[_next].PrintedAt <= now && count-- > 0; _next++)
                yield return Lines[_next].Line;
        }
    }
}
