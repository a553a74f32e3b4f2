using System.Globalization;

namespace Skep.Docker;

/// <summary>The label that x-priority sets. Plans and managers read it alike.</summary>
public static class PriorityLabel
{
    public const string Name = "skep.priority";

    /// <summary>Priorities range from minus this to this.</summary>
    public const int Max = 1000;

    private static readonly TimeSpan EvictionTime = TimeSpan.FromSeconds(30);

    /// <returns>0 without the label, and for an invalid one, which a stock manager may have accepted.</returns>
    public static int Of(IReadOnlyDictionary<string, string>? labels) =>
        labels is { Count: > 0 } && labels.TryGetValue(Name, out var text) ? Parse(text) ?? 0 : 0;

    /// <summary>How long a command waits for a task's node. Above priority 0, that includes its victims' stop period.</summary>
    public static TimeSpan SchedulingTimeout(IReadOnlyDictionary<string, string>? labels, TimeSpan usual) =>
        Of(labels) > 0 ? EvictionTime : usual;

    /// <returns>What to write instead; null if the label is valid or missing.</returns>
    public static string? Mistake(IReadOnlyDictionary<string, string>? labels) =>
        labels?.Any(label => label.Key == Name ? Parse(label.Value) is null : label.Key.StartsWith($"{Name}.", StringComparison.Ordinal))
            == true ? $"specify a whole number from -{Max} to {Max}, such as x-priority: 100" : null;

    private static int? Parse(string text) =>
        int.TryParse(text, NumberStyles.Integer, CultureInfo.InvariantCulture, out var value) && value is >= -Max and <= Max ? value : null;
}
