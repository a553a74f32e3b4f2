using Skep.Docker;

namespace Skep.Client.Transport;

/// <summary>
/// Puts the version of the API in front of each path, as the docker command does: the newest that both sides know. The manager says its own in the answer to /_ping, and in
/// every later answer, so a connection outlives the upgrade of an engine.
/// </summary>
internal sealed class VersionNegotiation(HttpMessageHandler connections) : DelegatingHandler(connections)
{
    /// <summary>The manager's newest version; null while it has not said any.</summary>
    private ApiVersion? _theirs;

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var target = request.RequestUri!;
        if (_theirs is null)
        {
            using var ping = new HttpRequestMessage(HttpMethod.Get, new Uri(target, "/_ping"));
            using var answer = await base.SendAsync(ping, cancellationToken);
            Learn(answer);
        }
        // An update writes back what was read. It must lose no setting, not even one that skep does not know.
        var isUpdate = request.Method == HttpMethod.Post && target.AbsolutePath.EndsWith("/update", StringComparison.Ordinal);
        var newest = ApiVersionRange.OfSwarm.Max;
        var version = _theirs is not { } theirs || (theirs > newest && !isUpdate) ? newest : theirs;
        request.RequestUri = new Uri($"{target.GetLeftPart(UriPartial.Authority)}/v{version}{target.PathAndQuery}");
        var response = await base.SendAsync(request, cancellationToken);
        Learn(response);
        return response;
    }

    private void Learn(HttpResponseMessage answer)
    {
        if (answer.Headers.TryGetValues("Api-Version", out var values) && ApiVersion.TryParse(values.First(), out var theirs))
            _theirs = theirs;
    }
}
