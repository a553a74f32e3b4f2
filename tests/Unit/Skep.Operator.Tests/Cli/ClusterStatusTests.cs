using Skep.Cli;
using Skep.Docker.Types;
using Skep.Operations.Monitoring;
using Skep.Planning.Projects;
using Skep.View;
using Xunit;

namespace Skep.UnitTests.Cli;

public sealed class ClusterStatusTests
{
    private static readonly IReadOnlyList<Node> Nodes = DockerObject.List<Node>("""
        [{"Description":{"Hostname":"h2"},"Status":{"State":"down"},"Spec":{"Availability":"active"}},
         {"Description":{"Hostname":"h1"},"Status":{"State":"ready"},"Spec":{"Availability":"drain"},"ManagerStatus":{"Leader":true,"Reachability":"reachable"}}]
        """);

    [Theory]
    [InlineData("ready unknown unknown", false, 2)]
    [InlineData("ready unknown unknown", true, 0)]
    [InlineData("ready unknown down", false, 0)]
    public void Evictions_are_paused_for_nodes_that_fell_silent_together(string states, bool isStock, int silent)
    {
        var nodes = states.Split(' ').Select(state => new Node
        {
            Description = new() { Hostname = "h" },
            Status = new()
            {
                State = Enum.Parse<Docker.NodeState>(state, ignoreCase: true),
                Message = Docker.SilentNodes.MessagePrefix,
            },
        });
        Assert.Equal(silent, new ClusterStatus(nodes, [], [], Addresses.None) { HasStockManagers = isStock }.Silent.Count);
    }

    [Theory]
    [InlineData("healthy", true, "Healthy[/]: every service has all its tasks")]
    [InlineData("healthy", false, "Healthy[/]; some tasks are starting")]
    [InlineData("sites", true, "2 problems[/]")]
    [InlineData("unknown", false, "Health is unknown[/]; some services are missing tasks")]
    public void The_last_line_is_the_verdict(string scene, bool isWhole, string line) =>
        Assert.EndsWith(line, StatusCommand.LastLine(Sample.Scenes.Make(scene).Overview, isWhole), StringComparison.Ordinal);

    [Fact]
    public void Nodes_and_services_are_counted()
    {
        var status = new ClusterStatus(Nodes, DockerObject.List<Service>("""[{"Spec":{"Name":"web"},"ServiceStatus":{"RunningTasks":5,"DesiredTasks":6}}]"""), [new("reporting faults", "", 2, "chat does not answer", null)], Addresses.None);
        var expected = """
            {"nodes":2,"nodes_ready":1,"untrusted_nodes":0,"nodes_awaiting_approval":0,"managers":1,"leader":"h1",
            "services":[{"name":"web","running":5,"desired":6,"addresses":[]}],"replicated_volumes":[],"whole":false,"paused":false,
            "repositories":[],"evictions_paused":false,
            "errands":[{"name":"reporting faults","progress":"","failures":2,"reason":"chat does not answer"}]}
            """;
        Assert.Equal(expected.ReplaceLineEndings(""), StatusJson.Of(status).ToJsonString());
    }

    [Fact]
    public void Stock_managers_follow_no_repository()
    {
        var blog = Wire.FollowedRepository.Of(new()
        {
            Name = "skep-follow-blog",
            Labels = { ["skep.follow"] = "/srv/blog#main", ["skep.follow.state"] = "deployed" },
        })!;
        var status = new ClusterStatus(Nodes, [], [], Addresses.None) { Followed = [blog], HasStockManagers = true };

        Assert.StartsWith("blog is not deployed from /srv/blog#main", status.Describe(blog), StringComparison.Ordinal);
        Assert.Equal("inactive", (string?)StatusJson.Of(status)["repositories"]![0]!["state"]);
    }

    [Fact]
    public void A_cluster_without_services_is_whole()
    {
        Assert.True(new ClusterStatus(Nodes, [], [], Addresses.None).IsWhole);
    }

    [Theory]
    [InlineData("""{"ReplicatedJob":{"MaxConcurrent":1,"TotalCompletions":1}}""", 1, true)]
    [InlineData("""{"ReplicatedJob":{"MaxConcurrent":1,"TotalCompletions":1}}""", 0, false)]
    [InlineData("""{"ReplicatedJob":{"MaxConcurrent":1,"TotalCompletions":3}}""", 2, false)]
    [InlineData("""{"GlobalJob":{}}""", 1, true)]
    public void A_completed_job_misses_no_tasks(string mode, int completed, bool isWhole)
    {
        var services = DockerObject.List<Service>(
            $$"""[{"Spec":{"Name":"job","Mode":{{mode}} },"ServiceStatus":{"DesiredTasks":1,"CompletedTasks":{{completed}} } }]""");
        Assert.Equal(isWhole ? 0ul : 1ul, new ClusterStatus(Nodes, services, [], Addresses.None).Services[0].Desired);
    }

    [Fact]
    public void The_service_of_a_killed_run_misses_no_tasks()
    {
        var left = new Service { Spec = OneOff.SpecOf(new() { Name = "web", TaskTemplate = new() { ContainerSpec = new() } }, "1", null) };
        left.ServiceStatus = new() { DesiredTasks = 1 };
        Assert.Equal(0ul, new ClusterStatus(Nodes, [left], [], Addresses.None).Services[0].Desired);
    }
}
