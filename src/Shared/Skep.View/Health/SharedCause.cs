using System.Text.RegularExpressions;

namespace Skep.View.Health;

/// <summary>Tells which problems have one root cause.</summary>
/// <param name="Key">The same for all of them.</param>
/// <param name="Subject">Such as a volume or a hostname.</param>
/// <param name="Retry">The command with which the advice ends, if each subject needs its own.</param>
public sealed partial record SharedCause(string Key, string Subject, RemedyCommand? Retry)
{
    private const int MaxRetries = 5;

    /// <param name="error">Its numbers and these names do not count.</param>
    internal static SharedCause Of(string error, string subject, RemedyCommand? retry, params IEnumerable<string?> names)
    {
        var own = names.Prepend(subject).Where(name => !string.IsNullOrEmpty(name));
        var common = own.Aggregate(error, (text, name) => text.Replace(name!, "", StringComparison.OrdinalIgnoreCase));
        return new(WithoutNumbers(common), subject, retry);
    }

    internal static string WithoutNumbers(string text) => Numbers().Replace(text, "");

    /// <summary>Makes one entry of those with the same key.</summary>
    internal static IEnumerable<Problem> Merge(IEnumerable<Problem> problems) =>
        problems.Index().GroupBy(one => (object?)one.Item.Shared?.Key ?? one.Index, one => one.Item)
            .Select(same => MergeOne([.. same]));

    private static Problem MergeOne(List<Problem> same)
    {
        var first = same.Find(problem => problem.Severity == Severity.Critical) ?? same[0];
        if (same.Count == 1)
            return first;
        var others = same.Select(problem => problem.Shared!).Where(other => other.Subject != first.Shared!.Subject).Distinct()
            .ToList();
        return first with
        {
            Text = others.Count == 0 ? first.Text
                : $"{first.Text}\n  The same cause affects {ServiceProblems.Names([.. others.Select(other => other.Subject)])}.",
            Remedy = others.Select(other => other.Retry).OfType<RemedyCommand>().Take(MaxRetries - 1)
                .Aggregate(first.Remedy, (remedy, retry) => Remedy.Of($"{remedy}, {retry}")),
            Applications = [.. same.SelectMany(problem => problem.Applications).Distinct()],
        };
    }

    [GeneratedRegex(@"\d+")]
    private static partial Regex Numbers();
}
