using System.Globalization;
using Cronos;
using Skep.Cron;
using Xunit;

namespace Skep.UnitTests.Cron;

/// <summary>Which expressions are accepted, and what they mean.</summary>
public sealed class CronSyntaxTests
{
    /// <summary>A Thursday.</summary>
    private static readonly DateTimeOffset Start = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private static readonly (int Min, int Max)[] s_limits = [(0, 59), (0, 23), (1, 31), (1, 12), (0, 7)];

    /// <summary>Debian's <c>crontab -n</c> (3.0pl1-162) accepts these.</summary>
    [Theory]
    [InlineData("*/60 * * * *", "01-01 01:00, 01-01 02:00, 01-01 03:00")]
    [InlineData("*/100 * * * *", "01-01 01:00, 01-01 02:00, 01-01 03:00")]
    [InlineData("1-5/70 * * * *", "01-01 00:01, 01-01 01:01, 01-01 02:01")]
    [InlineData("0 */24 * * *", "01-02 00:00, 01-03 00:00, 01-04 00:00")]
    [InlineData("*/5,7 * * * *", "01-01 00:05, 01-01 00:07, 01-01 00:10")]
    [InlineData("1,*/5 * * * *", "01-01 00:01, 01-01 00:05, 01-01 00:10")]
    [InlineData("007 * * * *", "01-01 00:07, 01-01 01:07, 01-01 02:07")]
    [InlineData("0 0 */40 * *", "02-01 00:00, 03-01 00:00, 04-01 00:00")]
    [InlineData("0 0 * * */9", "01-04 00:00, 01-11 00:00, 01-18 00:00")]
    [InlineData("0 0 * * 5-7", "01-02 00:00, 01-03 00:00, 01-04 00:00")]
    [InlineData("0 0 30 2 1", "02-02 00:00, 02-09 00:00, 02-16 00:00")]
    [InlineData("@midnight", "01-02 00:00, 01-03 00:00, 01-04 00:00")]
    public void Crontab_spellings_are_accepted(string cron, string times) => Assert.Equal(times, FirstTimes(cron));

    [Theory]
    [InlineData("0 0 * * monday", "01-05 00:00, 01-12 00:00, 01-19 00:00")]
    [InlineData("0 0 * * Tues,THURS", "01-06 00:00, 01-08 00:00, 01-13 00:00")]
    [InlineData("0 0 1 march-may *", "03-01 00:00, 04-01 00:00, 05-01 00:00")]
    [InlineData("0 0 * * sat-sun", "01-03 00:00, 01-04 00:00, 01-10 00:00")]
    [InlineData("0 23-1 * * *", "01-01 01:00, 01-01 23:00, 01-02 00:00")]
    [InlineData("5/30 * * * *", "01-01 00:05, 01-01 00:35, 01-01 01:05")]
    [InlineData("0 0 L * ?", "01-31 00:00, 02-28 00:00, 03-31 00:00")]
    [InlineData("0 0 1w * *", "02-02 00:00, 03-02 00:00, 04-01 00:00")]
    [InlineData("0 0 ? * fri#2", "01-09 00:00, 02-13 00:00, 03-13 00:00")]
    [InlineData("0 0 * * 5L", "01-30 00:00, 02-27 00:00, 03-27 00:00")]
    [InlineData("@Every_Minute", "01-01 00:01, 01-01 00:02, 01-01 00:03")]
    public void Common_extensions_are_accepted(string cron, string times) => Assert.Equal(times, FirstTimes(cron));

    [Theory]
    [InlineData("0 3 1 * 1", DayRule.Vixie, "01-01 03:00, 01-05 03:00, 01-12 03:00")]
    [InlineData("0 3 1 * 1", DayRule.Robfig, "01-01 03:00, 01-05 03:00, 01-12 03:00")]
    [InlineData("0 3 */2 * 1", DayRule.Vixie, "01-05 03:00, 01-19 03:00, 02-09 03:00")]
    [InlineData("0 3 */2 * 1", DayRule.Robfig, "01-01 03:00, 01-03 03:00, 01-05 03:00")]
    [InlineData("0 3 2 * */3", DayRule.Vixie, "05-02 03:00, 08-02 03:00, 09-02 03:00")]
    [InlineData("0 3 2 * */3", DayRule.Robfig, "01-02 03:00, 01-03 03:00, 01-04 03:00")]
    [InlineData("0 3 1,* * 1", DayRule.Vixie, "01-01 03:00, 01-02 03:00, 01-03 03:00")]
    [InlineData("0 3 1,* * 1", DayRule.Robfig, "01-05 03:00, 01-12 03:00, 01-19 03:00")]
    [InlineData("0 0 3 */1 * 1", DayRule.Robfig, "01-05 03:00, 01-12 03:00, 01-19 03:00")]
    [InlineData("0 0 3 ? * 1", DayRule.Robfig, "01-05 03:00, 01-12 03:00, 01-19 03:00")]
    public void Day_and_weekday_must_both_match_only_if_one_is_a_wildcard(string cron, DayRule rule, string times) =>
        Assert.Equal(times, FirstTimes(cron, rule));

    [Theory]
    [InlineData("60 * * * *", "minute '60'")]
    [InlineData("*/0 * * * *", "minute '*/0'")]
    [InlineData("1, * * * *", "minute '1,'")]
    [InlineData("*-5 * * * *", "minute '*-5'")]
    [InlineData("1/2/3 * * * *", "minute '1/2/3'")]
    [InlineData("99999999999 * * * *", "minute '99999999999'")]
    [InlineData("0 0-24 * * *", "hour '0-24'")]
    [InlineData("0 0 0 * *", "day of the month '0'")]
    [InlineData("0 0 32W * *", "day of the month '32W'")]
    [InlineData("0 0 * mon *", "month 'mon'")]
    [InlineData("0 0 * * mo", "day of the week 'mo'")]
    [InlineData("0 0 * * 1#6", "day of the week '1#6'")]
    [InlineData("60 0 0 * * *", "second '60'")]
    [InlineData("0 0 * *", "minute, hour, day, month and weekday")]
    [InlineData("@reboot", "@daily")]
    [InlineData("@every soon", "@every 10m")]
    public void An_error_names_the_field(string cron, string message) =>
        Assert.Contains(message, Assert.Throws<FormatException>(() => new CronTimes(cron, null)).Message, StringComparison.Ordinal);

    /// <summary>The expected times follow Vixie cron's entry.c: a set of values for each field, and two star flags.</summary>
    [Fact]
    public void Random_expressions_mean_what_they_do_in_Vixie_cron()
    {
        var random = new Random(1);
        for (var round = 0; round < 1000; round++)
        {
            var fields = Array.ConvertAll(s_limits, limits => CrontabField(random, limits.Min, limits.Max));
            var cron = string.Join(' ', fields.Select(field => field.Text));
            var needsBoth = fields[2].Text[0] == '*' || fields[4].Text[0] == '*';
            var expected =
                from day in Enumerable.Range(0, 800).Select(days => Start.AddDays(days))
                let isDay = fields[2].Values.Contains(day.Day)
                let isWeekday = fields[4].Values.Any(weekday => weekday % 7 == (int)day.DayOfWeek)
                where fields[3].Values.Contains(day.Month) && (needsBoth ? isDay && isWeekday : isDay || isWeekday)
                from hour in fields[1].Values
                from minute in fields[0].Values
                select day.AddHours(hour).AddMinutes(minute);

            var last = Start.AddSeconds(-1);
            CronTimes? times = null;
            foreach (var time in expected.Take(2000))
            {
                times ??= new CronTimes(cron, null);
                if (times.After(last) != time)
                    Assert.Fail($"'{cron}': after {last:u} comes {time:u}, not {times.After(last):u}");
                last = time;
            }
        }
    }

    /// <summary>Release 0.2.0 gave expressions to Cronos as they were.</summary>
    [Fact]
    public void What_Cronos_accepts_is_accepted_and_keeps_its_times()
    {
        string[] words =
        [
            "*", "?", "*/2", "?/3", "0", "1", "05", "7", "1-5", "6-2", "5-1/2", "6-4/3", "2/3", "1,3-4", "2-6/2,1", "jan", "NOV-feb",
            "dec/2", "sun", "Fri-mon", "mon/2", "L", "l-3", "LW", "L-2w", "15W", "5l", "monL", "1#2", "SAT#5", "0-7", "7-2",
        ];
        var random = new Random(1);
        var accepted = 0;
        for (var round = 0; round < 20_000; round++)
        {
            var fields = random.GetItems(words, random.Next(5, 7));
            // The day rule applies to expressions with both kinds of day.
            fields[random.Next(2) == 0 ? ^1 : ^3] = "*";
            var cron = string.Join(' ', fields);
            var format = fields.Length == 6 ? CronFormat.IncludeSeconds : CronFormat.Standard;
            if (!CronExpression.TryParse(cron, format, out var former))
                continue;
            accepted++;
            var times = new CronTimes(cron, null);
            for (var from = Start; from < Start.AddYears(1); from = from.AddMinutes(random.Next(20_000)))
                Assert.True(former.GetNextOccurrence(from, TimeZoneInfo.Utc) == times.After(from), $"'{cron}' after {from:u}");
        }
        Assert.True(accepted > 500, $"only {accepted} were accepted");
    }

    private static (string Text, SortedSet<int> Values) CrontabField(Random random, int min, int max)
    {
        var (items, values) = (new List<string>(), new SortedSet<int>());
        for (var count = random.Next(1, 3); count > 0; count--)
        {
            var first = random.Next(min, max + 1);
            var last = random.Next(first, max + 1);
            var step = random.Next(1, random.Next(2) == 0 ? 4 : max + 5);
            (var item, first, last, step) = random.Next(5) switch
            {
                0 => ("*", min, max, 1),
                1 => ($"*/{step}", min, max, step),
                2 => ($"{first}", first, first, 1),
                3 => ($"{first}-{last}", first, last, 1),
                _ => ($"{first}-{last}/{step}", first, last, step),
            };
            items.Add(item);
            for (var value = first; value <= last; value += step)
                values.Add(value);
        }
        return (string.Join(',', items), values);
    }

    private static string FirstTimes(string cron, DayRule rule = DayRule.Vixie)
    {
        var (times, last) = (new CronTimes(cron, null, rule), Start);
        var shown = new List<string>();
        while (shown.Count < 3)
        {
            last = times.After(last).GetValueOrDefault();
            shown.Add(last.ToString("MM-dd HH:mm", CultureInfo.InvariantCulture));
        }
        return string.Join(", ", shown);
    }
}
