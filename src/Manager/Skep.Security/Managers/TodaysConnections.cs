namespace Skep.Security.Managers;

/// <summary>
/// Sends every new call over a connection that presents this skepd's present certificate. Connections with an older certificate only finish their open streams,
/// because new calls on them would be refused after a root rotation.
/// </summary>
internal sealed class TodaysConnections(ManagerCertificate certificate, Func<HttpMessageHandler> open) : HttpMessageHandler
{
    private readonly Lock _opening = new();
    private readonly List<HttpMessageInvoker> _all = [];
    private object? _shown;
    private HttpMessageInvoker? _present;

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
        Present().SendAsync(request, cancellationToken);

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            lock (_opening)
                _all.ForEach(connections => connections.Dispose());
        }
        base.Dispose(disposing);
    }

    private HttpMessageInvoker Present()
    {
        lock (_opening)
        {
            if (_present is null || !ReferenceEquals(_shown, certificate.Context))
            {
                _shown = certificate.Context;
                _present = new HttpMessageInvoker(open());
                _all.Add(_present);
            }
            return _present;
        }
    }
}
