namespace Skep.Images;

/// <summary>Sends a <see cref="StoreClient"/>'s requests to a manager, which passes on those that the user's role allows.</summary>
internal sealed class ManagerRegistry(DockerApi api) : HttpMessageHandler
{
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(15);

    /// <summary>Stock managers and those of 0.2.0 have no relay.</summary>
    public static async Task<bool> AnswersAsync(DockerApi api, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(ProbeTimeout);
        try
        {
            using var answer = await api.ForwardAsync(HttpMethod.Get, "/skep/registry", body: null, limit.Token);
            return answer.IsSuccessStatusCode;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return false;
        }
    }

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var answer = await api.ForwardAsync(request.Method, $"/skep/registry?path={Uri.EscapeDataString(request.RequestUri!.PathAndQuery)}", request.Content, cancellationToken);
        if (answer.StatusCode == System.Net.HttpStatusCode.NotFound
            && api.Refusal(answer, await answer.Content.ReadAsStringAsync(cancellationToken)).Error == DockerError.UnknownRoute)
        {
            answer.Dispose();
            throw new CommandException("skepd has stopped on the manager that relays to the built-in registry. Run the command again");
        }
        // The registry's own errors have other codes.
        if ((int)answer.StatusCode is not (401 or 403 or 412 or 502))
            return answer;
        using (answer)
            throw api.Refusal(answer, await answer.Content.ReadAsStringAsync(cancellationToken));
    }
}
