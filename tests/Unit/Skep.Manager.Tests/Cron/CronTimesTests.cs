using System.Globalization;
using Cronos;
using Skep.Cron;
using Xunit;

namespace Skep.UnitTests.Cron;

/// <summary>Schedules across changes of the clocks, in every time zone of this system.</summary>
public sealed class CronTimesTests
{
    private static readonly DateTimeOffset Start = new(2026, 6, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly DateTimeOffset End = Start.AddYears(2);

    [Theory]
    [InlineData("0 * * * *", 90)] // Lord Howe Island moves its clocks by half an hour.
    [InlineData("30 1 * * *", 26 * 60)]
    [InlineData("30 2 * * *", 26 * 60)]
    [InlineData("@daily", 26 * 60)]
    [InlineData("30 1 1 * 0", (7 * 24 * 60) + 120)]
    public void The_next_time_is_later_than_the_last_in_every_zone_for_two_years(string cron, int longestGapMinutes)
    {
        foreach (var zone in Zones())
            AssertAdvances(cron, zone, Start, End, TimeSpan.FromMinutes(longestGapMinutes));
    }

    /// <summary>Between changes of the clocks, a zone is only an offset, which the test above covers.</summary>
    [Theory]
    [InlineData("*/15 * * * *", 15 * 60)]
    [InlineData("*/30 * * * * *", 30)]
    public void A_frequent_schedule_keeps_its_pace_through_every_change_of_the_clocks(string cron, int seconds)
    {
        foreach (var zone in Zones())
        {
            foreach (var day in DaysWithChanges(zone))
                AssertAdvances(cron, zone, day.AddHours(-3), day.AddHours(27), TimeSpan.FromSeconds(seconds));
        }
    }

    /// <summary>Dublin has London's clocks, but tzdata gives it a negative daylight saving in winter.</summary>
    [Theory]
    [InlineData("0 * * * *")]
    [InlineData("@hourly")]
    [InlineData("*/15 * * * *")]
    [InlineData("30 1 * * *")]
    [InlineData("0 1,2 * * *")]
    [InlineData("30 0-2 * * *")]
    [InlineData("30 1 25 10 *")]
    public void Dublin_and_London_run_at_the_times_that_Cronos_finds_for_London(string cron)
    {
        var london = TimeZoneInfo.FindSystemTimeZoneById("Europe/London");
        var expression = CronExpression.Parse(cron);
        CronTimes[] both = [new(cron, "Europe/London"), new(cron, "Europe/Dublin")];
        var starts = DaysWithChanges(london).SelectMany(day => Enumerable.Range(-30, 90).Select(i => day.AddMinutes(5 * i)));
        foreach (var from in starts.Append(Start).Append(Start.AddMonths(-5)))
            Assert.All(both, times => Assert.Equal(expression.GetNextOccurrence(from, london), times.After(from)));
    }

    [Theory]
    [InlineData("0 * * * *", "2027-03-28T00:00Z", "2027-03-28T01:00Z")]
    [InlineData("*/15 * * * *", "2027-03-28T00:45Z", "2027-03-28T01:00Z")]
    [InlineData("30 1 * * *", "2027-03-28T00:30Z", "2027-03-28T01:00Z")]
    [InlineData("30 1 * * *", "2026-10-25T00:00Z", "2026-10-25T00:30Z")]
    [InlineData("30 1 * * *", "2026-10-25T00:30Z", "2026-10-26T01:30Z")]
    public void A_skipped_time_runs_when_the_clocks_jump_and_a_repeated_one_runs_once(string cron, string last, string next) =>
        Assert.Equal(Time(next), new CronTimes(cron, "Europe/Dublin").After(Time(last)));

    [Fact]
    public void An_unknown_zone_names_the_package_with_the_old_names()
    {
        var refusal = Assert.Throws<FormatException>(() => new CronTimes("@daily", "Europe/Atlantis"));
        Assert.Contains("tzdata-legacy", refusal.Message, StringComparison.Ordinal);
    }

    private static void AssertAdvances(string cron, TimeZoneInfo zone, DateTimeOffset from, DateTimeOffset until, TimeSpan longestGap)
    {
        var times = new CronTimes(cron, zone.Id);
        for (var last = from; last < until;)
        {
            var next = times.After(last).GetValueOrDefault();
            if (next <= last || next - last > longestGap)
                Assert.Fail($"'{cron}' in {zone.Id}: after {last:u} comes {next:u}");
            last = next;
        }
    }

    private static IReadOnlyList<TimeZoneInfo> Zones()
    {
        var zones = TimeZoneInfo.GetSystemTimeZones();
        Assert.Contains(zones, zone => zone.Id == "Europe/Dublin");
        Assert.Contains(zones, zone => zone.Id == "Africa/Casablanca");
        return zones;
    }

    private static IEnumerable<DateTimeOffset> DaysWithChanges(TimeZoneInfo zone) =>
        Enumerable.Range(0, (End - Start).Days)
            .Select(days => Start.AddDays(days))
            .Where(day => zone.GetUtcOffset(day) != zone.GetUtcOffset(day.AddDays(1)));

    private static DateTimeOffset Time(string text) => DateTimeOffset.Parse(text, CultureInfo.InvariantCulture);
}
