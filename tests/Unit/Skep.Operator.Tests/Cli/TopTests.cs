using Skep.Cli.Top;
using Skep.Dashboard;
using Skep.History;
using Skep.Sample;
using Skep.View;
using Skep.View.Health;
using Xunit;

namespace Skep.UnitTests.Cli;

/// <summary>skep top without a terminal: keys go in, and lines come out.</summary>
public sealed class TopTests
{
    private static readonly DateTimeOffset Now = new(2026, 12, 1, 12, 0, 0, TimeSpan.Zero);

    private readonly TopModel _model = new() { Height = 10 };

    [Fact]
    public void The_first_screen_says_what_is_wrong_and_what_helps()
    {
        _model.Show(Overview(new Problem(Cause.TaskFailed, Severity.Critical, Subject.Service("s", "web"),
            "2 tasks of web wait for a node. None of 3 can take them:\n    w1 lacks 3 CPUs", $"docker service scale web=1")));
        var screen = Screen(60);
        Assert.Contains("● 1 problem", screen[0], StringComparison.Ordinal);
        Assert.Equal(["▌● 2 tasks of web wait for a node. None of 3 can take them:", "▌      w1 lacks 3 CPUs", "▌  → docker service scale web=1"], screen[3..6]);
    }

    [Fact]
    public void A_healthy_cluster_says_so()
    {
        _model.Show(Overview());
        Assert.Contains(Screen(100), line => line.Contains("All is well", StringComparison.Ordinal));
    }

    [Fact]
    public void What_is_old_does_not_pass_for_news()
    {
        _model.Show(Overview());
        _model.IsOld = true;
        Assert.Contains("No data since", Screen(100)[0], StringComparison.Ordinal);
        Assert.DoesNotContain(Screen(100), line => line.Contains("All is well", StringComparison.Ordinal));
        _model.Show(Overview());
        Assert.Contains("All is well", Screen(100)[0], StringComparison.Ordinal);
    }

    [Fact]
    public void The_last_words_of_a_task_stand_between_the_problem_and_what_helps()
    {
        _model.Show(Overview(new Problem(Cause.TaskFailed, Severity.Critical, Subject.Service("s", "web"), "web.1 failed.",
            $"help")
        { LastWords = ["SMTP_HOST is not set"] }));
        Assert.Equal(["▌● web.1 failed.", "▌  │ SMTP_HOST is not set", "▌  → help"], Screen(60)[3..6]);
    }

    [Fact]
    public async Task A_list_is_loaded_around_what_is_seen()
    {
        Type(":task\r");
        await LoadAsync(total: 100_000);
        Assert.Contains("1 of 100000", Screen(100)[2], StringComparison.Ordinal);
        Assert.IsType<Wish.Load>(Press(ConsoleKey.End));
        await LoadAsync(total: 100_000);
        Assert.Contains("web.100000", Screen(100)[13], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Filters_and_faults_are_asked_of_the_managers()
    {
        Type(":svc\r");
        Type("/ab\rf");
        var query = ((ListPlace)_model.Place).Query;
        Assert.Equal(("ab", true), (query.Filter, query.Faults));
        await LoadAsync(total: 0);
        Assert.Contains("No problems.", Screen(100)[4], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_change_is_explained_before_it_is_made()
    {
        Type(":task\r");
        await LoadAsync(total: 3);
        var plan = Assert.IsType<Wish.Plan>(Type("s5\r"));
        Assert.Equal(new ChangeRequest("scale", "s", 5), plan.Request);
        _model.Ask(new ChangePlan("Scale web to 5?", "2 more will be started.", "Scale", 7), plan.Request);
        Assert.StartsWith("Scale web to 5? 2 more will be started. [y/N]", Screen(100)[^1], StringComparison.Ordinal);
        Assert.Null(Type("n\r"));
        _model.Ask(new ChangePlan("Scale web to 5?", "2 more will be started.", "Scale", 7), plan.Request);
        Assert.Equal(7, Assert.IsType<Wish.Change>(Type("y\r")).Request.Version);
    }

    [Fact]
    public void A_long_question_names_the_cluster_and_leaves_room_for_the_answer()
    {
        _model.Show(Overview() with { Name = new ClusterName("production", "red") });
        _model.Ask(new ChangePlan("Restart web?", "All tasks of web are replaced by new ones with the same settings. This happens to 2 at a time, with 10 s between.", "Restart", 7), new ChangeRequest("restart", "s"));
        Type("y");
        var screen = Screen(60);
        Assert.StartsWith(" production  Restart web?", screen[^3], StringComparison.Ordinal);
        Assert.EndsWith("[y/N] y█", screen[^1], StringComparison.Ordinal);
        Assert.Equal(_model.Height + TopDrawing.Frame, screen.Count);
        Assert.All(screen[^3..], line => Assert.True(line.Length <= 60, line));
    }

    [Fact]
    public async Task Lists_tell_what_is_used()
    {
        var cluster = Scenes.Make("five");
        var view = new MeasuredView(new SampleView(cluster), new SampleUsage(cluster));
        foreach (var list in TopList.All)
        {
            var rows = (await list.LoadAsync(view, new RowQuery(), SampleCluster.Morning, default)).Rows;
            Assert.All(rows, row => Assert.Equal(list.Columns.Count, row.Cells.Count));
        }
        var web = (await TopList.Services.LoadAsync(view, new RowQuery("shop_web"), SampleCluster.Morning, default)).Rows.Single();
        Assert.Matches(@"^shop_web 12/12 \d\.\d\d [\d.]+ [MG]B replicated", string.Join(' ', web.Cells));
        var task = (await TopList.Tasks.LoadAsync(view, new RowQuery("shop_web.1"), SampleCluster.Morning, default)).Rows[0];
        Assert.Matches(@"^ *\d\.\d\d +\d+ MB +web:7\.3$", task.Cells[^1]);
    }

    [Fact]
    public async Task Eighty_columns_show_whole_keys_and_where_the_others_are()
    {
        Type(":task\r");
        await LoadAsync(total: 3);
        Assert.InRange(Screen(80)[^1].Length, 60, 80);
        Assert.EndsWith("? keys", Screen(80)[^1], StringComparison.Ordinal);
    }

    [Fact]
    public void Nodes_are_drained_and_services_rolled_back()
    {
        _model.Show(Overview(
            new(Cause.Status, Severity.Critical, new(SubjectKind.Node, "n", "w1"), "w1 is down.", Remedy.None),
            new(Cause.Status, Severity.Critical, new(SubjectKind.Service, "s", "web"), "web fails.", Remedy.None)));
        Assert.Equal(new ChangeRequest("drain", "n"), Assert.IsType<Wish.Plan>(Type("x")).Request);
        Press(ConsoleKey.DownArrow);
        Assert.Equal(new ChangeRequest("rollback", "s"), Assert.IsType<Wish.Plan>(Type("b")).Request);
        Assert.Equal(new ChangeRequest("image", "s", Image: "web:2"), Assert.IsType<Wish.Plan>(Type("iweb:2\r")).Request);
    }

    [Fact]
    public void The_history_goes_on_with_older_entries_at_its_end_and_with_news_at_its_top()
    {
        var all = Enumerable.Range(1, 1000).Select(i => new HistoryEntry { At = Now.AddSeconds(i), Kind = "node", Name = $"w{i}", What = "joined", Position = i }).ToList();
        Assert.IsType<Wish.Load>(Type(":history\r"));
        var place = (HistoryPlace)_model.Place;
        Load(900);
        Assert.Contains("node w900 joined", Screen(80)[4], StringComparison.Ordinal);
        while (Press(ConsoleKey.End) is Wish.Load)
            Load(900);
        Assert.Equal(900, place.Count);
        Assert.Contains("node w1 joined", Screen(80)[^2], StringComparison.Ordinal);
        Press(ConsoleKey.Home);
        Load(1000);
        Assert.Contains("node w1000 joined", Screen(80)[4], StringComparison.Ordinal);
        Type("/w77\r");
        Load(1000);
        Assert.Equal(["w779", "w778"], place.Entries.Take(2).Select(entry => entry.Name));

        void Load(int until) => place.Take(place.Missing, place.Missing.Choose(all.Take(until).Reverse()), _model.Height);
    }

    [Fact]
    public void An_unknown_list_is_named()
    {
        Type(":pods\r");
        Assert.StartsWith("Unknown list 'pods'", Screen(100)[^1], StringComparison.Ordinal);
    }

    [Fact]
    public void A_log_keeps_its_end_in_sight_until_somebody_reads_back()
    {
        var log = new TextPlace("log") { IsFollowing = true };
        _model.Open(log);
        void Print(int from, int to)
        {
            for (var line = from; line <= to; line++)
                log.Add($"line {line}", Tone.Plain);
            log.Move(0, _model.Height);
        }
        Print(1, 50);
        Assert.Contains("line 50", Screen(40)[^3], StringComparison.Ordinal);
        Press(ConsoleKey.UpArrow);
        Print(51, 60);
        Assert.DoesNotContain(Screen(40), line => line.Contains("line 60", StringComparison.Ordinal));
        Press(ConsoleKey.End);
        Assert.Contains("line 60", Screen(40)[^3], StringComparison.Ordinal);
    }

    private static Overview Overview(params Problem[] problems) =>
        new("1", "c", IsSkep: true, Now, problems.Length > 0
            ? "critical"
            : "good", problems, problems.Length, [], new(3, 3, 0, 0, 0), new(1, 1), new(3, 3, 0, 0), []);

    private async Task LoadAsync(int total)
    {
        var place = (ListPlace)_model.Place;
        var query = place.Query;
        var rows = Enumerable.Range(query.Skip + 1, Math.Clamp(total - query.Skip, 0, query.Take))
            .Select(slot => new TopRow($"web.{slot}", Tone.Plain, [$"web.{slot}", "w1", "running", "5s", ""], "s", "n"));
        await Task.Yield();
        place.Take(query, new RowPage<TopRow>(total, [.. rows]), _model.Height);
    }

    private List<string> Screen(int width) => [.. TopDrawing.Draw(_model, width).Select(line => (string.Concat(line.Pieces.Select(piece => piece.Text)) + line.Right.Text).TrimEnd())];

    private Wish? Type(string keys)
    {
        Wish? last = null;
        foreach (var key in keys)
            last = _model.Press(new ConsoleKeyInfo(key, key == '\r' ? ConsoleKey.Enter : ConsoleKey.None, false, false, false));
        return last;
    }

    private Wish? Press(ConsoleKey key) => _model.Press(new ConsoleKeyInfo('\0', key, false, false, false));
}
