using Cronos;

namespace Skep.Cron;

/// <summary>The syntax of one field. Cronos refuses many spellings that crontab accepts, so it gets plain numbers.</summary>
/// <param name="names">Of the values from <paramref name="min"/> on.</param>
internal sealed class CronField(string name, int min, int max, params string[] names)
{
    private const int MinNameLength = 3;

    public static CronField Second { get; } = new("second", 0, 59);

    public static CronField Minute { get; } = new("minute", 0, 59);

    public static CronField Hour { get; } = new("hour", 0, 23);

    public static CronField Day { get; } = new("day of the month", 1, 31);

    public static CronField Month { get; } = new(
        "month", 1, 12, "january", "february", "march", "april", "may", "june",
        "july", "august", "september", "october", "november", "december");

    /// <summary>Sunday is both 0 and 7.</summary>
    public static CronField Weekday { get; } = new(
        "day of the week", 0, 7, "sunday", "monday", "tuesday", "wednesday", "thursday", "friday", "saturday");

    /// <returns>The field as Cronos accepts it.</returns>
    /// <exception cref="FormatException">It is invalid.</exception>
    public string Normalize(string text)
    {
        var items = Array.ConvertAll(text.Split(','), ValuesOf);
        if (items.All(values => values is not null))
            return string.Join(',', items.SelectMany(values => values!).Distinct());
        // Cronos knows the days that depend on the month: L, 15W, 5L and 1#2.
        if ((this == Day && IsValid($"0 0 {text} * *")) || (this == Weekday && IsValid($"0 0 * * {text}")))
            return text;
        var orName = names.Length > 0 ? $" or names such as {names[1][..MinNameLength]}" : "";
        throw new FormatException(
            $"bad {name} '{text}': use numbers from {min} to {max}{orName}, *, lists (1,3), ranges (1-5) or steps (*/2)");
    }

    private static bool IsValid(string expression) => CronExpression.TryParse(expression, out _);

    /// <param name="item">A value, a range or a wildcard, with or without a step.</param>
    /// <returns>Null if it is invalid.</returns>
    private IEnumerable<int>? ValuesOf(string item)
    {
        var parts = item.Split('/', 2);
        var hasStep = parts.Length == 2;
        var (from, to) = parts[0].Split('-') switch
        {
            ["*" or "?"] => (min, max),
            [var value] => (ValueOf(value), hasStep ? max : ValueOf(value)),
            [var low, var high] => (ValueOf(low), ValueOf(high)),
            _ => (null, null),
        };
        if (from is not { } first || to is not { } last || (hasStep ? NumberOf(parts[1]) : 1) is not (> 0 and var step))
            return null;
        // A range such as 22-2 or fri-mon wraps around.
        var period = this == Weekday ? 7 : max - min + 1;
        var length = last - first + (last < first ? period : 0);
        return Enumerable.Range(0, (length / step) + 1).Select(index => min + ((first - min + (index * step)) % period));
    }

    private int? ValueOf(string text)
    {
        if (NumberOf(text) is { } number)
            return number >= min && number <= max ? number : null;
        var index = Array.FindIndex(names, full => full.StartsWith(text, StringComparison.OrdinalIgnoreCase));
        return text.Length >= MinNameLength && index >= 0 ? min + index : null;
    }

    private static int? NumberOf(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
}
