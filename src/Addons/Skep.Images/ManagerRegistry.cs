using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Skep.Images;

/// <summary>Sends a <see cref="StoreClient"/>'s requests to a manager, which passes on those that the user's role allows.</summary>
internal sealed class ManagerRegistry(DockerApi api) : HttpMessageHandler
{
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(15);

    /// <summary>Stock managers and those of 0.2.0 have no relay.</summary>
    public static Task<bool> AnswersAsync(DockerApi api, CancellationToken cancellation) => api.RetryAsync(async () =>
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(ProbeTimeout);
        try
        {
            using var answer = await api.ForwardAsync(HttpMethod.Get, "/skep/registry", body: null, limit.Token);
            return answer.StatusCode == HttpStatusCode.ServiceUnavailable
                ? throw api.Refusal(answer, await answer.Content.ReadAsStringAsync(limit.Token))
                : answer.IsSuccessStatusCode;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return false;
        }
    }, cancellation);

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var answer = await api.ForwardAsync(request.Method, $"/skep/registry?path={Uri.EscapeDataString(request.RequestUri!.PathAndQuery)}", request.Content, cancellationToken);
        if (answer.IsSuccessStatusCode)
            return answer;
        var text = await answer.Content.ReadAsStringAsync(cancellationToken);
        var refusal = api.Refusal(answer, text);
        if (refusal.Error == DockerError.UnknownRoute)
        {
            answer.Dispose();
            throw new DockerConnectionException(
                "skepd has stopped on the manager that relays to the built-in registry. Run the command again", isRefused: false);
        }
        // The registry's own errors have other codes, or another form.
        if (refusal.Status is not (401 or 403 or 412 or 502) && (!RetryPolicy.IsOutage(refusal) || IsRegistryError(text)))
            return answer;
        answer.Dispose();
        throw refusal;
    }

    private static bool IsRegistryError(string text)
    {
        try
        {
            return JsonNode.Parse(text) is JsonObject body && body.ContainsKey("errors");
        }
        catch (JsonException)
        {
            return false;
        }
    }
}
