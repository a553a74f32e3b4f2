using System.Text.RegularExpressions;
using Skep.View.Health;

namespace Skep.View;

public readonly record struct TimedLine(DateTimeOffset At, string Text);

/// <summary>Chooses the lines of a failing task's log that are shown beside its problem. Pure.</summary>
public static partial class LogExcerpt
{
    /// <summary>How many lines to choose from.</summary>
    public const int Tail = 200;

    private const int LastLines = 4;
    private const int EarlierErrors = 2;

    /// <summary>Lines that are so much older may be about a former problem.</summary>
    private static readonly TimeSpan s_window = TimeSpan.FromSeconds(15);

    /// <summary>
    /// The last lines, and the errors just before them, which a stack trace or a shutdown would hide. Lines that differ only
    /// in numbers, as in an access log, count once.
    /// </summary>
    /// <param name="log">In any order, because engines send stdout and stderr one after the other.</param>
    public static IReadOnlyList<string> Of(Problem problem, IEnumerable<TimedLine> log)
    {
        // A task that fails its requests may have run for weeks, and may log nothing about them.
        var start = problem.Cause == Cause.RequestsFail ? problem.Since - s_window : null;
        var newestFirst = log.Where(line => !(line.At < start)).OrderBy(line => line.At).Reverse().ToList();
        var lines = newestFirst.Where((line, index) => index < LastLines || newestFirst[0].At - line.At <= s_window)
            .Select(line => Shown(line.Text)).DistinctBy(SharedCause.WithoutNumbers).ToList();
        var errors = Messages([.. lines.Skip(LastLines).Where(line => Error().IsMatch(line))]).Take(EarlierErrors);
        return [.. lines.Take(LastLines).Concat(errors).Reverse()];
    }

    /// <summary>The last errors since a problem began that the log did not have before, apart from their numbers.</summary>
    public static IReadOnlyList<string> NewErrors(IEnumerable<TimedLine> log, DateTimeOffset since)
    {
        var lines = log.OrderBy(line => line.At).Select(line => line with { Text = Shown(line.Text) }).ToList();
        // Those in between may be the first of this problem, or the last of a former one.
        var known = lines.Where(line => line.At < since - (2 * s_window)).Select(line => SharedCause.WithoutNumbers(line.Text));
        var errors = lines.Where(line => line.At >= since - s_window).Select(line => line.Text).Where(IsError);
        return [.. Messages([.. errors.ExceptBy(known, SharedCause.WithoutNumbers)]).TakeLast(EarlierErrors)];
    }

    public static bool IsError(string line) => Error().IsMatch(line) || Failure().IsMatch(line);

    /// <summary>The line without terminal codes, and without what looks like a password or a token.</summary>
    public static string Shown(string line) => LastWords.Plain(Credential().Replace(line, "${name}***"));

    /// <summary>The last lines, after the last errors from before them, which a long stack trace would hide.</summary>
    public static IReadOnlyList<string> WithEarlierErrors(IReadOnlyList<string> log, int count) =>
        log.SkipLast(count).Where(line => line is not [' ', ..] && Error().IsMatch(line)).TakeLast(EarlierErrors).ToList() is [_, ..] errors
            ? [.. errors, "…", .. log.TakeLast(count)]
            : [.. log.TakeLast(count)];

    /// <summary>Indented lines are usually the frames of a stack trace, unless there are no others.</summary>
    private static List<string> Messages(List<string> errors) =>
        errors.FindAll(line => line is not [' ', ..]) is [_, ..] messages ? messages : errors;

    [GeneratedRegex(@"(panic|fatal|emerg|critical|error|exception)\b|\.errors\.", RegexOptions.IgnoreCase)]
    private static partial Regex Error();

    [GeneratedRegex(@"\b(fail(ed|ure)|denied|refused|too many|cannot|can't|unable to|timed out|bad address|unreachable)\b",
        RegexOptions.IgnoreCase)]
    private static partial Regex Failure();

    [GeneratedRegex(@"(?<name>://[^/:@\s]*:)[^/@\s]+(?=@)|(?<name>(password|passwd|secret|token|api_?key)=|bearer )[^\s&]+",
        RegexOptions.IgnoreCase)]
    private static partial Regex Credential();
}
