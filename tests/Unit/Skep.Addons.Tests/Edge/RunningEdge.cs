using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Skep.Edge;
using Skep.Edge.Certificates;
using Skep.Routes;
using Skep.Web;
using Xunit;

namespace Skep.UnitTests.Edge;

/// <summary>An edge with a control that tells it of one application, and this application.</summary>
public sealed class RunningEdge : IAsyncLifetime
{
    public const string Name = "app.test";

    private readonly CancellationTokenSource _stop = new();
    private readonly byte[] _key = SealedCertificate.NewKey();
    private readonly ConcurrentQueue<string> _requests = new();
    private WebApplication? _others;
    private EdgeServer? _edge;
    private Task _running = Task.CompletedTask;
    private volatile EdgeNews? _news;

    public int HttpPort { get; } = TestPort.Take();

    public int HttpsPort { get; } = TestPort.Take();

    /// <summary>Trusts the application's certificate.</summary>
    public X509Certificate2 Certificate { get; } = Create();

    /// <summary>A chain with its key, to serve instead of <see cref="Certificate"/>.</summary>
    internal string? Pem { get; init; }

    internal EdgeServer Server => _edge!;

    internal RequestMetrics Metrics { get; } = new(log: null);

    internal string ProbeToken => Skep.Edge.ProbeToken.Of(_key);

    internal int ApplicationPort { get; } = TestPort.Take();

    public async ValueTask InitializeAsync()
    {
        var (control, application, grpc) = (TestPort.Take(), ApplicationPort, TestPort.Take());
        var pem = Pem ?? Certificate.ExportCertificatePem() + "\n" + Certificate.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem();
        _news = new EdgeNews("1", [new RoutedService("web", new() { ["skep.ports"] = $"{Name}:{application}/http secure.{Name}:{application}/https grpc.{Name}:{grpc}/https" })],
            [.. new[] { $"secure.{Name}", $"grpc.{Name}" }.Select(host => new SealedCertificate(host, DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(1), SealedCertificate.Seal(_key, pem)))]);
        _others = WebServer.CreateBuilder(TimeSpan.Zero, kestrel =>
        {
            kestrel.Listen(IPAddress.Loopback, control);
            kestrel.Listen(IPAddress.Loopback, application);
            kestrel.Listen(IPAddress.Loopback, grpc, listen => listen.Protocols = HttpProtocols.Http2);
        }).Build();
        _others.Run(async http =>
        {
            if (http.Connection.LocalPort != control)
            {
                await AnswerAsync(http);
                return;
            }
            while (http.Request.Query["after"] == _news.Version && !http.RequestAborted.IsCancellationRequested)
                await Task.Delay(50);
            await JsonSerializer.SerializeAsync(http.Response.Body, _news, EdgeJson.Default.EdgeNews);
        });
        await _others.StartAsync();
        _edge = new EdgeServer(HttpPort, HttpsPort, _key, new Uri($"http://127.0.0.1:{control}"), _ => { }, _ => Task.FromResult<IPAddress[]>([IPAddress.Loopback]), Metrics);
        _running = _edge.RunAsync(_stop.Token);
        await Eventually.SeeAsync("the edge", 10, async () => { try { using var client = await ConnectAsync(); return true; } catch (SocketException) { return false; } }, isThere => isThere);
    }

    /// <summary>The edge soon has the same certificates as those of another CA.</summary>
    public void IssueBy(string issuer)
    {
        var issued = _news!.Certificates.Select(old => old with { By = issuer, Content = SealedCertificate.Seal(_key, SealedCertificate.Open(_key, old.Content)) });
        _news = _news with { Version = issuer, Certificates = [.. issued] };
    }

    /// <summary>What the application has got since the last look: methods, targets and lengths of bodies.</summary>
    public IReadOnlyList<string> TakeRequests()
    {
        var requests = new List<string>();
        while (_requests.TryDequeue(out var request))
            requests.Add(request);
        return requests;
    }

    public async Task<TcpClient> ConnectAsync()
    {
        var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, HttpPort);
        return client;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running.ContinueWith(_ => { }, TaskScheduler.Default);
        if (_edge is not null)
            await _edge.DisposeAsync();
        if (_others is not null)
            await _others.DisposeAsync();
        Certificate.Dispose();
        _stop.Dispose();
    }

    private async Task AnswerAsync(HttpContext http)
    {
        using var body = new MemoryStream();
        await http.Request.Body.CopyToAsync(body);
        _requests.Enqueue($"{http.Request.Method} {http.Features.Get<Microsoft.AspNetCore.Http.Features.IHttpRequestFeature>()!.RawTarget}{(body.Length == 0 ? "" : $" {body.Length}")}");
        if (http.Request.Query["length"] is [{ } length])
        {
            http.Response.ContentLength = long.Parse(length, null);
            await http.Response.Body.WriteAsync(new byte[int.Parse(http.Request.Query["sent"].ToString(), null)]);
            await Task.Delay(Timeout.Infinite, http.RequestAborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return;
        }
        if (HttpProtocol.IsHttp2(http.Request.Protocol))
        {
            http.Response.ContentType = "application/grpc";
            http.Response.AppendTrailer("grpc-status", "0");
        }
        await http.Response.WriteAsync(string.Join('\n', http.Request.Headers.Select(header => $"{header.Key}: {header.Value}").Order(StringComparer.Ordinal)), Encoding.UTF8);
    }

    private static X509Certificate2 Create()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={Name}", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName($"secure.{Name}");
        names.AddDnsName($"grpc.{Name}");
        request.CertificateExtensions.Add(names.Build());
        return request.CreateSelfSigned(DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddDays(1));
    }
}
