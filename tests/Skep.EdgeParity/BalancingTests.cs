using System.Net;
using Xunit;

namespace Skep.EdgeParity;

/// <summary>Which task gets a request, and what happens when tasks fail.</summary>
public sealed class BalancingTests
{
    private static readonly IPAddress[] s_two = [IPAddress.Parse("127.0.0.2"), IPAddress.Parse("127.0.0.3")];

    /// <summary>Nothing listens there until a test says so.</summary>
    private static readonly IPAddress s_starting = IPAddress.Parse("127.0.0.4");

    [Fact]
    public async Task Each_service_takes_its_own_turns()
    {
        await using var cluster = new Cluster(Service.With("plain") with { Tasks = s_two }, Service.With("other") with { Tasks = s_two });
        await cluster.Edge.StartAsync();
        Assert.Equal(["127.0.0.2 5", "127.0.0.3 5"], await CountAsync(cluster.Edge, 10, () => cluster.Edge.SendAsync(new() { Host = "other.test" })));
    }

    [Fact]
    public async Task Unrelated_services_of_one_name_are_not_merged()
    {
        var other = new Service("other", ".routers.other.rule=Host(`other.test`)", ".services.plain.loadbalancer.server.port=PORT");
        await using var cluster = new Cluster(Service.With("plain"), other with { Tasks = [s_two[1]] });
        await cluster.Edge.StartAsync();
        Assert.Equal(["127.0.0.2 4"], await CountAsync(cluster.Edge, 4));
    }

    [Fact]
    public async Task Tasks_in_the_own_site_are_preferred_while_they_accept()
    {
        var service = Service.With("plain") with { Tasks = [.. s_two, s_starting] };
        await using var cluster = new Cluster(service);
        cluster.Edge.Answers["/tasks/plain"] = """{"all": ["127.0.0.2", "127.0.0.3", "127.0.0.4"], "near": ["127.0.0.3", "127.0.0.4"]}""";
        await cluster.Edge.StartAsync();
        await Eventually.SeeAsync("the near task", 10, () => CountAsync(cluster.Edge, 6), counts => counts is ["127.0.0.3 6"]);
        service.Tasks = [s_two[0], s_starting];
        await Eventually.SeeAsync("the far task", 10, () => CountAsync(cluster.Edge, 6), counts => counts is ["127.0.0.2 6"]);
    }

    [Fact]
    public async Task Tasks_of_a_namesake_get_no_request()
    {
        await using var cluster = new Cluster(Service.With("plain") with { Tasks = s_two });
        cluster.Edge.News = cluster.Edge.News with { Shadowed = ["plain"] };
        cluster.Edge.Answers["/tasks/plain"] = """{"all": ["127.0.0.3"], "near": []}""";
        await cluster.Edge.StartAsync();
        Assert.Equal(["127.0.0.3 6"], await CountAsync(cluster.Edge, 6));
    }

    [Theory]
    [InlineData("GET", 1, 1)]
    [InlineData("GET", 2, 2)]
    [InlineData("DELETE", 2, 1)]
    public async Task A_request_that_kills_its_task_is_retried_once_at_most(string method, int replicas, int attempts)
    {
        await using var cluster = new Cluster(Service.With("plain") with { Tasks = [.. s_two.Append(s_starting).Take(replicas)] });
        await cluster.Edge.StartAsync();

        var outcome = await cluster.Edge.SendAsync(new() { Method = method, Reply = (_, _) => Task.FromResult(false) });

        Assert.Equal((502, attempts), (outcome.Response.Status, outcome.Requests.Count));
        Assert.Contains(cluster.Edge.Log, line => line.StartsWith("upstream error: connection_closed, service plain at 127.0.0.", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_request_waits_until_a_task_listens()
    {
        await using var cluster = new Cluster(Service.With("plain") with { Tasks = [s_starting] });
        await cluster.Edge.StartAsync();

        var sending = cluster.Edge.SendAsync(new() { Method = "POST", Body = "abc" });
        await Eventually.TrueAsync(() => cluster.Edge.Log.Any(line => line.Contains("connection_refused", StringComparison.Ordinal)));
        cluster.Backend.Listen(s_starting);

        var outcome = await sending;
        Assert.Equal((200, "abc"), (outcome.Response.Status, Assert.Single(outcome.Requests).Body));
    }

    [Fact]
    public async Task Without_a_task_the_request_fails_and_the_cause_is_counted()
    {
        await using var cluster = new Cluster(Service.With("plain") with { Tasks = [s_starting] }, Service.With("none") with { Tasks = [] });
        await cluster.Edge.StartAsync();

        var outcomes = await Task.WhenAll(cluster.Edge.SendAsync(new()), cluster.Edge.SendAsync(new() { Host = "none.test" }));

        Assert.All(outcomes, outcome => Assert.Equal(503, outcome.Response.Status));
        var metrics = cluster.Edge.Metrics.Export().Split('\n');
        Assert.Contains("""skep_edge_upstream_errors_total{service="plain",route="Host(`plain.test`)",cause="connection_refused"} 1""", metrics);
        Assert.Contains("""skep_edge_upstream_errors_total{service="none",route="Host(`none.test`)",cause="no_tasks"} 1""", metrics);
    }

    [Fact]
    public async Task A_task_that_has_left_DNS_finishes_its_request()
    {
        var service = Service.With("plain");
        await using var cluster = new Cluster(service);
        await cluster.Edge.StartAsync();
        var outcome = await cluster.Edge.SendAsync(new()
        {
            Reply = async (wire, request) =>
            {
                service.Tasks = [];
                // Longer than the lookup interval and the timeout for a lost node together.
                await Task.Delay(TimeSpan.FromSeconds(7));
                return await new Case().RespondAsync(wire, request);
            },
        });
        Assert.Equal(200, outcome.Response.Status);
    }

    [Theory]
    [InlineData(Protocol.Http1)]
    [InlineData(Protocol.Http2Tls)]
    public async Task A_response_before_the_end_of_an_upload_is_passed_on(Protocol protocol)
    {
        await using var cluster = new Cluster(Service.With("plain"));
        await cluster.Edge.StartAsync();
        var upload = new Case(Backend.RefusingPath) { Method = "PUT", Body = new('a', 20_000_000) };
        Assert.Equal(413, (await cluster.Edge.SendAsync(upload, protocol)).Response.Status);
    }

    [Fact]
    public async Task Open_requests_are_limited()
    {
        await using var cluster = new Cluster(Service.With("plain", "inflightreq.amount=1"));
        await cluster.Edge.StartAsync();
        var second = 0;
        var first = await cluster.Edge.SendAsync(new()
        {
            Reply = async (wire, request) =>
            {
                second = (await cluster.Edge.SendAsync(new())).Response.Status;
                return await new Case().RespondAsync(wire, request);
            },
        });
        Assert.Equal((200, 429), (first.Response.Status, second));
        await Eventually.SeeAsync("a free place", 5, () => cluster.Edge.SendAsync(new()), outcome => outcome.Response.Status == 200);
    }

    /// <summary>Sends requests to plain.test, and counts them by task.</summary>
    internal static async Task<string[]> CountAsync(Proxy proxy, int requests, Func<Task>? between = null)
    {
        var script = proxy.Backend.Expect(new Case().RespondAsync);
        using var client = await RawConnection.ConnectAsync(proxy.HttpPort);
        for (var sent = 0; sent < requests; sent++)
        {
            await client.WriteAsync($"GET / HTTP/1.1\r\nHost: plain.test\r\n{Backend.IdHeader}: {script.Id}\r\n\r\n");
            await client.ReadBodyAsync((await client.ReadHeadAsync())!, endsWithConnection: false);
            await (between?.Invoke() ?? Task.CompletedTask);
        }
        return [.. script.Seen.CountBy(seen => seen.Task).Select(count => $"{count.Key} {count.Value}").Order(StringComparer.Ordinal)];
    }
}
