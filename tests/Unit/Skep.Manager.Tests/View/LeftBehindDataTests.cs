using Skep.Docker;
using Skep.View;
using Skep.View.Health;
using Xunit;

namespace Skep.UnitTests.View;

public sealed class LeftBehindDataTests
{
    [Fact]
    public void It_names_the_volume_the_way_back_and_the_end_of_the_warning()
    {
        var problem = After("w1 w1 w2", "")!;
        Assert.EndsWith("/data in the volume db_ab-1 on w1.", problem.Text);
        Assert.Contains("--constraint-add node.hostname==w1 db", $"{problem.Remedy}");
        Assert.Contains("--label-add skep.unprotected.ignore=t1 db", $"{problem.Remedy}");
    }

    [Theory]
    [InlineData("w1 w1", "", null)]
    [InlineData("w1 w1 w2", "t1", null)]
    [InlineData("w1 w2 w3", "true", null)]
    [InlineData("w1 w2 w3", "t0", "w2")]
    [InlineData("w1 w2 w1", "", "w2")]
    public void Each_change_of_nodes_warns_until_it_is_accepted(string nodes, string ignored, string? named) =>
        Assert.Equal(named, After(nodes, ignored)?.Text.Split(" on ")[1].TrimEnd('.'));

    private static Problem? After(string nodes, string ignored)
    {
        var tasks = nodes.Split(' ').Select((node, index) =>
            new TaskRow($"t{index}", "db.1", "s", "db", node, node, "app", TaskState.Running, TaskState.Running, default, "", null, "c")
            {
                Created = DateTimeOffset.UnixEpoch.AddMinutes(index),
            });
        return LeftBehindData.Of(new("s", "db", new Dictionary<string, string> { ["skep.unprotected.ignore"] = ignored }, [], null)
        {
            Unprotected = tasks.Select(task => new UnprotectedUse(task, "db_ab-{{.Task.Slot}}", "/data")),
        });
    }
}
