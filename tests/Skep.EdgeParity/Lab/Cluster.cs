using System.Net;
using Xunit;

namespace Skep.EdgeParity.Lab;

/// <summary>Services behind Skep's edge, and behind Traefik if a test asks for it.</summary>
public sealed class Cluster : IAsyncDisposable
{
    /// <summary>The address of a load balancer that both proxies trust.</summary>
    public const string Trusted = "127.0.0.9";

    private Traefik? _traefik;

    public Cluster(params IEnumerable<Service> services)
    {
        Services = [.. services, Service.With("ready")];
        foreach (var task in (string[])["127.0.0.1", "127.0.0.2", "127.0.0.3"])
            Backend.Listen(IPAddress.Parse(task));
        Edge = new(Backend, Services);
        Edge.News = Edge.News with { Settings = new() { TrustedProxies = [Trusted] } };
    }

    public IReadOnlyList<Service> Services { get; }

    public Backend Backend { get; } = new();

    public SkepEdge Edge { get; }

    public Traefik Traefik => _traefik ?? throw new InvalidOperationException("Traefik was not started");

    public async Task StartBothAsync()
    {
        _traefik = new(Backend, Services);
        await Task.WhenAll(_traefik.StartAsync(Trusted), Edge.StartAsync());
    }

    /// <returns>What differs; null if nothing does.</returns>
    public async Task<string?> CompareAsync(Case sent, Protocol protocol, string from = "127.0.0.1", string preamble = "")
    {
        var expected = (await Traefik.SendAsync(sent, protocol, from, preamble)).Facts(sent);
        var actual = (await Edge.SendAsync(sent, protocol, from, preamble)).Facts(sent);
        return expected.SequenceEqual(actual) ? null : string.Join("\n    ",
        [
            $"{protocol} {sent}",
            .. expected.Except(actual).Take(6).Select(fact => $"Traefik: {fact}"),
            .. actual.Except(expected).Take(6).Select(fact => $"Skep:    {fact}"),
        ]);
    }

    /// <summary>Sends each request over each protocol, and fails with all differences.</summary>
    public async Task AssertSameAsync(IEnumerable<Case> cases, string from = "127.0.0.1")
    {
        var (differences, count) = (new List<string>(), 0);
        foreach (var sent in cases)
        {
            foreach (var protocol in sent.IsHttp1Only ? [Protocol.Http1] : new[] { Protocol.Http1, Protocol.Http2Tls })
            {
                count++;
                if (await CompareAsync(sent, protocol, from) is { } difference)
                    differences.Add(difference);
            }
        }
        TestContext.Current.TestOutputHelper?.WriteLine($"{count} requests, {differences.Count} different");
        Assert.NotEqual(0, count);
        Assert.True(differences.Count == 0, $"{differences.Count} of {count} differ:\n{string.Join('\n', differences.Take(60))}");
    }

    public async ValueTask DisposeAsync()
    {
        if (_traefik is not null)
            await _traefik.DisposeAsync();
        await Edge.DisposeAsync();
        Backend.Dispose();
    }
}
