namespace Skep.Routes;

/// <summary>A time as a label has it.</summary>
internal static class TimeLabel
{
    public static string Write(DateTimeOffset time) => time.ToString("O", CultureInfo.InvariantCulture);

    public static DateTimeOffset? Read(IReadOnlyDictionary<string, string> labels, string name) =>
        DateTimeOffset.TryParse(labels.GetValueOrDefault(name), CultureInfo.InvariantCulture, out var time) ? time : null;
}
