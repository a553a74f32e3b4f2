using System.Net;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>Releases whose tasks run, but whose route fails, under real traffic. Run it with both kinds of managers.</summary>
[Trait("Category", "slow")]
[Long(Part.Proxy)]
public sealed class BrokenRouteTests : IAsyncDisposable
{
    private readonly Cluster _cluster = new();
    private readonly HttpClient _client = new() { DefaultRequestHeaders = { Host = "book.test" } };
    private readonly CancellationTokenSource _stop = new();
    private Task _visitor = Task.CompletedTask;

    private string Socket => _cluster.Peer.Socket(_cluster.Hosts);

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _visitor.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
        _client.Dispose();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task A_release_that_breaks_its_route_is_rolled_back_and_no_other()
    {
        Assert.SkipWhen(_cluster.Unavailable is not null, _cluster.Unavailable ?? "");
        await _cluster.NeedAsync();
        var image = await Monitoring.LoadAgentAsync(_cluster.Hosts, "h1", "h2");
        await SkepAsync("edge", "up", "--image", image, "--docker-socket", Socket["unix://".Length..]);
        using var folder = new ComposeFolder(_cluster);
        Assert.DoesNotContain("DNS record", (await folder.DeployAsync(Book(200))).OrFail().Out, StringComparison.Ordinal);
        _visitor = VisitAsync();

        await AssertRolledBackAsync(await folder.DeployAsync(Book(503)), "book.test (book_web) now fail with status 503");
        await AssertRolledBackAsync(await folder.DeployAsync(Book(200, port: 8080)), "no connection to port 8080");

        // Neither a 4xx status counts, nor the gap of the stop-first update.
        var missing = (await folder.DeployAsync(Book(404))).OrFail();
        Assert.DoesNotContain("checking the routes", missing.Out, StringComparison.Ordinal);
        (await folder.DeployAsync(Book(503), "--no-route-check")).OrFail();
        (await folder.DeployAsync(Book(500))).OrFail();
        await SkepAsync("rollback", "book", "--to", "1", "--yes");
        await SkepAsync("restart", "-p", "book", "--yes");
        Assert.Equal(HttpStatusCode.OK, await GetAsync());
    }

    private static string Book(int status, int port = 8000) => $$"""
        name: book
        services:
          web:
            image: box:1
            stop_signal: KILL
            command:
              - sh
              - -c
              - |
                mkdir -p /www/cgi-bin
                printf '%s\n' '#!/bin/sh' 'printf "Status: {{status}} Test\r\n\r\n"' >/www/cgi-bin/page
                chmod +x /www/cgi-bin/page
                exec httpd -f -p 8000 -h /www
            x-ports: ["book.test:{{port}}/http"]
            deploy: { endpoint_mode: dnsrr, update_config: { order: stop-first } }
        """;

    private async Task AssertRolledBackAsync(CommandResult result, string reason)
    {
        Assert.True(result.ExitCode == 1, result.Out + result.Err);
        Assert.Contains(reason, result.Err, StringComparison.Ordinal);
        Assert.Contains("Rolled back to release 1", result.Err, StringComparison.Ordinal);
        await Eventually.SeeAsync("the former release", 30, GetAsync, status => status == HttpStatusCode.OK);
    }

    /// <summary>One patient client, whose request may still wait for a connection when the services are ready.</summary>
    private async Task VisitAsync()
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(300));
        while (await timer.WaitForNextTickAsync(_stop.Token))
            await GetAsync();
    }

    private async Task<HttpStatusCode> GetAsync()
    {
        using var answer = await _client.GetAsync(new Uri($"http://{_cluster.Hosts.Address("h2")}/cgi-bin/page"), _stop.Token);
        return answer.StatusCode;
    }

    private async Task SkepAsync(params string[] arguments) =>
        (await Command.Run(SkepTool.Program, ["-H", Socket, .. arguments], TimeSpan.FromMinutes(4))).OrFail();
}
