using Cronos;
using Skep.Docker;

namespace Skep.Cron;

/// <summary>The times that a cron expression means, in the forms that crontabs and swarm-cronjob have.</summary>
public sealed class CronTimes
{
    private readonly ZonedCron[] _expressions = [];
    private readonly TimeZoneInfo _zone;
    private readonly long _everyTicks;

    /// <param name="zone">Such as Europe/Berlin; null for UTC. CRON_TZ= in front of the expression comes first.</param>
    /// <exception cref="FormatException">The expression or the zone is not known.</exception>
    public CronTimes(string text, string? zone, DayRule dayRule = DayRule.Vixie)
    {
        var fields = text.Trim('"', '\'').Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        if (fields.FirstOrDefault()?.Split('=') is ["TZ" or "CRON_TZ", var named])
            (zone, fields) = (named, fields[1..]);
        _zone = FindZone(zone);
        Text = $"{string.Join(' ', fields)} ({zone ?? "UTC"})";
        try
        {
            if (fields is ["@every", var pause] && GoDuration.TryParse(pause, out var nanoseconds, hasDays: true))
                _everyTicks = Math.Max(1, nanoseconds / 1_000_000_000) * TimeSpan.TicksPerSecond;
            else
                _expressions = [.. Parse(fields, dayRule).Select(parsed => new ZonedCron(parsed, IsInterval(fields), _zone))];
        }
        catch (FormatException e)
        {
            throw new FormatException($"invalid schedule '{text}': {e.Message}", e);
        }
        if (After(DateTimeOffset.UnixEpoch) is null)
            throw new FormatException($"the schedule '{text}' never matches a date");
    }

    public string Text { get; }

    /// <summary>The first time after this one; null if there is none.</summary>
    public DateTimeOffset? After(DateTimeOffset time)
    {
        if (_everyTicks == 0)
            return _expressions.Min(expression => expression.After(time));
        var periods = (time - DateTimeOffset.UnixEpoch).Ticks / _everyTicks;
        return DateTimeOffset.UnixEpoch.AddTicks((periods + 1) * _everyTicks);
    }

    /// <summary>A time as the clocks of the schedule's zone show it.</summary>
    public string Show(DateTimeOffset time) =>
        TimeZoneInfo.ConvertTime(time, _zone).ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture);

    private static TimeZoneInfo FindZone(string? name)
    {
        if (name is null)
            return TimeZoneInfo.Utc;
        return TimeZoneInfo.TryFindSystemTimeZoneById(name, out var zone) ? zone : throw new FormatException(
            $"unknown time zone '{name}': use one such as Europe/Berlin. Managers need the package tzdata, and "
            + "tzdata-legacy for old names such as Asia/Calcutta");
    }

    /// <returns>Expressions of which one must match.</returns>
    private static CronExpression[] Parse(string[] fields, DayRule dayRule)
    {
        if (fields is [['@', ..] macro] && CronExpression.TryParse(macro, out var known))
            return [known];
        if ((fields.Length == 5 ? ["0", .. fields] : fields) is not [var second, var minute, var hour, var day, var month, var weekday])
            throw new FormatException(
                "use minute, hour, day, month and weekday, such as \"30 2 * * *\", or @hourly, @daily, \"@every 10m\"");

        var time = $"{CronField.Second.Normalize(second)} {CronField.Minute.Normalize(minute)} {CronField.Hour.Normalize(hour)}";
        var days = CronField.Day.Normalize(day);
        var months = CronField.Month.Normalize(month);
        var weekdays = CronField.Weekday.Normalize(weekday);
        // Cronos always wants both kinds of day to match.
        string[] dates = IsWildcard(day, dayRule) || IsWildcard(weekday, dayRule)
            ? [$"{days} {months} {weekdays}"]
            : [$"{days} {months} *", $"* {months} {weekdays}"];
        return Array.ConvertAll(dates, date => CronExpression.Parse($"{time} {date}", CronFormat.IncludeSeconds));
    }

    private static bool IsWildcard(string field, DayRule rule) => rule == DayRule.Vixie
        ? field is ['*' or '?', ..]
        : field.Split(',').Any(item => item is "*" or "?" or "*/1" or "?/1");

    private static bool IsInterval(string[] fields) => fields is [var macro]
        ? macro.ToUpperInvariant() is "@HOURLY" or "@EVERY_MINUTE" or "@EVERY_SECOND"
        : fields.SkipLast(3).Any(field => field.AsSpan().ContainsAny("*?-/"));
}
