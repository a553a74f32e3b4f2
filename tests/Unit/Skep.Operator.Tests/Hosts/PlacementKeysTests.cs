using Skep.Client;
using Skep.Hosts;
using Xunit;

namespace Skep.UnitTests.Hosts;

/// <summary>The keys of cluster.yaml for packing, consolidation and priorities.</summary>
public sealed class PlacementKeysTests
{
    [Theory]
    [InlineData("max: 5", null)]
    [InlineData("max: 5, consolidate: true", 20)]
    [InlineData("max: 5, consolidate: True, headroom: 0%", 0)]
    [InlineData("max: 5, consolidate: true, headroom: 35 %", 35)]
    [InlineData("max: 5, consolidate: false, headroom: 35%", null)]
    public void A_group_consolidates_only_if_it_says_so(string keys, int? headroom)
    {
        var group = Assert.Single(Parse($"workers: {{driver: digitalocean, count: 1, {keys}}}").Groups);
        Assert.Equal(headroom, group.Headroom);
        Assert.Empty(group.Settings.Settings);
    }

    [Theory]
    [InlineData("workers: {driver: digitalocean, count: 1, consolidate: true}", "the group needs a max")]
    [InlineData("workers: {driver: digitalocean, count: 1, max: 2, consolidate: often}", "consolidate must be one of true, false")]
    [InlineData("workers: {driver: digitalocean, count: 1, max: 2, headroom: 20%}", "headroom needs consolidate: true")]
    [InlineData("workers: {driver: digitalocean, count: 1, max: 2, consolidate: true, headroom: 0.2}", "such as 20%")]
    [InlineData("workers: {driver: digitalocean, count: 1, max: 2, consolidate: true, headroom: 100%}", "from 0% to 90%")]
    [InlineData("stock: true\nworkers: {driver: digitalocean, count: 1, max: 2, consolidate: true}", "do not support consolidation")]
    [InlineData("stock: true\npacking: true", "do not support packing")]
    [InlineData("namespaces: {red: {max-priority: -1}}", "use a whole number from 0 to 1000")]
    public void A_mistake_is_refused(string text, string message) =>
        Assert.Contains(message, Assert.Throws<CommandException>(() => Parse(text)).Message, StringComparison.Ordinal);

    [Fact]
    public void Packing_and_the_cap_are_read()
    {
        var spec = Parse("packing: true\nnamespaces: {red: {max-priority: 50}, blue: {}}");
        Assert.True(spec.Packs);
        Assert.Equal([50, 0], spec.Namespaces.Select(space => space.MaxPriority));
    }

    private static ClusterSpec Parse(string text) => ClusterFile.Parse(text, "cluster.yaml", _ => null);
}
