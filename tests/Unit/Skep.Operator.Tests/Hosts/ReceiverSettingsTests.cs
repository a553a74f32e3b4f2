using System.Text.Json.Nodes;
using Skep.Client;
using Skep.Hosts;
using Xunit;

namespace Skep.UnitTests.Hosts;

public sealed class ReceiverSettingsTests
{
    private const string Pager = """{url: "${URL}", format: alertmanager, severity: critical, projects: [shop]}""";

    [Fact]
    public void Receivers_reach_skepd_as_an_object() => Assert.Equal(
        """{"pager":{"url":"http://127.0.0.1/secret","format":"alertmanager","severity":"critical","projects":["shop"]}}""",
        JsonNode.Parse(ClusterPlan.SettingsText(Parse(Pager).Settings!))!["receivers"]!.ToJsonString());

    [Theory]
    [InlineData("{format: heartbeat}", "a receiver needs a url")]
    [InlineData("{url: secret}", "url must be an http:// or https:// URL")]
    [InlineData("http://127.0.0.1/secret", "a receiver must be a mapping of keys and values")]
    [InlineData("""{url: "${URL}", severity: high}""", "severity must be one of warning, critical, not 'high'")]
    [InlineData("""{url: "${URL}", projects: shop}""", "projects must be a list of one or more names, such as [shop, blog]")]
    public void An_error_names_the_line_and_no_URL(string receiver, string error) =>
        Assert.Equal($"cluster.yaml:5: {error}", Assert.Throws<CommandException>(() => Parse(receiver)).Message);

    [Fact]
    public void A_misspelled_key_is_named() => Assert.Equal(
        "cluster.yaml:2: the setting 'recievers' cannot have keys. Only 'receivers' has",
        Assert.Throws<CommandException>(() =>
            ClusterFile.Parse("hosts: [root@h1]\nsettings: {recievers: {pager: {url: x}}}", "cluster.yaml", _ => null)).Message);

    [Fact]
    public void A_skepd_of_0_4_gets_the_receivers_only_after_its_upgrade()
    {
        var (spec, old) = (Parse(Pager) with { SkepVersion = "0.5.0" }, new HostFacts { SkepVersion = "0.4.0" });
        Assert.Equal(["webhook"], ClusterPlan.SettingsFor(spec, old)!.Keys);
        Assert.Contains("receivers", ClusterPlan.SettingsFor(spec, old with { SkepVersion = "0.5.0" })!.Keys);

        var withoutUpgrade = ClusterPlan.SettingsFor(spec with { SkepVersion = null }, old);
        var refusal = Assert.Throws<CommandException>(() => AlertSettings.RequireSupport(withoutUpgrade, old.SkepVersion));
        Assert.EndsWith("or run: skep upgrade", refusal.Message, StringComparison.Ordinal);
    }

    private static ClusterSpec Parse(string receiver) => ClusterFile.Parse($"""
        hosts: [root@h1]
        settings:
          webhook: http://127.0.0.1/hook
          receivers:
            pager: {receiver}
        """, "cluster.yaml", _ => "http://127.0.0.1/secret");
}
