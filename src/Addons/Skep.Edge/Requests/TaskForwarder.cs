using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Http;
using Skep.Routes;
using Yarp.ReverseProxy.Forwarder;

namespace Skep.Edge.Requests;

/// <summary>Passes requests on to the tasks of their service.</summary>
internal sealed class TaskForwarder(IHttpForwarder forwarder, TaskAddresses tasks) : IDisposable
{
    private static readonly TimeSpan ConnectPatience = TimeSpan.FromSeconds(1);

    private readonly HttpMessageInvoker _invoker = new(new SocketsHttpHandler
    {
        UseProxy = false,
        UseCookies = false,
        AllowAutoRedirect = false,
        AutomaticDecompression = DecompressionMethods.None,
        ActivityHeadersPropagator = null,
        EnableMultipleHttp2Connections = true,
        ConnectCallback = ConnectAsync,
        SslOptions = TaskRequests.AnyCertificate,
    });

    /// <returns>False if no task could take it, and nothing has been answered.</returns>
    public async Task<bool> SendAsync(HttpContext http, Route route)
    {
        foreach (var task in TaskSession.Order(http, route, await tasks.OfAsync(route.Service)))
        {
            var error = await forwarder.SendAsync(http, $"{TaskRequests.SchemeOf(route)}://{task}:{route.Port.ToString(CultureInfo.InvariantCulture)}", _invoker, TaskRequests.SettingsOf(http, route), new ForwardedRequest(route));
            if (error == ForwarderError.None || http.RequestAborted.IsCancellationRequested)
                return true;
            if (http.Response.HasStarted || !MayRepeat(http.Request, http.GetForwarderErrorFeature()?.Exception))
                return true;
            http.Response.Clear();
        }
        return false;
    }

    public void Dispose() => _invoker.Dispose();

    /// <summary>What cannot have reached a task may go to another one, and so may what only reads, if a task ends before it answers.</summary>
    private static bool MayRepeat(HttpRequest request, Exception? failure) => failure is HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError }
        || (failure is HttpRequestException && (HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method) || HttpMethods.IsOptions(request.Method)));

    /// <summary>A task that has just gone does not even refuse.</summary>
    private static async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(ConnectPatience);
        try
        {
            return await SocketStream.OpenAsync(IPEndPoint.Parse($"{context.DnsEndPoint.Host}:{context.DnsEndPoint.Port}"), limit.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new SocketException((int)SocketError.TimedOut);
        }
    }
}
