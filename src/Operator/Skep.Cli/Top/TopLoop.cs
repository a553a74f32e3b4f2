using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Threading.Channels;
using Skep.Client;
using Skep.Dashboard;
using Skep.Docker;
using Skep.Operations.Containers;
using Skep.View;
using Skep.View.Health;

namespace Skep.Cli.Top;

/// <summary>Connects the model with the keyboard, the terminal and the managers. Everything that happens is an event, and events are handled one after the other.</summary>
/// <param name="host">The address of the cluster's API, for a shell; null for docker's own choice.</param>
internal sealed class TopLoop(Terminal terminal, IClusterView view, IClusterApi cluster, string? host) : IDisposable
{
    private const int LogTail = 200;

    /// <summary>A screen is drawn at most so often, however fast a log grows.</summary>
    private static readonly TimeSpan Frame = TimeSpan.FromMilliseconds(40);

    private static readonly TimeSpan Retry = TimeSpan.FromSeconds(2);

    private readonly TopModel _model = new();
    private readonly Channel<Func<Task>> _events = Channel.CreateUnbounded<Func<Task>>();
    private CancellationTokenSource _log = new();
    private bool _isOver;

    public async Task RunAsync(CancellationToken cancellation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        using var resized = PosixSignalRegistration.Create((PosixSignal)28, _ => Post(() => Task.CompletedTask)); // SIGWINCH
        _ = WatchAsync(stop.Token);
        ReadKey();
        try
        {
            while (!_isOver)
            {
                _model.Height = Terminal.Height - TopDrawing.Frame;
                terminal.ClusterColour = _model.Overview?.Name.Colour ?? "";
                terminal.Draw(TopDrawing.Draw(_model, Terminal.Width));
                await (await _events.Reader.ReadAsync(stop.Token))();
                var began = Stopwatch.GetTimestamp();
                while (!_isOver && Stopwatch.GetElapsedTime(began) < Frame && _events.Reader.TryRead(out var next))
                    await next();
            }
        }
        finally
        {
            await stop.CancelAsync();
            await _log.CancelAsync();
        }
    }

    public void Dispose() => _log.Dispose();

    private void Post(Func<Task> happen) => _events.Writer.TryWrite(happen);

    /// <summary>Waits for one key only, so that another program can have the keyboard meanwhile.</summary>
    private void ReadKey() => Task.Run(() =>
    {
        var key = Console.ReadKey(intercept: true);
        Post(async () =>
        {
            await FulfilAsync(_model.Press(key));
            if (!_isOver)
                ReadKey();
        });
    });

    /// <summary>Shows each change of the cluster.</summary>
    private async Task WatchAsync(CancellationToken cancellation)
    {
        string? version = null;
        while (!cancellation.IsCancellationRequested)
        {
            try
            {
                var overview = await view.OverviewAsync(version, cancellation);
                version = overview.Version;
                Post(() =>
                {
                    _model.Show(overview);
                    Load();
                    return Task.CompletedTask;
                });
            }
            catch (CommandException e)
            {
                Post(() =>
                {
                    _model.IsOld = true;
                    return Task.CompletedTask;
                });
                Tell(e.Message);
                version = null;
                await Task.Delay(Retry, cancellation);
            }
        }
    }

    private async Task FulfilAsync(Wish? wish)
    {
        if (_model.Place is not TextPlace)
            await _log.CancelAsync();
        switch (wish)
        {
            case Wish.Leave:
                _isOver = true;
                break;
            case Wish.Load:
                Load();
                break;
            case Wish.Logs(var row):
                await FollowAsync(row);
                break;
            case Wish.Shell(var task):
                await terminal.LendAsync(() => OpenShellAsync(task));
                break;
            case Wish.Explain(var row):
                Ask(() => ExplainAsync(row), _model.Open);
                break;
            case Wish.Plan(var request):
                Ask(() => cluster.PlanAsync(request, CancellationToken.None), plan => _model.Ask(plan, request));
                break;
            case Wish.Change(var request):
                Ask(async () =>
                {
                    await cluster.ChangeAsync(request, asker: null, CancellationToken.None);
                    return "The change was accepted.";
                }, text => _model.Note = (text, Tone.Good));
                break;
        }
    }

    /// <summary>Loads the rows that are seen, and some around them.</summary>
    private void Load()
    {
        if (_model.Place is ListPlace place && place.Query is var query)
            Ask(() => place.List.LoadAsync(view, query, DateTimeOffset.UtcNow, CancellationToken.None), page => place.Take(query, page, _model.Height));
        if (_model.Place is HistoryPlace history && history.Missing is var missing)
            Ask(() => cluster.HistoryAsync(missing, CancellationToken.None), entries => history.Take(missing, entries, _model.Height));
    }

    /// <summary>Asks the managers, while the keys go on working.</summary>
    private void Ask<T>(Func<Task<T>> ask, Action<T> show) => Task.Run(async () =>
    {
        try
        {
            var answer = await ask();
            Post(() =>
            {
                show(answer);
                return Task.CompletedTask;
            });
        }
        catch (CommandException e)
        {
            Tell(e.Message);
        }
    });

    private void Tell(string fault) => Post(() =>
    {
        _model.Note = (fault, Tone.Critical);
        return Task.CompletedTask;
    });

    private async Task<TextPlace> ExplainAsync(TopRow row)
    {
        var place = new TextPlace(row.Name);
        if (row.ServiceId.Length == 0)
        {
            var node = (await view.NodesAsync(new RowQuery(Node: row.NodeId), CancellationToken.None)).Rows.Single();
            var state = node.State.Name() + (node.Message.Length > 0 ? $": {node.Message}" : "");
            (string, string)[] fields =
            [
                ("State", state), ("Availability", node.Availability), ("Manager", node.Manager.Name()),
                ("Address", node.Address), ("Engine", node.Engine), ("Tasks", $"{node.Tasks}"), ("Id", node.Id),
                .. node.Labels.OrderBy(label => label.Key, StringComparer.Ordinal).Select(label => ("Label", $"{label.Key}={label.Value}")),
            ];
            foreach (var (name, value) in fields)
                place.Add($"{name,-14}{value}", Tone.Plain);
            return place;
        }
        foreach (var problem in await view.WhyAsync(row.ServiceId, row.Task?.Name ?? "", CancellationToken.None))
        {
            foreach (var line in problem.TextAt(DateTimeOffset.UtcNow).Split('\n')
                .SelectMany(text => TopDrawing.Wrap(text, Terminal.Width - 1)))
                place.Add(line,
                    problem.Severity switch { Severity.Critical => Tone.Critical, Severity.Warning => Tone.Warning, _ => Tone.Plain });
            foreach (var words in problem.LastWords ?? [])
                place.Add($"  │ {words}", Tone.Faint);
            if (!problem.Remedy.IsEmpty)
                place.Add($"  → {problem.Remedy}", Tone.Good);
            place.Add("", Tone.Plain);
        }
        if (row.Task is null)
            ServiceText.Add(place, await cluster.VersionAsync(row.ServiceId, CancellationToken.None), DateTimeOffset.UtcNow);
        if (row.Task is { } task)
            place.Add($"Task {task.Id}   image {task.Image.Split('@')[0]}   exit code {task.ExitCode?.ToString(System.Globalization.CultureInfo.InvariantCulture) ?? "none"}", Tone.Faint);
        return place;
    }

    private async Task FollowAsync(TopRow row)
    {
        await _log.CancelAsync();
        _log = new CancellationTokenSource();
        var stop = _log.Token;
        var place = new TextPlace($"Logs of {row.Name}") { IsFollowing = true };
        _model.Open(place);
        _ = Task.Run(async () =>
        {
            try
            {
                await foreach (var line in cluster.LogsAsync(row.ServiceId, row.Task?.Id ?? "", LogTail, follow: true, stop))
                {
                    Post(() =>
                    {
                        place.Add(row.Task is null && line.Name.Length > 0 ? $"{line.Name} | {line.Text}" : line.Text, line.IsError ? Tone.Warning : Tone.Plain);
                        place.Move(0, _model.Height);
                        return Task.CompletedTask;
                    });
                }
            }
            catch (Exception e) when (e is CommandException or IOException && !stop.IsCancellationRequested)
            {
                Tell(e.Message);
            }
            catch (OperationCanceledException)
            {
                // The user has left the log.
            }
        }, stop);
    }

    private async Task OpenShellAsync(string task)
    {
        try
        {
            var finder = new ContainerFinder(new() { Host = host }, new(), node: null);
            using var container = (await finder.FindAsync(task, needsHost: false, onlyExecs: true, CancellationToken.None)).Container;
            if (await NodeDocker.RunAsync(container, ["exec", "-it", container.Id, "sh"],
                CancellationToken.None) is not 0 and var code)
                _model.Note = ($"The shell ended with exit code {code}.", Tone.Warning);
        }
        catch (CommandException e)
        {
            _model.Note = (e.Message, Tone.Warning);
        }
    }
}
