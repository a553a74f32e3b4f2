using Skep.Edge;
using Xunit;

namespace Skep.EdgeParity;

/// <summary>An edge stays up through changes, and comes back by itself.</summary>
public sealed class RestartTests
{
    [Fact]
    public async Task It_starts_from_its_saved_routes_and_certificates()
    {
        var folder = Directory.CreateTempSubdirectory("skep-edge-state-");
        await using var cluster = new Cluster(Service.With("plain", $"basicauth.users={LabelTests.User}"));
        await using (var first = new SkepEdge(cluster.Backend, cluster.Services) { StateFolder = folder.FullName, Key = cluster.Edge.Key })
        {
            first.News = first.News with { Certificates = [TestCertificate.Sealed("plain.test", first.Key)] };
            await first.StartAsync();
        }
        var saved = await File.ReadAllTextAsync(Assert.Single(folder.GetFiles()).FullName, TestContext.Current.CancellationToken);
        Assert.DoesNotContain("basicauth", saved, StringComparison.Ordinal);

        await using var second = new SkepEdge(cluster.Backend, cluster.Services)
        {
            StateFolder = folder.FullName,
            Key = cluster.Edge.Key,
            HasController = false,
        };
        await second.StartAsync();

        using var connection = await RawConnection.ConnectAsync(second.HttpsPort, "plain.test");
        Assert.Equal(("CN=plain.test", 401), (connection.Certificate?.Subject, (await second.SendAsync(new())).Response.Status));
        folder.Delete(recursive: true);
    }

    [Fact]
    public async Task Options_change_on_an_open_connection()
    {
        await using var cluster = new Cluster(Service.With("plain"), new("http", "skep.ports=http.test:PORT/http"));
        await cluster.Edge.StartAsync();
        using var connection = await RawConnection.ConnectAsync(cluster.Edge.HttpPort);
        async Task<string?> LocationAsync(string host)
        {
            await connection.WriteAsync($"GET /a%2Bb?c HTTP/1.1\r\nHost: {host}\r\n\r\n");
            return (await connection.ReadHeadAsync())!["Location"];
        }
        Assert.Null(await LocationAsync("plain.test"));

        cluster.Edge.News = cluster.Edge.News with { Version = "2", Settings = new() { RedirectsHttp = true } };

        await Eventually.SeeAsync("the redirect", 10, () => LocationAsync("plain.test"), location => location == "https://plain.test/a%2Bb?c");
        Assert.Null(await LocationAsync("http.test"));
    }

    [Fact]
    public async Task It_accepts_requests_while_it_finishes_the_open_ones()
    {
        await using var cluster = new Cluster(Service.With("plain"));
        var edge = cluster.Edge;
        await edge.StartAsync();
        var (stopping, meanwhile) = (Task.CompletedTask, 0);

        var open = await edge.SendAsync(new()
        {
            Reply = async (connection, request) =>
            {
                stopping = edge.ShutDownAsync();
                await Eventually.SeeAsync("the health check", 5, () => edge.SendAsync(new(EdgeServer.HealthPath)), health => health.Response.Status == 503);
                meanwhile = (await edge.SendAsync(new())).Response.Status;
                return await new Case().RespondAsync(connection, request);
            },
        });

        await stopping;
        Assert.Equal((200, 200), (open.Response.Status, meanwhile));
    }
}
