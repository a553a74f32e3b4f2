using System.Diagnostics;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Skep.Errands.Faults;
using Xunit;

namespace Skep.UnitTests.Errands;

/// <summary>Debian's Alertmanager, on loopback and without clustering.</summary>
public sealed class AlertmanagerTests : IDisposable
{
    private const string Package = "prometheus-alertmanager";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("skep-alertmanager-");
    private readonly HttpClient _http = Receiver.CreateClient();
    private readonly Uri _url = new($"http://127.0.0.1:{TestPort.Take()}");
    private Process? _alertmanager;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _alertmanager?.Kill();
        _alertmanager?.WaitForExit();
        _alertmanager?.Dispose();
        _http.Dispose();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task Alertmanager_accepts_alerts_their_renewals_and_their_ends()
    {
        await StartAsync();
        var subscription = new Subscription("pager", ReceiverFormat.Alertmanager);
        var (receiver, ledger) = (new Receiver(subscription, _url, _http), new AlertLedger(ByteString.Empty, [subscription]));
        var start = DateTimeOffset.UtcNow.AddMinutes(-3);
        async Task<bool> SendAsync(int second, bool isResendDue, params Alert[] present)
        {
            ledger.Observe(present, start.AddSeconds(second));
            if (ledger.NextBatch(subscription, "prod", isResendDue, start.AddSeconds(second)) is not { } batch)
                return false;
            Assert.Null(await receiver.PostAsync(batch, Cancellation));
            ledger.Done(subscription, batch);
            return true;
        }
        var node = Alert.Of(new(FaultKind.NodeDown, "n1"));
        var web = new Alert("service", "web", "requests-fail", "Requests fail.")
        {
            Severity = AlertSeverity.Critical,
            Projects = ["blog", "shop"],
            Text = "Requests fail.\n→ \"skep why\"",
        };

        Assert.True(await SendAsync(0, isResendDue: false, node, web));
        Assert.True(await SendAsync(20, isResendDue: false, node, web));
        var active = await ActiveAsync();
        Assert.Equal(
            ["node-down prod node n1 warning ", "requests-fail prod service web critical blog",
                "requests-fail prod service web critical shop"],
            active.Select(LabelsOf));
        Assert.Equal(web.Text, (string?)active[1]["annotations"]!["description"]);

        Assert.False(await SendAsync(30, isResendDue: false, node, web));
        Assert.True(await SendAsync(80, isResendDue: true, node, web));
        Assert.Equal(60, ((DateTimeOffset)(await ActiveAsync())[0]["endsAt"]! - (DateTimeOffset)active[0]["endsAt"]!).TotalSeconds, 1);

        Assert.False(await SendAsync(90, isResendDue: false, node));
        Assert.True(await SendAsync(120, isResendDue: false, node));
        Assert.Equal(["node-down prod node n1 warning "], (await ActiveAsync()).Select(LabelsOf));
        Assert.False(await SendAsync(130, isResendDue: false, node));
        Assert.Null(await new Receiver(subscription, new(_url, "api/v2/alerts"), _http).TryAsync(DateTimeOffset.UtcNow, Cancellation));
    }

    private static string LabelsOf(JsonNode alert) => string.Join(' ',
        ((string[])["alertname", "cluster", "kind", "name", "severity", "project"]).Select(label => (string?)alert["labels"]![label]));

    private async Task<List<JsonNode>> ActiveAsync() =>
    [
        .. JsonNode.Parse(await _http.GetStringAsync(new Uri(_url, "api/v2/alerts"), Cancellation))!.AsArray().OfType<JsonNode>()
            .OrderBy(LabelsOf, StringComparer.Ordinal),
    ];

    private async Task StartAsync()
    {
        using var fetch = Process.Start(Path.Combine(SourceTree.Root, "scripts/fetch-program"), [Package]);
        await fetch.WaitForExitAsync(Cancellation);
        Assert.SkipWhen(fetch.ExitCode == 3, $"{Package} cannot be downloaded");
        var config = Path.Combine(_folder.FullName, "alertmanager.yml");
        await File.WriteAllTextAsync(config, "route: {receiver: nobody}\nreceivers: [{name: nobody}]\n", Cancellation);
        // Debian's build reads its templates from /usr/share, so it gets a mount namespace of its own.
        var files = Path.Combine(SourceTree.Root, "artifacts/programs", Package, "usr");
        _alertmanager = Process.Start("unshare",
        [
            Environment.IsPrivilegedProcess ? "-m" : "-rm", "sh", "-c", "mount --bind \"$0\" /usr/share && exec \"$@\"",
            $"{files}/share", $"{files}/bin/{Package}",
            $"--config.file={config}", $"--storage.path={_folder.FullName}", $"--web.listen-address={_url.Authority}",
            "--cluster.listen-address=", "--log.level=error",
        ]);
        for (var attempt = 0; ; attempt++)
        {
            try
            {
                await ActiveAsync();
                return;
            }
            catch (HttpRequestException) when (attempt < 300 && !_alertmanager.HasExited)
            {
                await Task.Delay(100, Cancellation);
            }
        }
    }
}
