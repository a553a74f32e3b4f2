using System.Net;
using System.Text;

namespace Skep.Errands.Faults;

/// <summary>Sends notifications over HTTP.</summary>
/// <param name="url">A secret. Even its host may have a token.</param>
/// <param name="client">From <see cref="CreateClient"/>.</param>
public sealed class Receiver(Subscription subscription, Uri url, HttpClient client) : IReceiver
{
    private const string AlertmanagerPath = "/api/v2/alerts";

    public Subscription Subscription => subscription;

    /// <summary>After a redirect, .NET would repeat the POST as a GET without a body, which a login page answers with 200.</summary>
    /// <remarks>No connection is reused, because small servers close theirs without saying so.</remarks>
    public static HttpClient CreateClient() =>
        new(new SocketsHttpHandler { AllowAutoRedirect = false, UseCookies = false, PooledConnectionLifetime = TimeSpan.Zero })
        {
            Timeout = TimeSpan.FromSeconds(10),
        };

    /// <summary>Sends an alert that says that it is a test, or a heartbeat.</summary>
    public Task<DeliveryFailure?> TryAsync(DateTimeOffset now, CancellationToken cancellation)
    {
        var text = $"This is a test of skepd on {Environment.MachineName}. Alerts will arrive here.";
        var alert = new Alert("node", Environment.MachineName, "test", text) { Projects = subscription.Projects };
        return PostAsync(subscription.Format switch
        {
            ReceiverFormat.Alertmanager => new AlertBatch("test", subscription, now, [new(alert, now, EndedAt: null)]),
            ReceiverFormat.Heartbeat => new Heartbeat(),
            _ => new FaultReport(text, "test", [], 0, now, "test"),
        }, cancellation);
    }

    public async Task<DeliveryFailure?> PostAsync(Notification notification, CancellationToken cancellation)
    {
        try
        {
            using var request = RequestFor(notification);
            if (url.UserInfo.Length > 0)
            {
                var login = Encoding.UTF8.GetBytes(Uri.UnescapeDataString(url.UserInfo));
                request.Headers.Authorization = new("Basic", Convert.ToBase64String(login));
            }
            using var answer = await client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellation);
            var hint = (int)answer.StatusCode / 100 == 3 ? ", a redirect, which is not followed. Use the final URL" : "";
            return answer.IsSuccessStatusCode ? null : new($"it answers with HTTP status {(int)answer.StatusCode}{hint}",
                answer.StatusCode is HttpStatusCode.BadRequest or HttpStatusCode.Forbidden
                    or HttpStatusCode.RequestEntityTooLarge or HttpStatusCode.UnprocessableContent);
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            // The exception's message names the host.
            return new((e as HttpRequestException)?.HttpRequestError switch
            {
                null => "it does not answer",
                HttpRequestError.NameResolutionError => "its host name does not resolve",
                HttpRequestError.ConnectionError => "the connection is refused, or the host is unreachable",
                HttpRequestError.SecureConnectionError => "the TLS handshake fails. Check its certificate",
                HttpRequestError.ProxyTunnelError => "the HTTP proxy does not connect to it",
                _ => "it closes the connection, or its answer is not HTTP",
            });
        }
    }

    /// <summary>With its length, because small servers take no body in chunks.</summary>
    private static HttpRequestMessage Post(Uri to, byte[] body) =>
        new(HttpMethod.Post, to) { Content = new ByteArrayContent(body) { Headers = { ContentType = new("application/json") } } };

    private HttpRequestMessage RequestFor(Notification notification) => notification switch
    {
        FaultReport report => Post(url, ChatFormats.BodyOf(report, url)),
        AlertBatch batch => Post(AlertsUrl(), Encoding.UTF8.GetBytes(batch.ToJson().ToJsonString())),
        _ => new(HttpMethod.Get, url),
    };

    private Uri AlertsUrl() => url.AbsolutePath.EndsWith(AlertmanagerPath, StringComparison.Ordinal)
        ? url
        : new UriBuilder(url) { Path = url.AbsolutePath.TrimEnd('/') + AlertmanagerPath }.Uri;
}
