using Skep.Edge.Probes;
using Skep.Routes;
using Xunit;

namespace Skep.UnitTests.Edge;

public sealed class AnswerResultsTests
{
    /// <param name="seconds">A word for each second: a request was answered (o), got 500 (x), or no connection (c).</param>
    [Theory]
    [InlineData("oooooooooo xxx", FailureEvidence.Clear)]
    [InlineData("oooooooooo x - - x - - x", FailureEvidence.Clear)]
    [InlineData("xxo xxo xxo", FailureEvidence.Clear)]
    [InlineData("c c c", FailureEvidence.Clear)]
    [InlineData("o x x", FailureEvidence.Growing)]
    [InlineData("o x", FailureEvidence.Weak)]
    [InlineData("xxxxx - - - - - - - - -", FailureEvidence.Weak)]
    [InlineData("xo xo xo xo xo", null)]
    [InlineData("xxxxooooo xxxxooooo", null)]
    [InlineData("xxxxxxxxxx o o o", null)]
    [InlineData("ccc ccc o", null)]
    public void A_route_fails_while_most_of_its_latest_requests_do(string seconds, FailureEvidence? expected)
    {
        var results = new AnswerResults();
        foreach (var (second, word) in seconds.Split(' ').Index())
        {
            var (answered, status) = (word.Count(letter => letter == 'o'), word[0] == 'x' ? 500 : FailingRoute.NoConnection);
            results.Note(word == "-" ? [] : [new("web:0000", answered, word.Length - answered, status, TimeSpan.Zero)],
                DateTimeOffset.UnixEpoch.AddSeconds(second), renews: false);
        }
        var stored = RouteProbes.Read(new RouteProbes(1, []) { Routes = [.. results.Failures] }.ToLabels())!.Routes;
        Assert.Equal(results.Failures, stored);
        Assert.Equal(expected, stored.SingleOrDefault()?.Evidence);
    }
}
