using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>skep edge: services by their names, with certificates of a real authority's program (pebble).</summary>
[Trait("Category", "slow")]
public sealed class EdgeTests(SecondCluster second) : SecondClusterTest(second)
{
    private const string Name = "app.example.test";

    private Hosts Hosts => Cluster.Hosts;

    private string Outside => Hosts.Address("h254");

    [Fact]
    public async Task A_service_is_reached_by_its_name_with_https_and_no_request_fails_when_it_changes()
    {
        var image = await Monitoring.LoadAgentAsync(Hosts);
        using var authority = new TestAuthority(Outside, Hosts.Address("h1")).Prepare();
        await authority.StartAsync();
        var socket = Cluster.Peer.Socket(Hosts);
        var clock = Stopwatch.StartNew();
        var up = await Command.Run(SkepTool.Program, ["-H", socket, "edge", "up", "--image", image, "--authority", authority.Acme, "--docker-socket", socket["unix://".Length..]], TimeSpan.FromMinutes(1), environment: authority.Trust);
        up.OrFail();
        try
        {
            await Cluster.Docker($"{Create} --name web --replicas 3 --network skep-edge_services --label skep.ports={Name}:8000/https box:1 sh -c 'mkdir -p /www/cgi-bin; printf \"#!/bin/sh\\necho; echo \\$HTTP_X_FORWARDED_FOR\" >/www/cgi-bin/who; chmod +x /www/cgi-bin/who; trap exit TERM; httpd -p 8000 -h /www; while :; do sleep 0.2; done'");
            IPEndPoint[] nodes = [new(IPAddress.Parse(Hosts.Address("h1")), 0), new(IPAddress.Parse(Hosts.Address("h2")), 0)];
            foreach (var node in nodes)
            {
                using var first = await authority.ClientAsync(node);
                await Eventually.SeeAsync($"the certificate at {node.Address}", 90, () => AskAsync(first), answer => answer == HttpStatusCode.OK);
            }
            Cluster.Measure("from nothing to https at every node", clock.Elapsed.TotalSeconds, "s");
            using var client = await authority.ClientAsync(nodes);
            Assert.Equal(Outside, (await client.GetStringAsync($"https://{Name}/cgi-bin/who")).Trim());
            Assert.Equal($"https://{Name}/x", (await client.GetAsync($"http://{Name}/x")).Headers.Location?.AbsoluteUri);
            Assert.Contains($"Host(`{Name}`)", (await SkepTool.Run("-H", socket, "edge", "ls")).OrFail().Out, StringComparison.Ordinal);
            using (var visitor = await authority.ClientAsync(nodes[0]))
                await MoreConnectionsThanTheSoftLimitStayOpenAsync(nodes[0].Address, visitor);

            await Cluster.Docker("service update -d -q --force web");
            var answers = new List<HttpStatusCode?>();
            await Eventually.SeeAsync("the end of the update", 90, async () =>
            {
                for (var i = 0; i < 20; i++)
                    answers.Add(await AskAsync(client));
                return (await Cluster.Docker("service inspect web --format {{.UpdateStatus.State}}")).Out.Trim();
            }, state => state == "completed");
            Assert.All(answers, answer => Assert.Equal(HttpStatusCode.OK, answer));
            await ARenamedServiceKeepsItsRouteAsync(client);
        }
        finally
        {
            var down = await SkepTool.Run("-H", socket, "edge", "down", "--yes", "--json");
            await Cluster.Docker("service rm web");
            await Cluster.TryDocker("stack rm routed");
            await Cluster.TryDocker("stack rm skep-edge");
            Assert.Equal(["stop the reverse proxy"], SkepTool.Changes(down));
        }
    }

    /// <summary>Docker 29 gives containers a soft limit of 1,024 open files, which the native proxy must raise.</summary>
    private async Task MoreConnectionsThanTheSoftLimitStayOpenAsync(IPAddress node, HttpClient visitor)
    {
        Assert.Equal("1024", (await Cluster.Engine("h1", "run --rm --network none box:1 sh -c 'ulimit -Sn'")).Out.Trim());
        var request = Encoding.ASCII.GetBytes($"GET /x HTTP/1.1\r\nHost: {Name}\r\n\r\n");
        var connections = new List<TcpClient>();
        try
        {
            while (connections.Count < 1_200)
            {
                connections.Add(new());
                await connections[^1].ConnectAsync(node, 80);
                await ExpectRedirectAsync(connections[^1]);
            }
            Assert.Equal(HttpStatusCode.OK, await AskAsync(visitor));
            // None was closed to make room.
            foreach (var connection in connections)
                await ExpectRedirectAsync(connection);
        }
        finally
        {
            connections.ForEach(connection => connection.Dispose());
        }

        async Task ExpectRedirectAsync(TcpClient connection)
        {
            using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(20));
            using var response = new StreamReader(connection.GetStream(), leaveOpen: true);
            await connection.GetStream().WriteAsync(request, timeout.Token);
            Assert.StartsWith("HTTP/1.1 308", await response.ReadLineAsync(timeout.Token), StringComparison.Ordinal);
            while (await response.ReadLineAsync(timeout.Token) is { Length: > 0 })
            {
                // The rest of the head. There is no body.
            }
        }
    }

    private async Task ARenamedServiceKeepsItsRouteAsync(HttpClient client)
    {
        static string Project(string service) => $$"""
            name: routed
            services:
              {{service}}:
                image: box:1
                command: sh -c 'mkdir -p /www/v; echo {{service}} >/www/v/name; httpd -p 8000 -h /www; trap exit TERM; while :; do sleep 0.2; done'
                healthcheck: { test: [CMD, test, -e, /www/v/name], interval: 1s }
                deploy: { update_config: { monitor: 1s } }
                x-ports: ["{{Name}}/v:8000/https"]
            """;
        using var folder = new ComposeFolder(Cluster);
        (await folder.DeployAsync(Project("old"))).OrFail();
        await Eventually.SeeAsync("the route", 20, () => AskAsync(client, "/v/name"), answer => answer == HttpStatusCode.OK);

        var renaming = folder.DeployAsync(Project("new"));
        var answers = new List<HttpStatusCode?>();
        await Eventually.SeeAsync("the end of the old service", 90, async () =>
        {
            for (var i = 0; i < 20; i++)
                answers.Add(await AskAsync(client, "/v/name"));
            return renaming.IsCompleted
                && await Cluster.Containers("h1", "routed_old") is [] && await Cluster.Containers("h2", "routed_old") is [];
        }, hasEnded => hasEnded);
        (await renaming).OrFail();
        Assert.All(answers, answer => Assert.Equal(HttpStatusCode.OK, answer));
        Assert.Equal("new\n", await client.GetStringAsync($"https://{Name}/v/name"));
    }

    internal static async Task<HttpStatusCode?> AskAsync(HttpClient client, string path = "/cgi-bin/who")
    {
        try
        {
            return (await client.GetAsync($"https://{Name}{path}")).StatusCode;
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }
}
