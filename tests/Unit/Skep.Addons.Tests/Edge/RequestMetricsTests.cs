using System.Diagnostics;
using System.Net;
using Microsoft.AspNetCore.Http;
using Skep.Edge;
using Xunit;

namespace Skep.UnitTests.Edge;

public sealed class RequestMetricsTests
{
    [Fact]
    public void Requests_are_counted_by_service_answer_and_time()
    {
        var metrics = new RequestMetrics(log: null);
        metrics.Add(Request(200), "web", Stopwatch.GetTimestamp());
        metrics.Add(Request(204), "web", Stopwatch.GetTimestamp() - Stopwatch.Frequency);
        metrics.Add(Request(503), "web", Stopwatch.GetTimestamp());
        for (var i = 0; i < 300; i++)
            metrics.Add(Request(200), $"s{i}", Stopwatch.GetTimestamp());

        var lines = metrics.Export().Split('\n');
        Assert.Contains("""skep_edge_requests_total{service="web",code="2xx"} 2""", lines);
        Assert.Contains("""skep_edge_requests_total{service="web",code="5xx"} 1""", lines);
        Assert.Contains("""skep_edge_request_seconds_bucket{service="web",le="0.5"} 2""", lines);
        Assert.Contains("""skep_edge_request_seconds_bucket{service="web",le="2.5"} 3""", lines);
        Assert.Contains("""skep_edge_request_seconds_count{service="web"} 3""", lines);
        Assert.Contains("""skep_edge_requests_total{service="(others)",code="2xx"} 101""", lines);
    }

    [Fact]
    public void The_access_log_has_no_queries_and_what_clients_send_stays_in_its_field()
    {
        var http = Request(200);
        http.Request.QueryString = new("?token=secret");
        http.Request.Headers.UserAgent = "a\" 500\n\x1b[31m";
        http.Response.ContentLength = 12;
        Assert.Equal("""app.example.com 192.0.2.7 - - [22/Dec/2026:12:00:01 +0000] "GET /a%20b HTTP/1.1" 200 12 "-" "a\u0022 500\u000a\u001b[31m" 0.250 web""",
            AccessLog.LineOf(http, "web", TimeSpan.FromMilliseconds(250), new(2026, 12, 22, 12, 0, 1, TimeSpan.Zero)));
    }

    private static DefaultHttpContext Request(int status) => new()
    {
        Connection = { RemoteIpAddress = IPAddress.Parse("::ffff:192.0.2.7") },
        Request = { Method = "GET", Host = new("app.example.com"), Path = "/a b", Protocol = "HTTP/1.1" },
        Response = { StatusCode = status },
    };
}
