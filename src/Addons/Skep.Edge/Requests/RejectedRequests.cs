using Microsoft.AspNetCore.Http.Features;

namespace Skep.Edge.Requests;

/// <summary>Logs the requests that Kestrel rejects before the edge sees them, at most one a second.</summary>
internal sealed class RejectedRequests(Action<string> log) : IObserver<KeyValuePair<string, object?>>
{
    public const string EventName = "Microsoft.AspNetCore.Server.Kestrel.BadRequest";

    private long _nextLine;

    public void OnNext(KeyValuePair<string, object?> value)
    {
        var now = Environment.TickCount64;
        if (value is not (EventName, IFeatureCollection features) || now < Volatile.Read(ref _nextLine))
            return;
        Volatile.Write(ref _nextLine, now + 1000);
        // Its message may quote the request, which may hold secrets.
        var error = features.Get<IBadRequestExceptionFeature>()?.Error;
        var client = features.Get<IHttpConnectionFeature>()?.RemoteIpAddress;
        log($"rejected a request from {(client is null ? "?" : TrustedProxies.Unmapped(client))} with "
            + $"{(error as Microsoft.AspNetCore.Http.BadHttpRequestException)?.StatusCode}: {error?.Message.Split(':', '\'')[0]}");
    }

    public void OnCompleted()
    {
    }

    public void OnError(Exception error)
    {
    }
}
