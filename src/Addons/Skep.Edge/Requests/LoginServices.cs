using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using Skep.Routes;

namespace Skep.Edge.Requests;

/// <summary>Asks a service whether a request may pass.</summary>
internal sealed class LoginServices(TaskAddresses tasks, TaskConnections connections) : IDisposable
{
    private const int LongestAnswer = 1 << 20;

    /// <summary>What belongs to one connection, or to a body that is not sent.</summary>
    private static readonly HashSet<string> s_own = new(
    [
        "Connection", "Keep-Alive", "Transfer-Encoding", "TE", "Trailer", "Upgrade", "Proxy-Connection", "Host", "Content-Length",
        "Content-Encoding", "Expect",
    ], StringComparer.OrdinalIgnoreCase);

    private readonly HttpClient _client = new(connections.NewHandler())
    {
        Timeout = TimeSpan.FromSeconds(10),
        MaxResponseContentBufferSize = LongestAnswer,
    };

    /// <returns>False if the client has the service's answer; null if the service does not answer.</returns>
    public async Task<bool?> PassAsync(HttpContext http, AskedLogin login, string method, RequestTarget target)
    {
        var deliveries = 0;
        foreach (var task in connections.SilentLast(await tasks.OfAsync(login.Service)))
        {
            try
            {
                using var answer = await AskAsync(http, login, task, method, target);
                if (answer.IsSuccessStatusCode)
                    TakeOver(answer, http, login);
                else
                    await PassOnAsync(answer, http.Response);
                return answer.IsSuccessStatusCode;
            }
            catch (Exception e) when (e is HttpRequestException || (e is TaskCanceledException && !http.RequestAborted.IsCancellationRequested))
            {
                if (!UpstreamMetrics.IsConnectFailure(e) && ++deliveries == Attempt.MaxDeliveriesOfRead)
                    break;
            }
        }
        return null;
    }

    public void Dispose() => _client.Dispose();

    private async Task<HttpResponseMessage> AskAsync(
        HttpContext http, AskedLogin login, IPAddress task, string method, RequestTarget target)
    {
        for (var attempt = Attempt.First(); ; attempt = attempt.Next())
        {
            using var question = Question(http.Request, login, task);
            // The service decides by these, so not even a trusted proxy may choose them.
            Replace(question, "X-Forwarded-Method", method);
            Replace(question, "X-Forwarded-Uri", target.ToString());
            Replace(question, ForwardedHeaders.Host, http.Request.Headers.Host.ToString());
            Replace(question, ForwardedHeaders.Proto, http.Request.Scheme);
            Replace(question, ForwardedHeaders.For, ForwardedHeaders.ClientOf(http).ToString());
            try
            {
                return await _client.SendAsync(question, http.RequestAborted);
            }
            catch (HttpRequestException) when (attempt.MayRepeat)
            {
                // The task has closed an idle connection.
            }
        }
    }

    private static HttpRequestMessage Question(HttpRequest request, AskedLogin login, IPAddress task)
    {
        var question = new HttpRequestMessage(HttpMethod.Get, $"{(login.Protocol == TaskProtocol.Https ? "https" : "http")}://{task}:{login.Port}{login.Path}") { Headers = { Host = login.Host } };
        foreach (var (name, values) in request.Headers)
        {
            var isWanted = login.RequestHeaders.Count == 0 || login.RequestHeaders.Contains(name, StringComparer.OrdinalIgnoreCase);
            if (isWanted && !s_own.Contains(name) && !question.Headers.TryAddWithoutValidation(name, (IEnumerable<string?>)values))
                (question.Content ??= new ByteArrayContent([])).Headers.TryAddWithoutValidation(name, (IEnumerable<string?>)values);
        }
        return question;
    }

    private static void Replace(HttpRequestMessage question, string name, string value)
    {
        question.Headers.Remove(name);
        question.Headers.TryAddWithoutValidation(name, value);
    }

    /// <summary>Headers that the service has not set are removed: the client must not give itself one.</summary>
    private static void TakeOver(HttpResponseMessage answer, HttpContext http, AskedLogin login)
    {
        var (given, headers) = (answer.Headers.NonValidated, http.Request.Headers);
        if (login.HeaderPattern is { } pattern)
            ForwardedHeaders.RemoveAll(headers, name => !s_own.Contains(name) && pattern.IsMatch(name));
        var matching = given.Select(header => header.Key).Where(name => !s_own.Contains(name) && login.HeaderPattern?.IsMatch(name) == true);
        foreach (var name in login.Headers.Concat(matching))
            ForwardedHeaders.Set(headers, name, given.TryGetValues(name, out var values) ? values.ToArray() : StringValues.Empty);

        bool IsListed(string? cookie) => login.Cookies.Contains(cookie?.Split('=')[0].Trim());
        if (login.Cookies.Count > 0 && given.TryGetValues("Set-Cookie", out var all) && all.Where(IsListed).ToList() is [_, ..] cookies)
        {
            http.Response.OnStarting(() =>
            {
                http.Response.Headers.SetCookie = new([.. http.Response.Headers.SetCookie.Where(cookie => !IsListed(cookie)), .. cookies]);
                return Task.CompletedTask;
            });
        }
    }

    private static async Task PassOnAsync(HttpResponseMessage answer, HttpResponse response)
    {
        response.StatusCode = (int)answer.StatusCode;
        foreach (var (name, values) in answer.Headers.NonValidated.Concat(answer.Content.Headers.NonValidated))
        {
            if (!s_own.Contains(name) || name.StartsWith("Content-", StringComparison.OrdinalIgnoreCase))
                response.Headers[name] = values.ToArray();
        }
        await answer.Content.CopyToAsync(response.Body, response.HttpContext.RequestAborted);
    }
}
