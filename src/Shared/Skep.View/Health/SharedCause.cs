using System.Text.RegularExpressions;

namespace Skep.View.Health;

/// <summary>Tells which problems have one root cause.</summary>
/// <param name="Key">The same for all of them.</param>
/// <param name="Subject">Such as a volume or a hostname.</param>
/// <param name="Retry">The command with which the advice ends, if each subject needs its own.</param>
public sealed partial record SharedCause(string Key, string Subject, string? Retry)
{
    private const int MaxRetries = 5;

    /// <param name="error">Its numbers and these names do not count.</param>
    internal static SharedCause Of(string error, string subject, string? retry, params IEnumerable<string?> names)
    {
        var own = names.Prepend(subject).Where(name => !string.IsNullOrEmpty(name));
        return new(Numbers().Replace(own.Aggregate(error, (text, name) => text.Replace(name!, "", StringComparison.OrdinalIgnoreCase)), ""), subject, retry);
    }

    /// <summary>Makes one entry of those with the same key.</summary>
    internal static IEnumerable<Trouble> Merge(IEnumerable<Trouble> troubles) =>
        troubles.Index().GroupBy(one => (object?)one.Item.Shared?.Key ?? one.Index, one => one.Item).Select(same => MergeOne([.. same]));

    private static Trouble MergeOne(List<Trouble> same)
    {
        var first = same.Find(trouble => trouble.Severity == "critical") ?? same[0];
        if (same.Count == 1)
            return first;
        var others = same.Select(trouble => trouble.Shared!).Where(other => other.Subject != first.Shared!.Subject).Distinct().ToList();
        return first with
        {
            Text = others.Count == 0 ? first.Text
                : $"{first.Text}\n  The same cause affects {ServiceTroubles.Names([.. others.Select(other => other.Subject)])}.",
            Remedy = string.Join(", ", others.Select(other => other.Retry).OfType<string>().Take(MaxRetries - 1).Prepend(first.Remedy)),
            Applications = [.. same.SelectMany(trouble => trouble.Applications).Distinct()],
        };
    }

    [GeneratedRegex(@"\d+")]
    private static partial Regex Numbers();
}
