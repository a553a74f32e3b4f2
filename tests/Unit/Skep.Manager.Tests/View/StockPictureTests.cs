using System.Text.Json;
using Skep.Client.View;
using Skep.Docker;
using Skep.Docker.Types;
using Skep.View;
using Xunit;

namespace Skep.UnitTests.View;

/// <summary>What people are shown of a cluster, from the lists of the Docker API.</summary>
public sealed class StockPictureTests
{
    private static readonly DateTimeOffset Now = new(2026, 12, 1, 12, 0, 0, TimeSpan.Zero);

    [Fact]
    public void A_healthy_cluster_has_no_problems()
    {
        var overview = Picture(tasks: [Task("1", 1), Task("2", 2)]).Overview;
        Assert.Equal("good", overview.Health);
        Assert.Empty(overview.Problems);
        Assert.Equal(new TaskCounts(2, 2, 0, 0), overview.Tasks);
        Assert.Equal("h1", Assert.Single(overview.Managers).Name);
    }

    [Fact]
    public void States_and_roles_are_written_and_read_by_their_names()
    {
        var picture = Picture(tasks: [Task("1", 1, "preparing")], nodeState: "down");
        var nodes = JsonSerializer.Serialize(picture.NodesOf(new()), ViewJson.Default.RowPageNodeRow);
        Assert.Contains("\"State\":\"ready\",\"Availability\":\"active\",\"Manager\":\"leader\"", nodes, StringComparison.Ordinal);
        Assert.Contains("\"State\":\"down\",\"Availability\":\"active\",\"Manager\":\"\"", nodes, StringComparison.Ordinal);
        Assert.Equal([(NodeState.Ready, ManagerRole.Leader), (NodeState.Down, ManagerRole.None)],
            JsonSerializer.Deserialize(nodes, ViewJson.Default.RowPageNodeRow)!.Rows.Select(node => (node.State, node.Manager)));

        var tasks = JsonSerializer.Serialize(picture.TasksOf(new()), ViewJson.Default.RowPageTaskRow);
        Assert.Contains("\"State\":\"preparing\",\"DesiredState\":\"running\"", tasks, StringComparison.Ordinal);
        Assert.Equal(TaskState.Preparing, JsonSerializer.Deserialize(tasks, ViewJson.Default.RowPageTaskRow)!.Rows[0].State);
        var overview = JsonSerializer.Serialize(picture.Overview, ViewJson.Default.Overview);
        Assert.Contains("\"Role\":\"leader\"", overview, StringComparison.Ordinal);
    }

    [Fact]
    public void Tasks_are_sorted_and_found_by_the_names_of_their_states()
    {
        var picture = Picture(tasks: [Task("1", 1), Task("2", 2, "pending"), Task("3", 3, "failed")]);
        Assert.Equal([TaskState.Failed, TaskState.Pending, TaskState.Running],
            picture.TasksOf(new(Sort: "state")).Rows.Select(task => task.State));
        Assert.Equal(TaskState.Pending, Assert.Single(picture.TasksOf(new("pending")).Rows).State);
        Assert.Equal(0, picture.NodesOf(new("none")).Total);
    }

    [Fact]
    public void The_worst_problem_comes_first_and_gives_the_cluster_its_health()
    {
        var overview = Picture(tasks: [Task("1", 1, "rejected", "No such image: x"), Task("2", 1, "rejected", "No such image: x")], nodeState: "down").Overview;
        Assert.Equal("critical", overview.Health);
        Assert.StartsWith("Tasks of web cannot start", overview.Problems[0].Text, StringComparison.Ordinal);
        Assert.Equal("w1 is down.", overview.Problems[1].Text);
    }

    [Fact]
    public void Managers_that_do_not_answer_are_a_problem_and_the_last_lists_stay()
    {
        var overview = Picture(tasks: [Task("1", 1), Task("2", 2)], silence: "The swarm does not have a leader").Overview;
        Assert.Equal("critical", overview.Health);
        Assert.StartsWith("This manager reaches no leader", overview.Problems[0].Text, StringComparison.Ordinal);
        Assert.Equal(2, overview.Tasks.Running);
    }

    [Fact]
    public void A_nearly_full_network_is_a_problem()
    {
        var tasks = Enumerable.Range(1, 12).Select(number => Task($"{number}", number, network: "net")).ToArray();
        // 12 tasks, a virtual address and a node use all that a /28 has but its own three: 13.
        var network = Assert.Single(Picture(tasks: tasks).Networks);
        Assert.Equal((13, 14), (network.Size, network.Used));
        Assert.Contains("docker network create", Picture(tasks: tasks).Overview.Problems[0].Remedy.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_full_network_is_one_problem_whatever_became_of_its_tasks()
    {
        string[] tasks = [.. Enumerable.Range(1, 12).Select(number => Task($"{number}", number, network: "net")), Task("13", 13, "new"), Task("14", 14, "rejected", "node is missing network attachments, ip addresses may be exhausted"), Task("15", 14, "rejected", "node is missing network attachments, ip addresses may be exhausted")];
        Assert.Equal("The network front (10.0.1.0/28) is full: a task of web cannot get an address.",
            Assert.Single(Picture(tasks: tasks).Overview.Problems).Text);
    }

    [Fact]
    public void One_node_or_service_is_found_by_its_id()
    {
        var picture = Picture(tasks: []);
        Assert.Equal(picture.Nodes[1], Assert.Single(picture.NodesOf(new RowQuery(Node: picture.Nodes[1].Id)).Rows));
        Assert.Empty(picture.ServicesOf(new RowQuery(Service: "other")).Rows);
    }

    [Fact]
    public void Lists_are_filtered_and_paged()
    {
        var picture = Picture(tasks: [.. Enumerable.Range(1, 30).Select(number => Task($"{number}", number, number % 10 == 0 ? "failed" : "running"))]);
        var page = picture.TasksOf(new RowQuery(Skip: 10, Take: 5));
        Assert.Equal(30, page.Total);
        Assert.Equal(["web.11", "web.12", "web.13", "web.14", "web.15"], page.Rows.Select(task => task.Name));
        Assert.Equal(["web.10", "web.20", "web.30"], picture.TasksOf(new RowQuery(Faults: true)).Rows.Select(task => task.Name));
        Assert.Equal(["web.20"], picture.TasksOf(new RowQuery("failed web.2")).Rows.Select(task => task.Name));
        Assert.Equal(27, picture.TasksOf(new RowQuery("-failed")).Total);
        Assert.Equal(["web.30", "web.29", "web.28"], picture.TasksOf(new RowQuery(Sort: "-name", Take: 3)).Rows.Select(task => task.Name));
        Assert.Equal(["web.10", "web.20"], picture.TasksOf(new RowQuery(Sort: "state", Take: 2)).Rows.Select(task => task.Name));
        Assert.Equal("w1", Assert.Single(picture.NodesOf(new RowQuery("site=b")).Rows).Name);
    }

    [Fact]
    public void The_map_groups_nodes_by_a_label_and_those_without_it_come_last() =>
        Assert.Equal([("b", "w1"), ("", "h1")], Picture(tasks: []).MapBy("site").Select(group => (group.Name, group.Nodes[0].N)));

    [Fact]
    public void Two_tasks_that_write_to_one_volume_are_a_warning()
    {
        var picture = Picture(tasks: [Task("1", 1), Task("2", 2)], mounts: """{"Type":"volume","Source":"data"}""");
        Assert.Contains(picture.Why("s"), problem =>
            problem.Text.StartsWith("Several tasks of web write to data on w1", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("web:1", "good")]
    [InlineData("registry.example.com:5000/postgres:17", "warning")]
    public void Only_a_database_with_two_writers_is_unhealthy(string image, string health)
    {
        var picture = Picture(tasks: [Task("1", 1), Task("2", 2)], mounts: """{"Type":"volume","Source":"data"}""", image: image);
        Assert.Equal(health, picture.Overview.Health);
        Assert.Single(picture.Why("s"), problem => problem.Cause.Name == "two-writers");
    }

    private static StockPicture Picture(
        string[] tasks, string nodeState = "ready", string silence = "", string mounts = "", string image = "web:1") => new(
        new StockLists(
            DockerObject.Parse<Info>("""{"NodeID":"m","ControlAvailable":true,"Cluster":{"ID":"c"},"RemoteManagers":[{"NodeID":"m","Addr":"10.0.0.1:2377"}]}"""),
            DockerObject.List<Node>($$$"""
                [{"ID":"m","Version":{"Index":5},"Spec":{"Availability":"active"},"Description":{"Hostname":"h1"},"Status":{"State":"ready","Addr":"10.0.0.1"},"ManagerStatus":{"Leader":true,"Reachability":"reachable","Addr":"10.0.0.1:2377"}},
                 {"ID":"w","Version":{"Index":6},"Spec":{"Availability":"active","Labels":{"site":"b"}},"Description":{"Hostname":"w1"},"Status":{"State":"{{{nodeState}}}","Addr":"10.0.0.2"}}]
                """),
            DockerObject.List<Service>($$$$"""
                [{"ID":"s","Version":{"Index":9},"UpdatedAt":"2026-12-01T08:00:00.123456789Z","Spec":{"Name":"web","TaskTemplate":{"ContainerSpec":{"Image":"{{{{image}}}}@sha256:0","Mounts":[{{{{mounts}}}}]},"Networks":[{"Target":"net"}]},"Mode":{"Replicated":{"Replicas":2}}},
                  "Endpoint":{"VirtualIPs":[{"NetworkID":"net","Addr":"10.0.1.2/28"}]}}]
                """),
            DockerObject.List<Docker.Types.Task>($"[{string.Join(',', tasks)}]"),
            DockerObject.List<NetworkResource>("""[{"Id":"net","Name":"front","Driver":"overlay","Scope":"swarm","IPAM":{"Config":[{"Subnet":"10.0.1.0/28"}]}}]""")),
        silence, Now);

    private static string Task(string id, int slot, string state = "running", string error = "", string network = "none") => $$$"""
        {"ID":"{{{id}}}","Version":{"Index":7},"CreatedAt":"2026-12-01T11:00:00Z","ServiceID":"s","NodeID":"w","Slot":{{{slot}}},"Spec":{"ContainerSpec":{"Image":"web:1@sha256:0"}},
         "Status":{"Timestamp":"2026-12-01T11:59:00Z","State":"{{{state}}}","Err":"{{{error}}}"},"DesiredState":"running","NetworksAttachments":[{"Network":{"ID":"{{{network}}}"},"Addresses":["10.0.1.3/28"]}]}
        """;
}
