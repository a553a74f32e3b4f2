namespace Skep.Edge.Requests;

/// <summary>
/// Sends requests to tasks, and replaces a reason phrase that Kestrel would reject with the standard one. YARP copies the
/// phrase before any transformer runs, and the client would get 502.
/// </summary>
internal sealed class TaskInvoker(HttpMessageHandler handler) : HttpMessageInvoker(handler)
{
    public override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var response = await base.SendAsync(request, cancellationToken);
        if (response.ReasonPhrase.AsSpan().ContainsAnyExceptInRange(' ', '~'))
            response.ReasonPhrase = null;
        return response;
    }
}
