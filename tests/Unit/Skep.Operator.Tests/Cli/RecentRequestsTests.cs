using System.Globalization;
using System.Net;
using System.Text.Json;
using System.Web;
using Skep.Client;
using Skep.History;
using Skep.Operations.Monitoring;
using Skep.View.Health;
using Xunit;

namespace Skep.UnitTests.Cli;

public sealed class RecentRequestsTests
{
    private static readonly DateTimeOffset s_began = new(2027, 1, 1, 12, 0, 0, TimeSpan.Zero);

    private static readonly Problem s_problem =
        new(new("requests-fail"), Severity.Critical, Subject.Cluster, "Requests fail.", Remedy.None, s_began)
        {
            Place = new(PathStep.Task, "shop_web"),
            Applications = ["shop"],
        };

    [Theory]
    [InlineData("service", "shop_db", -100, true)]
    [InlineData("service", "shop_db", 1, true)]
    [InlineData("node", "m3", -5, true)]
    [InlineData("service", "shop_db", -130, false)]
    [InlineData("service", "shop_db", 10, false)]
    [InlineData("service", "shopping_db", -5, false)]
    [InlineData("config", "shop_release", -5, false)]
    public async Task A_problem_shows_the_requests_that_may_have_caused_it(string kind, string name, int seconds, bool isShown)
    {
        var entry = new HistoryEntry { At = s_began.AddSeconds(seconds), Kind = kind, Name = name, What = "update", By = "ci", Why = "ok" };
        Assert.Equal("Requests fail." + (isShown ? $"\n  Just before: ci: update {kind} {name}: ok" : ""), await TextWithAsync([entry]));
    }

    [Fact]
    public async Task Stock_managers_add_nothing() => Assert.Equal("Requests fail.", await TextWithAsync(null));

    private static async Task<string> TextWithAsync(HistoryEntry[]? history)
    {
        using var api = DockerApi.Connect(new Manager(history), "manager");
        return Assert.Single(await RecentRequests.AddToAsync(api, [s_problem], TestContext.Current.CancellationToken)).Text;
    }

    private sealed class Manager(HistoryEntry[]? history) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var query = HttpUtility.ParseQueryString(request.RequestUri!.Query);
            DateTimeOffset Time(string key) => DateTimeOffset.FromUnixTimeSeconds(long.Parse(query[key]!, CultureInfo.InvariantCulture));
            var (status, json) = request.RequestUri.AbsolutePath.EndsWith("/skep/history", StringComparison.Ordinal)
                ? history is null ? (HttpStatusCode.NotFound, """{"message":"page not found"}""")
                    : (HttpStatusCode.OK, JsonSerializer.Serialize(
                        new HistoryQuery { Since = Time("since"), Until = Time("until") }.Choose(history),
                        HistoryJson.Default.IReadOnlyListHistoryEntry))
                : (HttpStatusCode.OK, "{}");
            return Task.FromResult(new HttpResponseMessage(status) { Content = new StringContent(json) });
        }
    }
}
