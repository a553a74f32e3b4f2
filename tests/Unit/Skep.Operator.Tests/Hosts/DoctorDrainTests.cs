using Skep.Docker.Types;
using Skep.Hosts.Doctor;
using Skep.Planning.Nodes;
using Xunit;
using SwarmTask = Skep.Docker.Types.Task;

namespace Skep.UnitTests.Hosts;

/// <summary>What the doctor advises, and --fix does, about a manager m1 that runs a task although there is a worker.</summary>
public sealed class DoctorDrainTests
{
    private const string Volume = """{"Type":"volume","Source":"db_data","Target":"/data"}""";

    private static readonly IReadOnlyList<Node> Nodes = [.. DockerObject.List<Node>("""
        [{"ID":"n1","Spec":{"Role":"manager"},"Description":{"Hostname":"m1"},"Status":{"State":"ready"}},
         {"ID":"n2","Spec":{"Role":"worker"},"Description":{"Hostname":"w1"},"Status":{"State":"ready"}}]
        """)];

    [Theory]
    [InlineData(Volume)]
    [InlineData("""{"Type":"volume","Source":"db_data","Target":"/data","ReadOnly":true}""")]
    public void A_volume_is_named_with_the_command_that_moves_it(string mount)
    {
        var finding = AssertNoDrain(Examine([Service(mount)], [Task(mount)]), "volume db_data of db");
        Assert.StartsWith("skep node empty m1", finding.Remedy, StringComparison.Ordinal);
    }

    /// <summary>skep node empty would drain the node and leave these behind.</summary>
    [Theory]
    [InlineData("""{"Type":"bind","Source":"/srv/db","Target":"/data"}""", "bind mount /srv/db of db")]
    [InlineData("""{"Type":"volume","Target":"/data"}""", "anonymous volume /data of db")]
    public void Data_that_skep_cannot_move_must_be_moved_by_hand_first(string mount, string name)
    {
        var finding = AssertNoDrain(Examine([Service(mount)], [Task(mount)]), name);
        Assert.StartsWith($"move {name} by hand", finding.Remedy, StringComparison.Ordinal);
        Assert.Contains("skep node empty m1", finding.Remedy, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("""{"Type":"bind","Source":"/var/run/docker.sock","Target":"/var/run/docker.sock"}""")]
    [InlineData("""{"Type":"bind","Source":"/etc/localtime","Target":"/etc/localtime","ReadOnly":true}""")]
    [InlineData("""{"Type":"tmpfs","Target":"/tmp"}""")]
    [InlineData("""{"Type":"cluster","Source":"shared","Target":"/data"}""")]
    [InlineData("""{"Type":"volume","Source":"v","VolumeOptions":{"DriverConfig":{"Options":{"type":"nfs"}}}}""")]
    public void A_manager_without_local_data_is_drained(string mount) => AssertDrain(Examine([Service(mount)], [Task(mount)]));

    [Fact]
    public void Only_the_agents_among_Skeps_own_services_do_not_count()
    {
        AssertDrain(Examine([Service(Volume, stack: "skep-monitor", mode: "Global")], [Task(Volume)]));
        AssertNoDrain(Examine([Service(Volume, stack: "skep-monitor")], [Task(Volume)]), "db_data");
        AssertNoDrain(Examine([Service(Volume, mode: "Global")], [Task(Volume)]), "db_data");
    }

    [Fact]
    public void A_task_between_two_runs_still_has_its_data_there() =>
        AssertNoDrain(Examine([Service(Volume)], [Task(Volume, state: "complete")]), "db_data");

    [Fact]
    public void A_task_that_was_replaced_on_another_node_does_not_count() =>
        AssertDrain(Examine([Service(Volume)], [Task(Volume, state: "shutdown"), Task(Volume, node: "n2", day: 2)]));

    [Fact]
    public void A_task_whose_replacement_has_no_node_yet_counts() =>
        AssertNoDrain(Examine([Service(Volume)], [Task(Volume, state: "failed"), Task(Volume, "", "pending", day: 2)]), "db_data");

    [Fact]
    public void The_mounts_of_the_task_count_while_its_service_is_being_updated() =>
        AssertNoDrain(Examine([Service("")], [Task(Volume)]), "db_data");

    [Fact]
    public void Nothing_is_drained_if_the_tasks_or_services_could_not_be_read()
    {
        Assert.Empty(Examine([Service(Volume)], null));
        Assert.Empty(Examine(null, [Task(Volume)]));
    }

    private static Finding AssertNoDrain(IEnumerable<Finding> findings, string data)
    {
        var finding = Assert.Single(findings);
        Assert.Null(finding.Repair);
        Assert.DoesNotContain("--availability", finding.Remedy, StringComparison.Ordinal);
        Assert.Contains(data, finding.Problem, StringComparison.Ordinal);
        return finding;
    }

    private static void AssertDrain(IEnumerable<Finding> findings) => Assert.Equal(new Repair.Drain("n1"), Assert.Single(findings).Repair);

    private static IEnumerable<Finding> Examine(Service[]? services, SwarmTask[]? tasks) => ManagerChecks.Drained(new Examination
    {
        Now = DateTimeOffset.UnixEpoch,
        Cluster = ClusterFacts.From(Nodes, services, tasks, null, null,
            new NodeAssessment(new(Nodes, services ?? [], tasks ?? [])).DataOn(Nodes[0]).ToLookup(_ => Nodes[0].ID)),
    });

    private static Service Service(string mount, string stack = "shop", string mode = "Replicated") => DockerObject.List<Service>($$"""
        [{"ID":"s1","Spec":{"Name":"db","Labels":{"com.docker.stack.namespace":"{{stack}}"},"Mode":{"{{mode}}":{} },
          "TaskTemplate":{"ContainerSpec":{"Mounts":[{{mount}}]} } } }]
        """).Single();

    private static SwarmTask Task(string mount, string node = "n1", string state = "running", int day = 1) => DockerObject.List<SwarmTask>($$"""
        [{"ServiceID":"s1","Slot":1,"NodeID":"{{node}}","CreatedAt":"2026-12-0{{day}}T00:00:00Z","Status":{"State":"{{state}}"},
          "Spec":{"ContainerSpec":{"Mounts":[{{mount}}]} } }]
        """).Single();
}
