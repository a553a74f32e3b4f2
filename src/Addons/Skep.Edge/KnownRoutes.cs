using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Skep.Edge.Certificates;
using Skep.Edge.Requests;
using Skep.Routes;
using Skep.Web;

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
    private static readonly TimeSpan s_questionTimeout = TimeSpan.FromSeconds(5);

    /// <summary>How long a starting edge tries to get the present routes before it uses the saved ones.</summary>
    private static readonly TimeSpan s_startTimeout = TimeSpan.FromSeconds(2);

    // The first packets may be lost while the network of a new container is made.
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false, ConnectTimeout = ConnectPatience, MaxConnectionsPerServer = 32 }) { Timeout = Patience };
    private readonly TaskCompletionSource _first = new();
    private Dictionary<string, OpenCertificate> _open = [];
    private volatile CertificateTable<OpenCertificate> _certificates = new([]);
    private volatile RouteTable _routes = RouteTable.Empty;
    private volatile HashSet<string> _shadowed = [];

    public RouteTable Routes => _routes;

    /// <inheritdoc cref="EdgeNews.Version"/>
    public string Version { get; private set; } = "";

    public ProxySettings Settings { get; private set; } = new();

    public TrustedProxies Proxies { get; private set; } = new([], []);

    public Action<ProxySettings> OnSettings { get; init; } = _ => { };

    /// <inheritdoc cref="EdgeServer.StateFolder"/>
    public string? StateFolder { get; set; }

    /// <inheritdoc cref="EdgeServer.Gateways"/>
    public IReadOnlyList<IPAddress> Gateways { get; set; } = [];

    /// <inheritdoc cref="EdgeServer.Node"/>
    public string? Node { get; set; }

    /// <summary>Ends when it has routes.</summary>
    public Task First => _first.Task;

    public bool IsShadowed(string service) => _shadowed.Contains(service);

    public SslStreamCertificateContext? CertificateOf(string host) => _certificates.Find(host, DateTimeOffset.UtcNow)?.Context;

    public string? IssuerOf(string host) => _certificates.Find(host, DateTimeOffset.UtcNow)?.By;

    public async Task FollowAsync(CancellationToken cancellation)
    {
        var saved = StateFolder is null ? null : new SavedNews(StateFolder, key, say);
        var (version, fallback, began) = ("", saved?.Read(), TimeProvider.System.GetTimestamp());
        for (var isSilent = false; ;)
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            if (fallback is not null)
                limit.CancelAfter(s_startTimeout);
            try
            {
                var news = await _http.GetFromJsonAsync(new Uri(control, $"/news?after={version}"), EdgeJson.Default.EdgeNews, limit.Token);
                // A controller that has not reached a manager yet knows nothing.
                if (news is { Version.Length: > 0 } && news.Version != version)
                {
                    // Not where requests are answered: thousands of names take their time.
                    await Task.Run(() => Take(news, saved), cancellation);
                    (version, fallback) = (news.Version, null);
                }
                isSilent = false;
            }
            catch (Exception e) when (e is HttpRequestException or JsonException or IOException
                || (e is OperationCanceledException && !cancellation.IsCancellationRequested))
            {
                if (!isSilent)
                {
                    say("cannot reach the proxy's controller; keeping the current routes and retrying: "
                        + $"{e.Message.TrimEnd('.')}. If this lasts, see: skep status");
                }
                isSilent = true;
                await Task.Delay(Pause, cancellation);
            }
            if (fallback is not null && TimeProvider.System.GetElapsedTime(began) >= s_startTimeout)
            {
                say("starting with the saved routes and certificates");
                Take(fallback, saved: null);
                (version, fallback) = (fallback.Version, null);
            }
        }
    }

    /// <summary>The text by which an authority sees that a name leads here; null if it has not asked for one.</summary>
    /// <param name="of">The token for which it asks, or the name.</param>
    public Task<string?> ProofAsync(string of, CancellationToken cancellation) =>
        of.Length is 0 or > 255 ? Task.FromResult<string?>(null) : AskAsync($"/proof/{Uri.EscapeDataString(of)}", cancellation);

    /// <returns>Null if the controller does not answer.</returns>
    public async Task<TaskPlaces?> PlacesAsync(string service) => await AskAsync($"/tasks/{service}?node={Node}", CancellationToken.None) is { } json
        ? JsonSerializer.Deserialize(json, EdgeJson.Default.TaskPlaces)
        : null;

    public void Dispose() => _http.Dispose();

    private async Task<string?> AskAsync(string path, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(s_questionTimeout);
        try
        {
            using var answer = await _http.GetAsync(new Uri(control, path), limit.Token);
            return answer.IsSuccessStatusCode ? await answer.Content.ReadAsStringAsync(limit.Token) : null;
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException)
        {
            return null;
        }
    }

    private void Take(EdgeNews news, SavedNews? saved)
    {
        Settings = news.Settings ?? new();
        Proxies = new([.. (Settings.TrustedProxies ?? []).Select(AddressRange.Parse)], Gateways);
        OnSettings(Settings);
        _shadowed = [.. news.Shadowed ?? []];
        // Most certificates stay as they are.
        _open = news.Certificates.Select(certificate => _open.GetValueOrDefault(certificate.Host) is { } same && same.Sealed.Content.AsSpan().SequenceEqual(certificate.Content) ? same : Open(certificate)).OfType<OpenCertificate>()
            .ToDictionary(certificate => certificate.Host);
        _certificates = new(_open.Values);
        _routes = new RouteTable(news.Services);
        Version = news.Version;
        saved?.Write(news);
        _first.TrySetResult();
    }

    private OpenCertificate? Open(SealedCertificate certificate)
    {
        try
        {
            var pem = SealedCertificate.Open(key, certificate.Content);
            var chain = new X509Certificate2Collection();
            chain.ImportFromPem(pem);
            return new(certificate, ServerCertificates.ContextOf(X509Certificate2.CreateFromPem(pem, pem), chain));
        }
        catch (CryptographicException e)
        {
            say($"the certificate of {certificate.Host} cannot be used: {e.Message.TrimEnd('.')}. See: skep edge routes");
            return null;
        }
    }

    private sealed record OpenCertificate(SealedCertificate Sealed, SslStreamCertificateContext Context) : KeptCertificate(Sealed.Host, Sealed.From, Sealed.Until, Sealed.By);
}
