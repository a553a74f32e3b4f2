using Skep.View;
using Xunit;

namespace Skep.UnitTests.View;

public sealed class LogExcerptTests
{
    [Theory]
    [InlineData("a|b|c|disk full|GET /1|GET /2|GET /3|GET /4", 1, "b|c|disk full|GET /4")]
    [InlineData("starting|PANIC: no checkpoint|a|b|c|d|e", 1, "PANIC: no checkpoint|b|c|d|e")]
    [InlineData("ERROR: long ago|GET /1|GET /2|GET /3|GET /4", 3, "GET /4")]
    [InlineData("a|b|c|d|e", 3600, "b|c|d|e")]
    [InlineData("", 1, "")]
    public void It_has_the_last_distinct_lines_and_the_errors_just_before(string log, int secondsApart, string expected)
    {
        var lines = log.Split('|', StringSplitOptions.RemoveEmptyEntries)
            .Select((text, index) => (DateTimeOffset.UnixEpoch.AddSeconds(index * secondsApart), text));
        Assert.Equal(expected, string.Join('|', LogExcerpt.Of(lines.Reverse())));
    }
}
