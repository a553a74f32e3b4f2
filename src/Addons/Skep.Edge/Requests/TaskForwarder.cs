using System.Diagnostics;
using Microsoft.AspNetCore.Http;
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

    private readonly TaskInvoker _invoker = new(connections.NewHandler());
    private int _waiting;

    public async Task SendAsync(HttpContext http, Route route, RequestTarget target)
    {
        var (began, isReported, deliveries) = (Stopwatch.GetTimestamp(), false, 0);
        var body = RewindableBody.Install(http);
        var maxDeliveries = body is null && http.Request.Method is "GET" or "HEAD" or "OPTIONS" ? Attempt.MaxDeliveriesOfRead : 1;
        var end = ForwardedRequest.IsUpgrade(http) || ForwardedRequest.IsExtendedConnect(http) ? closing : default;
        using var halfClose = end.CanBeCanceled ? HalfClose.For(http, connections) : null;
        do
        {
            foreach (var task in connections.SilentLast(TaskSession.Order(http, route, await tasks.OfAsync(route))))
            {
                var address = string.Create(CultureInfo.InvariantCulture, $"{TaskRequests.SchemeOf(route)}://{task}:{route.Port}");
                http.Features.Set(task); // for FailingGroups
                var error = await ForwardAsync(http, address, halfClose?.Invoker ?? _invoker, route, target, body, end);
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
                if (wasSent && (++deliveries == maxDeliveries || cause != UpstreamMetrics.ConnectionClosed))
                    return;
                if (http.Response.HasStarted || body?.TryRewind() == false)
                    return;
                http.Response.Clear();
                if (Stopwatch.GetElapsedTime(began) > s_maxWait && !wasSent)
                    break;
            }
            if (deliveries == 0)
                CountUnconnected(http, route);
        }
        while (deliveries == 0 && await WaitAsync(Stopwatch.GetElapsedTime(began), http.RequestAborted));
        if (!isReported)
            errors.Add(route, null, ProbeFailure.NoTasks);
        var status = deliveries > 0 ? StatusCodes.Status502BadGateway : StatusCodes.Status503ServiceUnavailable;
        await http.Response.SendAsync(status, "The service is unavailable.\n");
    }

    public void Dispose() => _invoker.Dispose();

    /// <summary>Sends a request to one task, which receives it once at most.</summary>
    private async ValueTask<ForwarderError> ForwardAsync(HttpContext http, string address, HttpMessageInvoker invoker,
        Route route, RequestTarget target, RewindableBody? body, CancellationToken end)
    {
        for (var attempt = Attempt.First(); ; attempt = attempt.Next())
        {
            var error = await forwarder.SendAsync(
                http, address, invoker, TaskRequests.SettingsOf(http, route), new ForwardedRequest(route, target), end);
            if (error is not (ForwarderError.Request or ForwarderError.RequestBodyDestination)
                || !attempt.MayRepeat || body?.TryRewind() == false)
                return error;
            http.Response.Clear();
        }
    }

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
