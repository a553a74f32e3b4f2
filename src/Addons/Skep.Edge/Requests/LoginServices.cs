using System.Net;
using Microsoft.AspNetCore.Http;
using Skep.Routes;

namespace Skep.Edge.Requests;

/// <summary>Asks a service whether a request may pass.</summary>
internal sealed class LoginServices(TaskAddresses tasks) : IDisposable
{
    private const int LongestAnswer = 1 << 20;

    /// <summary>What belongs to one connection, or to a body that is not sent.</summary>
    private static readonly HashSet<string> s_own = new(["Connection", "Keep-Alive", "Transfer-Encoding", "TE", "Trailer", "Upgrade", "Proxy-Connection", "Host", "Content-Length", "Content-Type", "Content-Encoding", "Expect"], StringComparer.OrdinalIgnoreCase);

    private readonly HttpClient _client = new(new SocketsHttpHandler { UseProxy = false, UseCookies = false, AllowAutoRedirect = false, ConnectTimeout = TimeSpan.FromSeconds(1), SslOptions = TaskRequests.AnyCertificate })
    {
        Timeout = TimeSpan.FromSeconds(10),
        MaxResponseContentBufferSize = LongestAnswer,
    };

    /// <returns>False if the client has the service's answer; null if the service does not answer.</returns>
    public async Task<bool?> PassAsync(HttpContext http, AskedLogin login)
    {
        foreach (var task in await tasks.OfAsync(login.Service))
        {
            using var question = Question(http.Request, login, task);
            try
            {
                using var answer = await _client.SendAsync(question, http.RequestAborted);
                if (!answer.IsSuccessStatusCode)
                {
                    await PassOnAsync(answer, http.Response);
                    return false;
                }
                // Without a value too: the client must not give itself one.
                foreach (var name in login.Headers)
                    ForwardedRequest.Change(http, name, answer.Headers.TryGetValues(name, out var values) ? string.Join(',', values) : "");
                return true;
            }
            catch (Exception e) when (e is HttpRequestException || (e is TaskCanceledException && !http.RequestAborted.IsCancellationRequested))
            {
                // Another one may answer.
            }
        }
        return null;
    }

    public void Dispose() => _client.Dispose();

    private static HttpRequestMessage Question(HttpRequest request, AskedLogin login, IPAddress task)
    {
        var question = new HttpRequestMessage(HttpMethod.Get, $"{(login.Protocol == TaskProtocol.Https ? "https" : "http")}://{task}:{login.Port}{login.Path}") { Headers = { Host = login.Host } };
        foreach (var (name, values) in request.Headers)
        {
            if (!s_own.Contains(name) && !name.Replace('_', '-').StartsWith("X-Forwarded-", StringComparison.OrdinalIgnoreCase))
                question.Headers.TryAddWithoutValidation(name, (IEnumerable<string?>)values);
        }
        question.Headers.TryAddWithoutValidation("X-Forwarded-Method", request.Method);
        question.Headers.TryAddWithoutValidation("X-Forwarded-Proto", request.Scheme);
        question.Headers.TryAddWithoutValidation("X-Forwarded-Host", request.Host.Value);
        question.Headers.TryAddWithoutValidation("X-Forwarded-Uri", EscapedPath.Of(request) + request.QueryString.ToUriComponent());
        question.Headers.TryAddWithoutValidation("X-Forwarded-For", ForwardedRequest.ClientOf(request.HttpContext)?.ToString());
        return question;
    }

    private static async Task PassOnAsync(HttpResponseMessage answer, HttpResponse response)
    {
        response.StatusCode = (int)answer.StatusCode;
        foreach (var (name, values) in answer.Headers.Concat(answer.Content.Headers))
        {
            if (!s_own.Contains(name) || name.StartsWith("Content-", StringComparison.OrdinalIgnoreCase))
                response.Headers[name] = values.ToArray();
        }
        await answer.Content.CopyToAsync(response.Body, response.HttpContext.RequestAborted);
    }
}
