using Skep.Cli;
using Skep.Client;
using Skep.Hosts;
using Skep.Hosts.Addons;
using Skep.Operations.Addons;
using Xunit;

namespace Skep.UnitTests.Hosts;

public sealed class AddonPlanTests
{
    private const string Version = "0.3.0";
    private const string Tag = "0.3.0-0123456789ab";
    private const string Current = $"127.0.0.1:9326/skep:{Tag}";
    private const string Released = "127.0.0.1:9326/skep:4f1c09ab77aa";
    private const string Newer = "127.0.0.1:9326/skep:0.10.0-0123456789ab";

    [Fact]
    public void An_upgrade_begins_with_the_registry_and_starts_nothing_new()
    {
        var facts = Running(("skep-monitor_agent", Released), ("skep-edge_edge@team", Released), ("skep-edge_edge", Released),
            ("skep-edge_control", Released), ("skep-images_store", Released), ("shop_web", Released));
        Assert.Equal([("image up", ""), ("edge up", ""), ("edge up", "team"), ("monitor up", "")],
            Upgrade(facts).Select(step => (CommandOf(step), step.Namespace)));
    }

    [Fact]
    public void An_interrupted_upgrade_goes_on_with_what_is_left()
    {
        var facts = Running(("skep-images_store", Current), ("skep-edge_edge", Current), ("skep-edge_control", Released));
        Assert.Equal("edge up", CommandOf(Assert.Single(Upgrade(facts))));
        Assert.Empty(Upgrade(Running(("skep-images_store", $"{Current}@sha256:abc"))));
    }

    [Fact]
    public void Disabled_backups_stay_disabled() => Assert.Empty(Upgrade(Running(("skep-volumes_storage-n1", Released))));

    [Fact]
    public void A_downgrade_needs_its_option()
    {
        var facts = Running(("skep-images_store", Released), ("skep-monitor_agent", Newer));
        Assert.Contains("--allow-downgrade", Assert.Throws<CommandException>(() => Upgrade(facts)).Message, StringComparison.Ordinal);
        Assert.StartsWith("downgrade", AddonPlan.Upgrade([], facts, Version, Tag, allowsDowngrade: true)[1].Text, StringComparison.Ordinal);
    }

    [Fact]
    public void An_image_in_the_file_is_not_upgraded() =>
        Assert.Empty(AddonPlan.Upgrade(Specs("{edge: {image: 'acme/skep:1'}}"), Running(("skep-edge_edge", "acme/skep:1")), Version, Tag, false));

    [Theory]
    [InlineData("{edge: true, monitor: true}", "monitor up")]
    [InlineData("{edge: false, monitor: false}", "edge down")]
    [InlineData("{edge: {email: ops@example.com}}", "edge up")]
    [InlineData("{edge: true}", "")]
    [InlineData("{}", "")]
    public void Applying_changes_only_what_the_file_names(string addons, string commands) => Assert.Equal(
        commands, string.Join(',', AddonPlan.Apply(Specs(addons), Running(("skep-edge_edge", Current)), Version).Select(CommandOf)));

    [Fact]
    public void Options_are_applied_once_in_any_order()
    {
        var applied = Specs("{edge: {email: ops@example.com, staging: true}}")[0];
        var facts = Running(("skep-edge_edge", Current)) with { Labels = new Dictionary<string, string> { [Addon.Edge.Label] = applied.Hash } };
        Assert.Empty(AddonPlan.Apply(Specs("{edge: {staging: true, email: ops@example.com}}"), facts, Version));
    }

    [Theory]
    [InlineData(Released, "skep upgrade")]
    [InlineData(Newer, "Upgrade skep on this machine")]
    public void Applying_changes_no_version(string image, string advice)
    {
        var facts = Running(("skep-edge_edge", image));
        Assert.Empty(AddonPlan.Apply(Specs("{edge: true}"), facts, Version));
        var refusal = Assert.Throws<CommandException>(() => AddonPlan.Apply(Specs("{edge: {staging: true}}"), facts, Version));
        Assert.Contains(advice, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_file_fills_the_same_options_as_the_flags()
    {
        var spec = Specs("{edge: {trusted-proxy: [10.0.0.1, 10.0.0.2], staging: true, eab-key-id: a, eab-key-file: keys/eab}}")[0];
        var request = Assert.IsType<ProxyRequest>(AddonCommand.RequestOf(spec, "/srv/prod/cluster.yaml"));
        Assert.Equal(["10.0.0.1/32", "10.0.0.2/32"], request.TrustedProxies);
        Assert.Equal(new AuthorityChoice(IsStaging: true), request.Authority);
        Assert.Equal(new AccountChoice("a", "/srv/prod/keys/eab"), request.Account);
        Assert.Null(request.HasAccessLog);
    }

    [Theory]
    [InlineData("{edge: {email: nobody}}", "addons.edge in cluster.yaml: invalid email address")]
    [InlineData("{edge: {emial: a}}", "unknown key 'emial'")]
    [InlineData("{edge: {dry-run: true}}", "unknown key 'dry-run'")]
    [InlineData("{edge: {staging: maybe}}", "true or false")]
    [InlineData("{edge: sure}", "true, false, or the options")]
    [InlineData("{registry: false}", "cannot be turned off")]
    [InlineData("{proxy: true}", "proxy")]
    public void Mistakes_are_named(string addons, string message) =>
        Assert.Contains(message, Assert.Throws<CommandException>(() =>
            AddonCommand.RequestOf(Specs(addons)[0], "cluster.yaml")).Message, StringComparison.Ordinal);

    private static IReadOnlyList<AddonStep> Upgrade(AddonFacts facts) => AddonPlan.Upgrade([], facts, Version, Tag, allowsDowngrade: false);

    private static AddonFacts Running(params (string Name, string Image)[] services) => AddonFacts.None with { Running = RunningAddon.In(services) };

    private static IReadOnlyList<AddonSpec> Specs(string addons) =>
        ClusterFile.Parse($"name: prod\nhosts: [{{ssh: m1, role: manager}}]\naddons: {addons}\n", "cluster.yaml", _ => null).Addons;

    private static string? CommandOf(AddonStep step) => step.Stops ? step.Addon.Down : step.Addon.Up;
}
