using System.Diagnostics.Metrics;
using Microsoft.AspNetCore.Http;

namespace Skep.Api.Middleware;

/// <summary>
/// Counts and logs each call. The measured time ends when the head of the answer is sent, because a stream (events, logs -f, attach) lasts as long as the client reads
/// it.
/// </summary>
internal sealed class CallMetrics(RequestDelegate next, TimeProvider time, ILogger<CallMetrics> log)
{
    private static readonly Meter Meter = new("Skep.Api");

    private static readonly Histogram<double> Duration = Meter.CreateHistogram(
        "skep_api_request_duration_seconds",
        description: "Time from an API request to its response headers.",
        tags: [new("method", null), new("endpoint", null), new("code", null)],
        advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = [.. Enumerable.Range(0, 12).Select(i => 0.001 * Math.Pow(2.5, i))] });

    public async Task InvokeAsync(HttpContext http)
    {
        var trace = CallTrace.Of(http);
        var began = time.GetTimestamp();
        var answered = false;
        trace.OnAnswered = () =>
        {
            if (answered) return;
            answered = true;
            Duration.Record(time.GetElapsedTime(began).TotalSeconds, new("method", MethodLabel(http.Request.Method)), new("endpoint", trace.Endpoint), new("code", StatusOf(http, trace)));
        };
        http.Response.OnStarting(() =>
        {
            trace.OnAnswered();
            return Task.CompletedTask;
        });
        try
        {
            await next(http);
        }
        finally
        {
            trace.OnAnswered();
            if (log.IsEnabled(LogLevel.Debug))
            {
                // The query is left out, because build arguments and filters may contain secrets.
                log.Answered(http.Request.Method, http.Request.Path.Value,
                    StatusOf(http, trace), Math.Round(time.GetElapsedTime(began).TotalMilliseconds, 1));
            }
        }
    }

    private static int StatusOf(HttpContext http, CallTrace trace) => trace.HijackedStatus > 0 ? trace.HijackedStatus : http.Response.StatusCode;

    private static string MethodLabel(string method) =>
        method is "GET" or "POST" or "PUT" or "DELETE" or "HEAD" or "PATCH" or "OPTIONS" ? method : "other";
}
