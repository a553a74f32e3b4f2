using Cronos;
using Skep.Docker;

namespace Skep.Leader.Schedules;

/// <summary>The times that a cron expression means, in the forms that crontabs and swarm-cronjob have.</summary>
public sealed class CronTimes
{
    private readonly ZonedCron[] _expressions = [];
    private readonly TimeZoneInfo _zone;
    private readonly long _everyTicks;

    /// <param name="zone">Such as Europe/Berlin; null for UTC. CRON_TZ= in front of the expression comes first.</param>
    /// <exception cref="FormatException">The expression or the zone is not known.</exception>
    public CronTimes(string text, string? zone)
    {
        var fields = text.Trim('"', '\'').Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        if (fields.FirstOrDefault()?.Split('=') is ["TZ" or "CRON_TZ", var named])
            (zone, fields) = (named, fields[1..]);
        _zone = zone is null ? TimeZoneInfo.Utc : TimeZoneInfo.TryFindSystemTimeZoneById(zone, out var found) ? found
            : throw new FormatException(
                $"unknown time zone '{zone}': use one such as Europe/Berlin. Managers need the package tzdata, and "
                + "tzdata-legacy for old names such as Asia/Calcutta");
        Text = $"{string.Join(' ', fields)} ({zone ?? "UTC"})";
        if (fields is ["@every", var pause] && GoDuration.TryParse(pause, out var nanoseconds, hasDays: true))
            _everyTicks = Math.Max(1, nanoseconds / 1_000_000_000) * TimeSpan.TicksPerSecond;
        // In a crontab either kind of day is enough, where Cronos wants both.
        else if (fields is [_, _, .., [not ('*' or '?'), ..], var month, [not ('*' or '?'), ..] weekday])
            _expressions = [Parse([.. fields[..^1], "*"]), Parse([.. fields[..^3], "*", month, weekday])];
        else
            _expressions = [Parse(fields)];
        if (After(DateTimeOffset.UnixEpoch) is null)
            throw new FormatException($"the schedule '{text}' never matches a date");

        ZonedCron Parse(string[] parts) => parts.Length > 0 && CronExpression.TryParse(string.Join(' ', parts), parts.Length == 6 ? CronFormat.IncludeSeconds : CronFormat.Standard, out var expression)
            ? new ZonedCron(expression, IsInterval(parts), _zone)
            : throw new FormatException(
                $"invalid schedule '{text}': use minute, hour, day, month and weekday, such as \"30 2 * * *\", or "
                + "@hourly, @daily, \"@every 10m\"");
    }

    public string Text { get; }

    /// <summary>The first time after this one; null if there is none.</summary>
    public DateTimeOffset? After(DateTimeOffset time) => _everyTicks > 0
        ? SwarmTime.FromLog(((SwarmTime.ToLog(time) / _everyTicks) + 1) * _everyTicks)
        : _expressions.Min(expression => expression.After(time));

    /// <summary>A time as the clocks of the schedule's zone show it.</summary>
    public string Show(DateTimeOffset time) => TimeZoneInfo.ConvertTime(time, _zone).ToString("yyyy-MM-dd HH:mm:ss", System.Globalization.CultureInfo.InvariantCulture);

    private static bool IsInterval(string[] fields) => fields is [var macro]
        ? macro.ToUpperInvariant() is "@HOURLY" or "@EVERY_MINUTE" or "@EVERY_SECOND"
        : fields.SkipLast(3).Any(field => field.AsSpan().ContainsAny("*?-/"));
}
