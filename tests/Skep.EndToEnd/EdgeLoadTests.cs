using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>People use an application all the time while its operator updates it, makes it smaller, empties a node and loses an edge.</summary>
[Long(Part.Proxy)]
public sealed class EdgeLoadTests(SecondCluster second) : SecondClusterTest(second)
{
    private const string Name = "app.example.test";
    private const int People = 30;
    private const int Requests = 100_000;

    /// <summary>The engines need some of the machine, too.</summary>
    private static readonly TimeSpan Thought = TimeSpan.FromMilliseconds(30);

    private readonly ConcurrentQueue<(DateTime At, string Host, string Failure)> _failures = new();
    private X509Certificate2? _root;
    private int _done;

    private Hosts Hosts => Cluster.Hosts;

    [Fact]
    public async Task No_request_fails_but_on_connections_to_a_killed_edge()
    {
        await Hosts.NeedEngine("h3");
        await Cluster.Join("h3");
        var image = await Monitoring.LoadAgentAsync(Hosts, "h1", "h2", "h3");
        var socket = Cluster.Peer.Socket(Hosts);
        (await SkepTool.Run("-H", socket, "edge", "up", "--image", image, "--authority", "internal", "--docker-socket", socket["unix://".Length..])).OrFail();
        using var end = new CancellationTokenSource();
        try
        {
            await Cluster.Docker($"{Create} --name web --replicas 6 --update-parallelism 2 --network skep-edge_services --label skep.ports={Name}:8000/https box:1 sh -c 'mkdir /www; echo hello >/www/index.html; trap exit TERM; httpd -p 8000 -h /www; while :; do sleep 0.2; done'");
            _root = X509Certificate2.CreateFromPem((await Eventually.SeeAsync("the cluster's authority", 60, () => Command.Run(SkepTool.Program, ["-H", socket, "edge", "certificate", "root"], TimeSpan.FromSeconds(20)), answer => answer.ExitCode == 0)).Out);
            using (var first = Client("h1"))
                await Eventually.SeeAsync("the first answer", 60, () => AskAsync(first), answer => answer is null);
            var people = Enumerable.Range(0, People).Select(i => UseAsync($"h{1 + (i % 3)}", end.Token)).ToList();

            for (var update = 1; update <= 4; update++)
            {
                await Cluster.Docker($"service update -q --env-add VERSION={update} web");
                await PassAsync(update * Requests / 8);
            }
            await Cluster.Docker("service scale -d web=3");
            await PassAsync(Requests * 5 / 8);
            await Cluster.Docker("node update --availability drain h2");
            await PassAsync(Requests * 6 / 8);
            Assert.Empty(_failures);

            var edge = (await Command.Run("docker", ["-H", Hosts.EngineSocket("h3"), "ps", "-q", "--filter", "label=com.docker.swarm.service.name=skep-edge_edge"], TimeSpan.FromSeconds(20))).OrFail().Out.Trim();
            (await Command.Run("docker", ["-H", Hosts.EngineSocket("h3"), "kill", edge], TimeSpan.FromSeconds(20))).OrFail();
            await PassAsync(Requests);
            // Each of its people had one request under way.
            Assert.All(_failures, failure => Assert.Equal("h3", failure.Host));
            Assert.InRange(_failures.Count, 0, People / 3);
            await end.CancelAsync();
            await Task.WhenAll(people);
        }
        finally
        {
            await end.CancelAsync();
            TestContext.Current.TestOutputHelper?.WriteLine($"{_done} requests, {_failures.Count} failed: {string.Join("; ", _failures.Take(10))}");
            await Cluster.TryDocker("node update --availability active h2");
            (await SkepTool.Run("-H", socket, "edge", "down", "--yes")).OrFail();
            await Cluster.Docker("service rm web");
            await Cluster.TryDocker("stack rm skep-edge");
            await Cluster.TryEngine("h3", "swarm leave");
            await Cluster.TryDocker("node rm --force h3");
        }
    }

    private Task PassAsync(int count) => Eventually.SeeAsync($"{count} requests", 300, () => Task.FromResult(_done), done => done >= count);

    /// <summary>Asks again and again.</summary>
    private async Task UseAsync(string home, CancellationToken end)
    {
        using var client = Client(home);
        while (!end.IsCancellationRequested)
        {
            if (await AskAsync(client) is { } failure)
                _failures.Enqueue((DateTime.UtcNow, home, failure));
            Interlocked.Increment(ref _done);
            await Task.Delay(Thought, CancellationToken.None);
        }
    }

    private static async Task<string?> AskAsync(HttpClient client)
    {
        try
        {
            using var answer = await client.GetAsync($"https://{Name}/");
            return answer.StatusCode == HttpStatusCode.OK ? null : $"{answer.StatusCode}";
        }
        catch (HttpRequestException e)
        {
            return $"{e.HttpRequestError}: {e.InnerException?.Message}";
        }
    }

    /// <summary>A client for which the name leads to all hosts, one of them first. As browsers do, it goes to another one if nobody answers there.</summary>
    private HttpClient Client(string home) => new(new SocketsHttpHandler
    {
        PooledConnectionLifetime = TimeSpan.FromSeconds(10),
        SslOptions = new SslClientAuthenticationOptions { CertificateChainPolicy = TestAuthority.Trusting(_root!) },
        ConnectCallback = async (context, cancellation) =>
        {
            foreach (var host in new[] { home, "h1", "h2", "h3" })
            {
                var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
                try
                {
                    await socket.ConnectAsync(Hosts.Address(host), context.DnsEndPoint.Port, cancellation);
                    return new NetworkStream(socket, ownsSocket: true);
                }
                catch (SocketException)
                {
                    socket.Dispose();
                }
            }
            throw new IOException("no host answers");
        },
    })
    { Timeout = TimeSpan.FromSeconds(30) };
}
