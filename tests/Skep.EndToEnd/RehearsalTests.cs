using System.Text.Json.Nodes;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>skep adopt --rehearse, with the files of stock managers that the unit tests read too. It needs no engine.</summary>
[Trait("Category", "slow")]
public sealed class RehearsalTests
{
    private static readonly string Directories = Path.Combine(Hosts.Repository, "tests/Unit/Skep.Manager.Tests/Stock/Directories");

    [Theory]
    [InlineData("unlocked", null)]
    [InlineData("locked", "locked.key")]
    public async Task Every_task_of_a_stock_cluster_would_stay(string directory, string? keyFile)
    {
        var key = keyFile is null ? null : await File.ReadAllTextAsync(Path.Combine(Directories, keyFile));
        var said = JsonNode.Parse((await SkepTool.TryWith(key, "adopt", "--rehearse", Path.Combine(Directories, directory), "--json")).OrFail().Out)!;
        Assert.Equal((1, 0), (said["running"]!.GetValue<int>(), said["disturbed"]!.AsArray().Count));
    }
}
