using System.CommandLine;
using System.Globalization;
using System.Text.RegularExpressions;
using Skep.Client;
using Skep.Docker;
using Skep.Volumes.Restoring;

namespace Skep.Cli.Volumes;

/// <summary>The options that choose a backup.</summary>
internal sealed partial class SnapshotOptions
{
    public Option<string?> Snapshot { get; } = new("--snapshot")
    {
        Description = "ID from 'skep volume snapshots' (default: the newest)",
        HelpName = "id",
    };

    public Option<DateTime?> Before { get; } = new("--before")
    {
        Description = "Use the latest backup up to this time: a duration ago such as 2h, or a UTC time such as 2026-12-24T03:00",
        HelpName = "time",
        CustomParser = result =>
        {
            var time = ParseTime(result.Tokens[0].Value, DateTime.UtcNow);
            if (time is null)
                result.AddError($"invalid time '{result.Tokens[0].Value}' for --before: use a duration such as 2h, or a time such as 2026-12-24T03:00");
            return time;
        },
    };

    public SnapshotChoice Read(ParseResult arguments) => (arguments.GetValue(Snapshot), arguments.GetValue(Before)) switch
    {
        (not null, not null) => throw new CommandException("give either --snapshot or --before"),
        var (id, time) => new(id, time is { } until ? new DateTimeOffset(until) : null),
    };

    /// <summary>A time includes all of its minute, or of its second if it has one. A date alone is its midnight.</summary>
    /// <returns>In UTC; null if it is neither an ISO 8601 time nor a duration before now.</returns>
    internal static DateTime? ParseTime(string text, DateTime now)
    {
        const DateTimeStyles InUtc = DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal;
        if (IsoTime().Match(text) is { Success: true } match && DateTime.TryParse(
            text.Replace(" UTC", "", StringComparison.Ordinal), CultureInfo.InvariantCulture, InUtc, out var time))
        {
            var rest = match.Groups["fraction"].Success || !text.Contains(':', StringComparison.Ordinal) ? 1
                : match.Groups["second"].Success ? TimeSpan.TicksPerSecond : TimeSpan.TicksPerMinute;
            return time.AddTicks(rest - 1);
        }
        return GoDuration.TryParse(text, out var nanoseconds, hasDays: true) ? now.AddTicks(-nanoseconds / TimeSpan.NanosecondsPerTick) : null;
    }

    [GeneratedRegex(@"\A(\d{4}-\d\d?-\d\d?[T ]?)?(\d\d?:\d\d(?<second>:\d\d(?<fraction>\.\d+)?)? ?(Z|UTC|[+-]\d\d:?\d\d)?)?\z")]
    private static partial Regex IsoTime();
}
