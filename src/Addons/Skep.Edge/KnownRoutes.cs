using System.Net.Http.Json;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Skep.Edge.Certificates;
using Skep.Routes;

namespace Skep.Edge;

/// <summary>What an edge knows of routes and certificates: the last word of the control, also while that is away.</summary>
/// <param name="key">Opens certificates.</param>
/// <param name="control">See <see cref="EdgeControl"/>.</param>
/// <param name="say">Tells what goes on.</param>
internal sealed class KnownRoutes(byte[] key, Uri control, Action<string> say) : IDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(40);
    private static readonly TimeSpan ConnectPatience = TimeSpan.FromSeconds(1);

    // The first packets may be lost while the network of a new container is made.
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false, ConnectTimeout = ConnectPatience }) { Timeout = Patience };
    private readonly TaskCompletionSource _first = new();
    private Dictionary<string, OpenCertificate> _open = [];
    private volatile CertificateTable<OpenCertificate> _certificates = new([]);
    private volatile RouteTable _routes = RouteTable.Empty;

    public RouteTable Routes => _routes;

    /// <summary>Ends when it has heard from the control.</summary>
    public Task First => _first.Task;

    public SslStreamCertificateContext? CertificateOf(string host) => _certificates.Find(host, DateTimeOffset.UtcNow)?.Context;

    public async Task FollowAsync(CancellationToken cancellation)
    {
        var version = "";
        for (var isSilent = false; ;)
        {
            try
            {
                var news = await _http.GetFromJsonAsync(new Uri(control, $"/news?after={version}"), EdgeJson.Default.EdgeNews, cancellation);
                if (news is not null && news.Version != version)
                {
                    // Not where requests are answered: thousands of names take their time.
                    await Task.Run(() => Take(news), cancellation);
                    version = news.Version;
                    _first.TrySetResult();
                }
                isSilent = false;
            }
            catch (Exception e) when (e is HttpRequestException or JsonException || (e is OperationCanceledException && !cancellation.IsCancellationRequested))
            {
                if (!isSilent)
                    say($"cannot reach the edge controller; keeping the current routes: {e.Message}");
                isSilent = true;
                await Task.Delay(Pause, cancellation);
            }
        }
    }

    /// <summary>The text by which an authority sees that a name leads here; null if it has not asked for one.</summary>
    /// <param name="of">The token for which it asks, or the name.</param>
    public async Task<string?> ProofAsync(string of, CancellationToken cancellation)
    {
        using var answer = await _http.GetAsync(new Uri(control, $"/proof/{Uri.EscapeDataString(of)}"), cancellation);
        return answer.IsSuccessStatusCode ? await answer.Content.ReadAsStringAsync(cancellation) : null;
    }

    public void Dispose() => _http.Dispose();

    private void Take(EdgeNews news)
    {
        // Most certificates stay as they are.
        _open = news.Certificates.Select(certificate => _open.GetValueOrDefault(certificate.Host) is { } same && same.Sealed.Content.AsSpan().SequenceEqual(certificate.Content) ? same : Open(certificate)).OfType<OpenCertificate>()
            .ToDictionary(certificate => certificate.Host);
        _certificates = new(_open.Values);
        _routes = new RouteTable(news.Services);
    }

    private OpenCertificate? Open(SealedCertificate certificate)
    {
        try
        {
            var pem = SealedCertificate.Open(key, certificate.Content);
            var chain = new X509Certificate2Collection();
            chain.ImportFromPem(pem);
            return new(certificate, SslStreamCertificateContext.Create(X509Certificate2.CreateFromPem(pem, pem), [.. chain.Skip(1)], offline: true));
        }
        catch (CryptographicException e)
        {
            say($"the certificate of {certificate.Host} cannot be used: {e.Message}");
            return null;
        }
    }

    private sealed record OpenCertificate(SealedCertificate Sealed, SslStreamCertificateContext Context) : KeptCertificate(Sealed.Host, Sealed.From, Sealed.Until, Sealed.By);
}
