using Skep.View;
using Skep.View.Health;
using Xunit;

namespace Skep.UnitTests.View;

public sealed class LogExcerptTests
{
    private static readonly DateTimeOffset s_start = DateTimeOffset.UnixEpoch;

    private static readonly Problem s_crash =
        new(Cause.NonZeroExit, Severity.Critical, Subject.Service("s", "web"), "", Remedy.None, s_start.AddHours(5));

    [Fact]
    public void Failing_requests_get_no_lines_from_long_before_them() => Assert.Equal(["new"],
        LogExcerpt.Of(s_crash with { Cause = Cause.RequestsFail }, [new(s_start, "ERROR: old"), new(s_start.AddHours(5), "new")]));

    [Theory]
    [InlineData(new[] { -20 }, false)]
    [InlineData(new[] { -20, 5 }, true)]
    [InlineData(new[] { -5 }, true)]
    [InlineData(new[] { -60, 5 }, false)]
    public void An_error_is_new_if_it_began_with_the_problem_and_has_not_ended_before(int[] seconds, bool isNew) => Assert.Equal(
        isNew ? ["ERROR: no"] : [],
        LogExcerpt.NewErrors(seconds.Select(at => new TimedLine(s_start.AddSeconds(at), "ERROR: no")), s_start));

    [Theory]
    [InlineData("a|b|c|disk full|GET /1|GET /2|GET /3|GET /4", 1, "b|c|disk full|GET /4")]
    [InlineData("starting|PANIC: no checkpoint|a|b|c|d|e", 1, "PANIC: no checkpoint|b|c|d|e")]
    [InlineData("psycopg.errors.DiskFull: no|  in error(x)|  self.error(|a|b|c|d", 1, "psycopg.errors.DiskFull: no|a|b|c|d")]
    [InlineData("fail: Orders|  System.IO.IOException: no|a|b|c|d", 1, "  System.IO.IOException: no|a|b|c|d")]
    [InlineData("ERROR: long ago|GET /1|GET /2|GET /3|GET /4", 5, "GET /4")]
    [InlineData("a|b|c|d|e", 3600, "b|c|d|e")]
    [InlineData("", 1, "")]
    public void It_has_the_last_distinct_lines_and_the_errors_just_before(string log, int secondsApart, string expected)
    {
        var lines = log.Split('|', StringSplitOptions.RemoveEmptyEntries)
            .Select((text, index) => new TimedLine(s_start.AddSeconds(index * secondsApart), text));
        Assert.Equal(expected, string.Join('|', LogExcerpt.Of(s_crash, lines.Reverse())));
    }
}
