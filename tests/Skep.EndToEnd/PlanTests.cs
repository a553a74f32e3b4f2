using System.Text.Json.Nodes;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>skep plan, from the built program.</summary>
[Trait("Category", "slow")]
public sealed class PlanTests
{
    [Fact]
    public async Task A_cluster_that_must_survive_a_site_gets_managers_at_three_sites()
    {
        const string Arguments = "plan capacity --nodes 300 --tasks 5000 --sites a-b=8,a-c=14,b-c=9 --survive site --json";
        var recommended = JsonNode.Parse((await SkepTool.Run([.. Command.Words(Arguments)])).Out)!["recommended"]!;
        Assert.Equal(3, recommended["managers"]!.GetValue<int>());
        Assert.Equal(["a", "b", "c"], recommended["placement"]!.AsObject().Select(site => site.Key).Order());
    }
}
