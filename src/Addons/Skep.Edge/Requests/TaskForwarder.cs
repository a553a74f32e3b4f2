using System.Diagnostics;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Skep.Edge.Probes;
using Skep.Routes;
using Yarp.ReverseProxy.Forwarder;

namespace Skep.Edge.Requests;

/// <summary>Passes requests on to the tasks of their service.</summary>
/// <param name="closing">Ends upgraded connections, for which a shutdown cannot wait.</param>
internal sealed class TaskForwarder(
    IHttpForwarder forwarder, TaskAddresses tasks, TaskConnections connections, UpstreamMetrics errors, RouteAnswers answers,
    CancellationToken closing) : IDisposable
{
    /// <summary>Further requests get 503 at once.</summary>
    private const int MaxWaiting = 2_000;

    private static readonly TimeSpan s_maxWait = FailingRoute.ConnectionWait;
    private static readonly TimeSpan s_recount = TimeSpan.FromSeconds(1);

    private readonly HttpMessageInvoker _invoker = new(connections.NewHandler());
    private int _waiting;

    public async Task SendAsync(HttpContext http, Route route, RequestTarget target)
    {
        var (began, isReported, isRetry) = (Stopwatch.GetTimestamp(), false, false);
        var end = ForwardedRequest.IsUpgrade(http) || ForwardedRequest.IsExtendedConnect(http) ? closing : default;
        using var halfClose = end.CanBeCanceled ? HalfClose.For(http, connections) : null;
        do
        {
            foreach (var task in connections.SilentLast(TaskSession.Order(http, route, await tasks.OfAsync(route))))
            {
                var address = string.Create(CultureInfo.InvariantCulture, $"{TaskRequests.SchemeOf(route)}://{task}:{route.Port}");
                var error = await forwarder.SendAsync(
                    http, address, halfClose?.Invoker ?? _invoker, TaskRequests.SettingsOf(http, route), new ForwardedRequest(route, target), end);
                if (error != ForwarderError.None || isReported || http.Response.StatusCode >= StatusCodes.Status300MultipleChoices)
                    http.Features.Set(new TaskFailure(task, error == ForwarderError.ResponseBodyDestination && http.Response.ContentLength is not null));
                if (error == ForwarderError.None || http.RequestAborted.IsCancellationRequested)
                    return;
                var failure = http.GetForwarderErrorFeature()?.Exception;
                if (UpstreamMetrics.CauseOf(error, failure) is not { } cause)
                    return;
                var wasSent = !UpstreamMetrics.IsConnectFailure(failure);
                if (wasSent || !isReported)
                    errors.Add(route, task, cause);
                isReported = true;
                if (http.Response.HasStarted || (wasSent && (isRetry || !MayRetry(http, cause))))
                    return;
                isRetry |= wasSent;
                http.Response.Clear();
                if (Stopwatch.GetElapsedTime(began) > s_maxWait && !wasSent)
                    break;
            }
            if (!isRetry)
                CountUnconnected(http, route);
        }
        while (!isRetry && await WaitAsync(Stopwatch.GetElapsedTime(began), http.RequestAborted));
        if (!isReported)
            errors.Add(route, null, ProbeFailure.NoTasks);
        await http.Response.SendAsync(
            isRetry ? StatusCodes.Status502BadGateway : StatusCodes.Status503ServiceUnavailable, "The service is unavailable.\n");
    }

    public void Dispose() => _invoker.Dispose();

    /// <summary>A request that only reads may go to one other task, if its task ended before the response.</summary>
    private static bool MayRetry(HttpContext http, string cause) =>
        cause == UpstreamMetrics.ConnectionClosed && http.Request.Method is "GET" or "HEAD" or "OPTIONS"
        && http.Features.Get<IHttpRequestBodyDetectionFeature>()?.CanHaveBody != true;

    /// <summary>A request counts again for each second that it waits, because a deployment may end before it does.</summary>
    private void CountUnconnected(HttpContext http, Route route)
    {
        var now = Stopwatch.GetTimestamp();
        if (http.Features.Get<Unconnected>() is { } last && Stopwatch.GetElapsedTime(last.CountedAt, now) < s_recount)
            return;
        http.Features.Set(new Unconnected(now));
        answers.Add(route, FailingRoute.NoConnection, now);
    }

    /// <returns>False if the request may not wait any longer.</returns>
    private async Task<bool> WaitAsync(TimeSpan waited, CancellationToken aborted)
    {
        try
        {
            if (Interlocked.Increment(ref _waiting) > MaxWaiting || waited >= s_maxWait)
                return false;
            var pause = TimeSpan.FromMilliseconds(Math.Clamp(waited.TotalMilliseconds / 4, 50, 500));
            await Task.Delay(pause, aborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return !aborted.IsCancellationRequested;
        }
        finally
        {
            Interlocked.Decrement(ref _waiting);
        }
    }
}
