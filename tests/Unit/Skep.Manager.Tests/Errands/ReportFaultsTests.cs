using System.Collections.Concurrent;
using System.Net;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Skep.Api.Swarm;
using Skep.Api.Swarm.View;
using Skep.Daemon;
using Skep.Daemon.Alerts;
using Skep.Errands.Faults;
using Skep.Leader;
using Skep.Leader.Errands;
using Skep.State;
using Skep.UnitTests.Leader;
using Skep.UnitTests.State;
using Xunit;

namespace Skep.UnitTests.Errands;

/// <summary>Reports reach a real server, also one that refuses the first ones.</summary>
public sealed class ReportFaultsTests : IDisposable
{
    private readonly FakeTimeProvider _time = new(new DateTimeOffset(2026, 12, 1, 12, 0, 0, TimeSpan.Zero));
    private readonly ConcurrentQueue<string> _received = new();
    private readonly HttpListener _listener = new();
    private readonly HttpClient _http = Receiver.CreateClient();
    private readonly StateStore _store = new();

    public void Dispose()
    {
        _listener.Close();
        _http.Dispose();
        _store.Dispose();
    }

    [Fact]
    public async Task The_leader_reports_a_fault_until_it_is_taken()
    {
        var url = new Uri($"http://127.0.0.1:{TestPort.Take()}/hook/");
        _listener.Prefixes.Add(url.ToString());
        _listener.Start();
        var serving = ServeAsync(refusals: 2);
        await using var leader = Manager(new Receiver(new("webhook"), url, _http));
        leader.StartLeading();

        _store.Apply(Batches.Of(_time.GetUtcNow(), new Mutation { PutNode = new PutNode { Node = new Wire.Node { Id = "n1", Spec = new Wire.NodeSpec(), Status = new Wire.NodeStatus { State = Wire.NodeStatus.Types.State.Down } } } }));
        await Eventually.TrueAsync(() => _received.Count == 3, () => _time.Advance(TimeSpan.FromSeconds(1)));
        Assert.Single(_received.Distinct());
        var report = JsonNode.Parse(_received.First())!;
        Assert.Equal(("node-down", "n1", 1), ((string?)report["fault"], (string?)report["names"]![0], (int)report["count"]!));
        _listener.Close();
        await serving;
    }

    [Fact]
    public async Task A_report_of_services_says_why()
    {
        var url = new Uri($"http://127.0.0.1:{TestPort.Take()}/hook/");
        _listener.Prefixes.Add(url.ToString());
        _listener.Start();
        var serving = ServeAsync(refusals: 0);
        await using var leader = Manager(new Receiver(new("webhook"), url, _http));
        leader.StartLeading();

        _store.Apply(Batches.Of(_time.GetUtcNow(), Batches.Service("s", "img:1", 1, "web"), Batches.Tasks("s", 1)));
        await Eventually.TrueAsync(() => !_received.IsEmpty, () => _time.Advance(TimeSpan.FromSeconds(5)));
        Assert.Equal("service-short", (string?)JsonNode.Parse(_received.First())!["fault"]);
        Assert.Contains("web.1 is waiting", (string?)JsonNode.Parse(_received.First())!["text"]);
        _listener.Close();
        await serving;
    }

    [Theory]
    [InlineData("https://hooks.slack.com/services/a/b", """{"text":"Nodes are down: n1.\nLook."}""")]
    [InlineData("https://chat.googleapis.com/v1/spaces/a/messages?key=b", """{"text":"Nodes are down: n1.\nLook."}""")]
    [InlineData("https://discord.com/api/webhooks/1/a", """{"content":"Nodes are down: n1.\nLook.","allowed_mentions":{"parse":[]}}""")]
    [InlineData("https://canary.discord.com/api/webhooks/1/a", """{"content":"Nodes are down: n1.\nLook.","allowed_mentions":{"parse":[]}}""")]
    [InlineData("https://prod-1.westeurope.logic.azure.com:443/workflows/a", Card)]
    [InlineData("https://default1.ab.environment.api.powerplatform.com:443/powerautomate/a", Card)]
    [InlineData("https://example.webhook.office.com/webhookb2/a", Card)]
    [InlineData("https://chat.example.com/hooks/a", """{"text":"Nodes are down: n1.\nLook.","fault":"node-down","names":["n1"],"count":1,"at":"2026-12-01T12:00:00+00:00","id":"node-down-1"}""")]
    [InlineData("https://evil-logic.azure.com.example.com/a", """{"text":"Nodes are down: n1.\nLook.","fault":"node-down","names":["n1"],"count":1,"at":"2026-12-01T12:00:00+00:00","id":"node-down-1"}""")]
    public void The_body_is_what_the_host_takes(string url, string body) =>
        Assert.Equal(JsonNode.Parse(body)!.ToJsonString(), JsonNode.Parse(ChatFormats.BodyOf(
            new FaultReport("Nodes are down: n1.\nLook.", "node-down", ["n1"], 1, _time.GetUtcNow(), "node-down-1"),
            new Uri(url)))!.ToJsonString());

    [Fact]
    public void A_log_line_is_no_markup_in_Slack()
    {
        var body = ChatFormats.BodyOf(new FaultReport("<!channel> & <https://a|b>", "task-flaps", [], 1, _time.GetUtcNow(), "1"),
            new Uri("https://hooks.slack.com/a"));
        Assert.Equal("&lt;!channel&gt; &amp; &lt;https://a|b&gt;", (string?)JsonNode.Parse(body)!["text"]);
    }

    [Fact]
    public async Task A_redirect_is_no_delivery()
    {
        var url = new Uri($"http://127.0.0.1:{TestPort.Take()}/hook/");
        _listener.Prefixes.Add(url.ToString());
        _listener.Start();
        var receiver = new Receiver(new("webhook"), url, _http);
        var trying = receiver.TryAsync(_time.GetUtcNow(), TestContext.Current.CancellationToken);
        var request = await _listener.GetContextAsync();
        request.Response.Redirect($"{url}login");
        request.Response.Close();
        Assert.StartsWith("it answers with HTTP status 302, a redirect", (await trying)?.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_heartbeat_goes_on_while_another_receiver_fails_and_no_message_has_its_URL()
    {
        var url = new Uri($"http://127.0.0.1:{TestPort.Take()}/hook/");
        _listener.Prefixes.Add(url.ToString());
        _listener.Start();
        var serving = ServeAsync(refusals: 0);
        var errand = Errand(
            new Receiver(new("closed", ReceiverFormat.Heartbeat), new($"http://127.0.0.1:{TestPort.Take()}/secret"), _http),
            new Receiver(new("watchdog", ReceiverFormat.Heartbeat), url, _http));
        _store.Apply(Batches.Of(_time.GetUtcNow(), Batches.Service("s", "img:1", 0, "web")));
        var (began, failure) = (_time.GetUtcNow(), "");
        while (_received.Count < 3 || failure.Length == 0)
        {
            var run = new ErrandRun(errand.Name, _store, (_, _) => Task.FromResult<object?>(default(None)), _ => { }, default);
            var pause = await errand.RunAsync(run);
            Assert.InRange(pause.TotalSeconds, 0.5, 10);
            Assert.InRange(_received.Count, 0, 1 + (_time.GetUtcNow() - began).TotalMinutes);
            Assert.InRange((_time.GetUtcNow() - began).TotalMinutes, 0, 30);
            failure = run.Failure?.Reason ?? failure;
            await Task.Delay(10, TestContext.Current.CancellationToken);
            _time.Advance(pause);
        }
        Assert.Equal("the receiver 'closed' did not accept the heartbeat: the connection is refused, or the host is unreachable", failure);
        _listener.Close();
        await serving;
    }

    private const string Card = """
        {"type":"message","attachments":[{"contentType":"application/vnd.microsoft.card.adaptive","content":{"type":"AdaptiveCard","version":"1.4","body":[
            {"type":"TextBlock","text":"Nodes are down: n1.","wrap":true},{"type":"TextBlock","text":"Look.","wrap":true}]}}]}
        """;

    [Fact]
    public async Task A_test_report_says_whether_it_was_taken()
    {
        var url = new Uri($"http://127.0.0.1:{TestPort.Take()}/hook/");
        _listener.Prefixes.Add(url.ToString());
        _listener.Start();
        var serving = ServeAsync(refusals: 1);
        async Task<(int Code, string Output, string Errors)> TestAsync()
        {
            using StringWriter output = new(), errors = new();
            var code = await new CommandLine(_ => null).RunAsync(["--webhook", url.ToString(), "--test-webhook"], (_, _) => throw new InvalidOperationException("skepd would start"), output, errors);
            return (code, output.ToString(), errors.ToString());
        }
        Assert.Equal((1, "", "skepd: the receiver 'webhook' did not accept the test alert: it answers with HTTP status 503\n"),
            await TestAsync());
        Assert.Equal((0, "The receiver 'webhook' accepted the test alert. Check that it arrived.\n", ""), await TestAsync());
        Assert.Contains("test of skepd", _received.Last(), StringComparison.Ordinal);
        _listener.Close();
        await serving;
    }

    private ManagerService Manager(IReceiver receiver) => new(
        new ManagerSelf("m1", "r1"), _store, new CommitsAtOnce(_store), () => [], () => new byte[32], _time,
        NullLogger<ManagerService>.Instance, errands: () => [Errand(receiver)]);

    private ReportFaults Errand(params IReceiver[] receivers) =>
        new(new(new AlertSource(Health, new(null, _time), TaskWords.Of(null, _time), _time), receivers), _time, NullLogger.Instance);

    private CurrentHealth.Health Health()
    {
        var picture = new StatePicture(_store.Read(state => state.Clone()), SwarmStatus.Inactive, _time.GetUtcNow());
        return new(picture.HealthReport, picture.ApplicationRows, "prod", picture.Nodes, picture.Services);
    }

    private async Task ServeAsync(int refusals)
    {
        while (_listener.IsListening)
        {
            try
            {
                var request = await _listener.GetContextAsync();
                using var body = new StreamReader(request.Request.InputStream);
                var text = await body.ReadToEndAsync();
                request.Response.StatusCode = refusals-- > 0 ? 503 : 200;
                request.Response.Close();
                _received.Enqueue(text);
            }
            catch (Exception e) when (e is HttpListenerException or ObjectDisposedException)
            {
                return;
            }
        }
    }
}
