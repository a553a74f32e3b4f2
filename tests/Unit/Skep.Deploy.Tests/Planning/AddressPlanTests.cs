using Skep.Docker.Types;
using Skep.Planning;
using Xunit;

namespace Skep.UnitTests.Planning;

/// <summary>A project's network that has too few addresses for it.</summary>
public sealed class AddressPlanTests : PlanFixture
{
    [Theory]
    [InlineData(null, 252, null)]
    [InlineData(null, 253, "net needs at least 254 addresses for its services and tasks, and has 253 by default. Give it a larger")]
    [InlineData("10.9.0.0/16", 253, null)]
    [InlineData("10.9.0.0/28", 13, "net needs at least 14 addresses for its services and tasks, and has 13. Give it a larger")]
    public void A_new_network_is_noted_if_it_is_too_small(string? subnet, ulong replicas, string? note)
    {
        var notes = Plan(InNetwork(replicas, subnet)).Findings;
        if (note is null)
            Assert.Empty(notes);
        else
            Assert.StartsWith(note, Assert.Single(notes, finding => !finding.IsRefusal).Text, StringComparison.Ordinal);
    }

    [Fact]
    public void An_existing_network_has_the_size_that_the_cluster_gave_it()
    {
        Networks.Add(new() { Id = "n", Name = "net", Scope = "swarm", IPAM = Ipam("10.0.4.0/22") });
        Assert.Empty(Plan(InNetwork(1020, subnet: null)).Findings);
        Assert.Contains("has 1021. Give it a new name and a larger subnet",
            Assert.Single(Plan(InNetwork(1021, subnet: null)).Findings).Text, StringComparison.Ordinal);
    }

    private static IPAM Ipam(string subnet) => new() { Config = [new() { Subnet = subnet }] };

    private static Deployment InNetwork(ulong replicas, string? subnet)
    {
        var web = With(Wanted("web"), spec =>
            (spec.Mode.Replicated!.Replicas, spec.TaskTemplate.Networks) = (replicas, [new() { Target = "net" }]));
        return Project(web) with { Networks = [new() { Name = "net", IPAM = subnet is null ? null : Ipam(subnet) }] };
    }
}
