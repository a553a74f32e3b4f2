using System.Collections.Concurrent;
using System.Text;
using System.Text.RegularExpressions;
using Skep.View.Health;

namespace Skep.View;

/// <summary>
/// What failing tasks printed last. Often that is the answer, so it stands beside each problem, and stays there until the
/// next task that failed has been heard.
/// </summary>
/// <param name="read">Reads the last lines of a task; none if its log cannot be had.</param>
public sealed partial class LastWords(Func<string, CancellationToken, Task<IReadOnlyList<TimedLine>>> read, TimeProvider time)
{
    private const int LongestLine = 400;

    /// <summary>Each costs a question to an engine.</summary>
    private const int AtOnce = 4;

    /// <summary>For so many problems, the logs of the dependencies are read too.</summary>
    private const int MaxLocated = 5;

    /// <summary>What is known of more causes is forgotten.</summary>
    private const int MostCauses = 200;

    /// <summary>An engine that does not answer must not hold up the words of others for long.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(3);

    /// <summary>What fails every second says the same each time.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<(Subject, Cause, string), Heard> _heard = [];
    private Task _listening = Task.CompletedTask;

    /// <summary>Adds what is known, and what can be heard soon. The rest is there the next time.</summary>
    /// <param name="patience">How long the caller waits.</param>
    public async Task<IReadOnlyList<Problem>> AddToAsync(IReadOnlyList<Problem> problems, TimeSpan patience,
        CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(problems);
        if (_heard.Count > MostCauses)
            _heard.Clear();
        var end = Task.Delay(patience, time, cancellation);
        var dependencies = problems.Select((problem, index) => index < MaxLocated ? problem.Dependencies.ToList() : []).ToList();
        List<Problem> all = [.. problems, .. problems.Zip(dependencies)
            .SelectMany(one => one.Second, (one, other) => At(one.First, other))];
        while (!end.IsCompleted && all.Exists(IsNews))
        {
            if (_listening.IsCompleted)
                _listening = ListenAsync(all.FindAll(IsNews));
            await Task.WhenAny(_listening, end);
        }
        return [.. problems.Zip(dependencies, (problem, others) => Dependencies.Locate(
            problem with { LastWords = LinesOf(problem) ?? problem.LastWords },
                others.ConvertAll(other => (other, LinesOf(At(problem, other)) ?? []))))];
    }

    /// <summary>Stands for the log of a dependency while the problem lasts.</summary>
    private static Problem At(Problem problem, Dependency other) =>
        problem with { LogOf = other.Task.Id, TaskError = other.Task.Id, Place = new(PathStep.Dependency, other.Service.Name) };

    private IReadOnlyList<string>? LinesOf(Problem problem) =>
        problem.LogOf is not null && _heard.TryGetValue(KeyOf(problem), out var heard) ? heard.Lines : null;

    private static (Subject, Cause, string) KeyOf(Problem problem) => (problem.Subject, problem.Cause, problem.TaskError);

    /// <summary>A task that still runs may fail its requests again, for another reason.</summary>
    private bool IsNews(Problem problem) =>
        problem.LogOf is { } task && (!_heard.TryGetValue(KeyOf(problem), out var heard)
            || ((heard.Task, heard.Since) != (task, problem.Since) && time.GetElapsedTime(heard.At) >= Pause));

    private Task ListenAsync(IReadOnlyList<Problem> problems) => Parallel.ForEachAsync(problems, new ParallelOptions { MaxDegreeOfParallelism = AtOnce }, async (problem, _) =>
    {
        using var limit = new CancellationTokenSource(Limit, time);
        var log = await read(problem.LogOf!, limit.Token);
        var lines = problem is { Place.Step: PathStep.Dependency, TaskError: not "", Since: { } since }
            ? LogExcerpt.NewErrors(log, since)
            : LogExcerpt.Of(problem, log);
        var before = _heard.TryGetValue(KeyOf(problem), out var heard) && heard.Since == problem.Since ? heard.Lines : [];
        _heard[KeyOf(problem)] = new Heard(problem.LogOf!, problem.Since, time.GetTimestamp(), lines.Count > 0 ? lines : before);
    });

    /// <summary>The text without colours and other orders to a terminal.</summary>
    public static string Plain(string line)
    {
        var text = new StringBuilder(Orders().Replace(line, "").TrimEnd());
        for (var i = 0; i < text.Length; i++)
            text[i] = char.IsControl(text[i]) ? ' ' : text[i];
        return text.Length <= LongestLine ? text.ToString() : $"{text.ToString(0, LongestLine - 1)}…";
    }

    [GeneratedRegex(@"\e(\[[0-?]*[ -/]*[@-~]|\][^\a\e]*(\a|\e\\)?|[@-_])")]
    private static partial Regex Orders();

    private sealed record Heard(string Task, DateTimeOffset? Since, long At, IReadOnlyList<string> Lines);
}
