using System.Text.Json.Nodes;
using Skep.Client;
using Skep.Dashboard;
using Xunit;

namespace Skep.UnitTests.Dashboard;

/// <summary>What the page says before it changes something, and what it asks for.</summary>
public sealed class ChangeTests
{
    private static readonly JsonNode Web = JsonNode.Parse("""
        {
          "Spec": { "Name": "web", "Mode": { "Replicated": { "Replicas": 3 } }, "TaskTemplate": { "ContainerSpec": { "Image": "web:2@sha256:ab" }, "ForceUpdate": 4 },
                    "UpdateConfig": { "Parallelism": 2, "Delay": 10000000000, "Order": "start-first" } },
          "PreviousSpec": { "Name": "web", "Mode": { "Replicated": { "Replicas": 3 } }, "TaskTemplate": { "ContainerSpec": { "Image": "web:1@sha256:cd" } } }
        }
        """)!;

    private static readonly JsonNode Host = JsonNode.Parse("""{ "Spec": { "Role": "manager", "Availability": "active" }, "Description": { "Hostname": "h1" }, "ManagerStatus": {} }""")!;

    [Theory]
    [InlineData(5, "web has 3 tasks now. 2 more will be started.")]
    [InlineData(1, "web has 3 tasks now. 2 of them will be stopped.")]
    [InlineData(3, "web has 3 tasks already, so nothing changes.")]
    [InlineData(0, "All tasks of web will be stopped, so it will be unavailable. The service is kept, and can be scaled up again.")]
    public void Scaling_says_how_many_come_or_go(int replicas, string text)
    {
        var change = Change.OfService(new ChangeRequest("scale", "s", replicas), Web);
        Assert.Equal(text, change.Text);
        Assert.Equal(replicas, change.Spec["Mode"]!["Replicated"]!["Replicas"]!.GetValue<long>());
    }

    [Fact]
    public void A_restart_says_how_the_tasks_follow_each_other()
    {
        var change = Change.OfService(new ChangeRequest("restart", "s"), Web);
        Assert.EndsWith("Tasks are replaced 2 at a time, 10 s apart. Each new task starts before the old one stops.", change.Text, StringComparison.Ordinal);
        Assert.Equal(5UL, change.Spec["TaskTemplate"]!["ForceUpdate"]!.GetValue<ulong>());
    }

    [Fact]
    public void A_single_task_that_restarts_leaves_a_gap()
    {
        var single = Web.DeepClone();
        single["Spec"]!["Mode"]!["Replicated"]!["Replicas"] = 1L;
        single["Spec"]!["UpdateConfig"]!["Order"] = "stop-first";
        Assert.Contains("so the service is briefly unavailable", Change.OfService(new ChangeRequest("restart", "s"), single).Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_rollback_names_what_it_brings_back()
    {
        var change = Change.OfService(new ChangeRequest("rollback", "s"), Web);
        Assert.Contains("image web:2 → web:1", change.Text, StringComparison.Ordinal);
        Assert.EndsWith("rollback=previous&", change.Path, StringComparison.Ordinal);
        var never = Web.DeepClone();
        never.AsObject().Remove("PreviousSpec");
        Assert.Contains("no previous version to roll back to", Assert.Throws<CommandException>(() => Change.OfService(new ChangeRequest("rollback", "s"), never)).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("web:3", "web will be updated to web:3 instead of web:2. Tasks are replaced 2 at a time")]
    [InlineData("web:2", "web will be updated to web:2, as currently published in its registry.")]
    [InlineData("web:2@sha256:ab", "web already uses web:2@sha256:ab, so nothing changes.")]
    public void A_new_image_says_how_it_comes_and_what_becomes_of_failures(string image, string text)
    {
        var change = Change.OfService(new ChangeRequest("image", "s", Image: image), Web);
        Assert.StartsWith(text, change.Text, StringComparison.Ordinal);
        Assert.Equal(image, change.Spec["TaskTemplate"]!["ContainerSpec"]!["Image"]!.GetValue<string>());
        Assert.Throws<CommandException>(() => Change.OfService(new ChangeRequest("image", "s", Image: "web 3"), Web));
    }

    [Theory]
    [InlineData("drain", 7, "h1 gets no new tasks. Its 7 tasks will be stopped, and replicated ones rescheduled on other eligible nodes. It stays a manager.")]
    [InlineData("drain", 0, "h1 gets no new tasks. It has no tasks. It stays a manager.")]
    [InlineData("active", 0, "h1 will accept new tasks again. Tasks on other nodes stay where they are.")]
    public void A_change_of_a_node_says_what_becomes_of_its_tasks(string action, int tasks, string text)
    {
        var change = Change.OfNode(new ChangeRequest(action, "n"), Host, tasks);
        Assert.Equal(text, change.Text);
        Assert.Equal(action, change.Spec["Availability"]!.GetValue<string>());
    }
}
