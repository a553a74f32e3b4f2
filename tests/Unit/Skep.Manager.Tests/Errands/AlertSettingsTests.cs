using Skep.Daemon;
using Skep.Errands.Faults;
using Xunit;

namespace Skep.UnitTests.Errands;

public sealed class AlertSettingsTests : IDisposable
{
    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Fact]
    public async Task Receivers_join_the_webhook()
    {
        var (options, _) = await ReadAsync("""
            {"webhook": "http://127.0.0.1/a", "receivers": {
              "pager": {"url": "http://127.0.0.1/b", "format": "alertmanager", "severity": "critical", "projects": ["shop@team"]},
              "watchdog": {"url": "http://127.0.0.1/c", "format": "heartbeat"}}}
            """);
        Assert.Equal(
            [("webhook", ReceiverFormat.Webhook), ("pager", ReceiverFormat.Alertmanager), ("watchdog", ReceiverFormat.Heartbeat)],
            options!.Receivers.Select(receiver => (receiver.Subscription.Name, receiver.Subscription.Format)));
        var pager = options.Receivers[1].Subscription;
        Assert.Equal((AlertSeverity.Critical, "shop@team"), (pager.Severity, pager.Projects.Single()));
    }

    [Theory]
    [InlineData("""["http://127.0.0.1/secret"]""", "receivers must be a JSON object")]
    [InlineData("""{"a": "http://127.0.0.1/secret"}""", "receivers must be a JSON object")]
    [InlineData("""{"http://127.0.0.1/secret": {}}""", "the name of a receiver must be")]
    [InlineData("""{"a": {}}""", "the receiver 'a': url must be an http:// or https:// URL")]
    [InlineData("""{"a": {"url": "ftp://127.0.0.1/secret"}}""", "the receiver 'a': url must be")]
    [InlineData("""{"a": {"uri": "http://127.0.0.1/secret"}}""", "unknown key 'uri'. Valid keys: url, format, projects, severity")]
    [InlineData("""{"a": {"format": "http://127.0.0.1/secret"}}""", "format must be webhook, alertmanager or heartbeat")]
    [InlineData("""{"a": {"severity": 3}}""", "severity must be warning or critical")]
    [InlineData("""{"a": {"projects": []}}""", "projects must be a list")]
    [InlineData("""{"a": {"projects": ["shop*"]}}""", "without patterns")]
    [InlineData("""{"a": {"format": "heartbeat", "severity": "critical"}}""", "a heartbeat gets no alerts")]
    [InlineData("""{"webhook": {"url": "http://127.0.0.1/secret"}}""", "Rename the receiver")]
    public async Task An_error_names_the_rule_and_no_URL(string receivers, string error)
    {
        var (_, errors) = await ReadAsync($$"""{"webhook": "http://127.0.0.1/secret", "receivers": {{receivers}} }""");
        Assert.Contains(error, errors, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_conflict_hides_the_URLs()
    {
        var (_, errors) = await ReadAsync("""{"webhook": "http://127.0.0.1/secret"}""", "--webhook", "http://127.0.0.1/secret2");
        Assert.EndsWith("webhook: (from flag: hidden, from file: hidden)\n", errors, StringComparison.Ordinal);
    }

    private async Task<(Options? Options, string Errors)> ReadAsync(string json, params string[] flags)
    {
        await File.WriteAllTextAsync(_file, json, TestContext.Current.CancellationToken);
        using var errors = new StringWriter();
        Options? read = null;
        await new CommandLine(_ => null).RunAsync(["--config", _file, .. flags], (options, _) =>
        {
            read = options;
            return Task.FromResult(0);
        }, TextWriter.Null, errors);
        return (read, errors.ToString());
    }
}
