using System.Text.Json;
using System.Text.Json.Nodes;
using Skep.Cron;

namespace Skep.Volumes.Saving;

/// <summary>How a service wants its volumes saved: its labels skep.backup and skep.backup.KEY. They cannot say where, which is for the cluster's operator to decide.</summary>
public sealed record BackupPolicy
{
    private static readonly CronTimes s_daily = new("@daily", zone: null);
    private static readonly CronTimes s_weekly = new("@weekly", zone: null);
    private static readonly string[] s_periods = ["last", "hourly", "daily", "weekly", "monthly", "yearly"];
    private static readonly Dictionary<string, int> s_usuallyKept = new() { ["last"] = 3, ["daily"] = 7, ["weekly"] = 5, ["monthly"] = 12 };

    /// <summary>Null if backups are made by hand only.</summary>
    public CronTimes? Schedule { get; private init; } = s_daily;

    /// <summary>When a restore is tried; null for never.</summary>
    public CronTimes? Verify { get; private init; } = s_weekly;

    public bool Stops { get; private init; } = true;

    /// <summary>A program and its arguments, which run in the service's container.</summary>
    public IReadOnlyList<string>? Before { get; private init; }

    /// <inheritdoc cref="Before"/>
    public IReadOnlyList<string>? After { get; private init; }

    /// <summary>Takes the place of the health check while a restore is tried.</summary>
    public IReadOnlyList<string>? Check { get; private init; }

    /// <summary>Folders of the container that are saved without their content.</summary>
    public IReadOnlyList<string> Exclude { get; private init; } = [];

    /// <summary>Of <see cref="Before"/> and <see cref="After"/>, each.</summary>
    public TimeSpan Timeout { get; private init; } = TimeSpan.FromHours(2);

    internal bool StatesRetention => KeepsAll || Keep.Count > 0;

    private Dictionary<string, int> Keep { get; } = [];

    private bool KeepsAll { get; init; }

    /// <returns>Null if there are no such labels.</returns>
    /// <exception cref="CommandException">One is not understood.</exception>
    public static BackupPolicy? Of(string service, IReadOnlyDictionary<string, string>? labels)
    {
        BackupPolicy? policy = null;
        foreach (var (label, value) in labels?.Where(label => VolumeLabels.IsPolicy(label.Key)).OrderBy(label => label.Key, StringComparer.Ordinal).AsEnumerable() ?? [])
        {
            try
            {
                policy = (policy ?? new()).With(label[VolumeLabels.Policy.Length..].TrimStart('.'), value.Trim());
            }
            catch (FormatException e)
            {
                throw new CommandException($"{service}: {label} (x-backup): {e.Message}");
            }
        }
        return policy;
    }

    /// <summary>Those of the services that have one.</summary>
    /// <exception cref="CommandException">One is not understood.</exception>
    public static IReadOnlyList<(Types.Service Service, BackupPolicy Policy)> Of(IEnumerable<Types.Service> services) =>
        [.. services.Select(service => (Service: service, Policy: Of(service.Spec.Name, service.Spec.Labels)!)).Where(one => one.Policy is not null)];

    /// <summary>How many backups of each period are kept, so that each policy gets what it wants.</summary>
    /// <returns>Null if none is ever removed.</returns>
    internal static Dictionary<string, int>? Kept(IEnumerable<BackupPolicy> policies) =>
        !policies.Any() || policies.Any(policy => policy.KeepsAll) ? null
        : policies.SelectMany(policy => policy.Keep.Count > 0 ? policy.Keep : s_usuallyKept)
            .GroupBy(kept => kept.Key, kept => kept.Value).ToDictionary(kept => kept.Key, kept => kept.Max());

    /// <summary>What the policies keep, as the value of <see cref="VolumeLabels.Retention"/>.</summary>
    internal static string FormatRetention(IEnumerable<BackupPolicy> policies) => Kept(policies) is { } counts
        ? string.Join(' ', counts.Select(count => $"{count.Key}={count.Value}").Order(StringComparer.Ordinal))
        : "all";

    /// <summary>Reads <see cref="FormatRetention"/>. Any other text keeps all snapshots, like "all".</summary>
    internal static BackupPolicy ParseRetention(string text)
    {
        var policy = new BackupPolicy();
        foreach (var part in text.Split(' '))
        {
            if (part.Split('=') is not [var period, var number] || !s_periods.Contains(period)
                || !int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var count) || count == 0)
                return new() { KeepsAll = true };
            policy.Keep[period] = count;
        }
        return policy;
    }

    /// <summary>The excluded folders, each as its volume and the path below.</summary>
    /// <exception cref="CommandException">One is in no volume.</exception>
    internal IEnumerable<string> ExcludedOf(Types.Service service) => Exclude.Select(folder =>
        VolumeUse.Volumes(service).Where(mount => $"{folder}/".StartsWith($"{mount.Target.TrimEnd('/')}/", StringComparison.Ordinal)).MaxBy(mount => mount.Target.Length) is { } volume
            ? volume.Source + folder[volume.Target.TrimEnd('/').Length..].TrimEnd('/')
            : throw new CommandException($"{service.Spec.Name} excludes {folder} from backups, which is in none of its volumes: give the whole path, as the container sees it"));

    private BackupPolicy With(string key, string value) => key.Split('.') switch
    {
        ["" or "schedule"] => this with { Schedule = ScheduleOf(value, s_daily) },
        ["verify"] => this with { Verify = ScheduleOf(value, s_weekly) },
        ["stop"] => this with { Stops = IsYes(value) || (VolumeLabels.IsNo(value) ? false : throw new FormatException($"'{value}' is neither true nor false")) },
        ["before"] => this with { Before = CommandOf(value) },
        ["after"] => this with { After = CommandOf(value) },
        ["check"] => this with { Check = CommandOf(value) },
        ["exclude"] => this with { Exclude = ListOf(value) ?? [value] },
        ["timeout"] => this with { Timeout = TimeoutOf(value) },
        ["keep"] when value == "all" => this with { KeepsAll = true },
        ["keep"] => Keeping("last", value),
        ["keep", var period] when s_periods.Contains(period) => Keeping(period, value),
        ["keep", ..] => throw new FormatException($"keep takes a number, all, or numbers for {string.Join(", ", s_periods)}"),
        ["folders"] => throw new FormatException($"as a label, this key is {SavedFolder.Label}, with colons between the paths"),
        ["to"] => throw new FormatException("the storage is set for the whole cluster, not per service. "
            + $"Remove this key, and run: {VolumeLabels.UpCommand}"),
        _ => throw new FormatException(
            "unknown key. Valid keys: schedule, keep, stop, before, after, timeout, exclude, folders, verify and check"),
    };

    private BackupPolicy Keeping(string period, string value)
    {
        Keep[period] = int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var count) && count > 0
            ? count
            : throw new FormatException($"'{value}' is not a number of backups, such as 7");
        return this;
    }

    private static bool IsYes(string value) => value.ToUpperInvariant() is "TRUE" or "YES" or "ON";

    private static CronTimes? ScheduleOf(string value, CronTimes usual)
    {
        if (IsYes(value) || VolumeLabels.IsNo(value))
            return IsYes(value) ? usual : null;
        if (!value.All(char.IsLetter))
            return new CronTimes(value, zone: null);
        try
        {
            return new CronTimes($"@{value}", zone: null);
        }
        catch (FormatException)
        {
            throw new FormatException(
                $"'{value}' is not a schedule: write hourly, daily, weekly, monthly, never, "
                + "or the five fields of cron in UTC, such as \"0 3 * * *\"");
        }
    }

    private static TimeSpan TimeoutOf(string value) =>
        GoDuration.TryParse(value, out var nanoseconds) && TimeSpan.FromTicks(
            nanoseconds / TimeSpan.NanosecondsPerTick) is { TotalSeconds: >= 1, TotalHours: <= 12 } timeout
            ? timeout
            : throw new FormatException($"'{value}' is not a duration from 1s to 12h, such as 10m");

    private static List<string> CommandOf(string value) => ListOf(value) is { Count: > 0 } words ? words : ["sh", "-c", value];

    /// <returns>Null if it is no list of JSON. A command for the shell may begin with a bracket too.</returns>
    private static List<string>? ListOf(string value)
    {
        try
        {
            return JsonNode.Parse(value) is JsonArray list ? [.. list.Select(word => $"{word}")] : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
