using Skep.Docker.Types;
using Skep.Operations.Monitoring;
using Xunit;

namespace Skep.UnitTests.Monitor;

/// <summary>What the tasks and events of stock managers tell of the past.</summary>
public sealed class StockHistoryTests
{
    [Fact]
    public void Tasks_tell_of_failures_and_moves()
    {
        var tasks = DockerObject.List<Docker.Types.Task>("""
            [{"ID":"b","ServiceID":"s","Slot":1,"NodeID":"n2","CreatedAt":"2026-12-01T12:05:00Z","Status":{"State":"running","Timestamp":"2026-12-01T12:05:01Z"}},
             {"ID":"a","ServiceID":"s","Slot":1,"NodeID":"n1","CreatedAt":"2026-12-01T12:00:00Z","Status":{"State":"failed","Timestamp":"2026-12-01T12:04:59Z","Err":"task: non-zero exit (1)"}}]
            """);
        var services = DockerObject.List<Service>("""[{"ID":"s","Spec":{"Name":"web"}}]""");
        var nodes = DockerObject.List<Node>("""[{"ID":"n1","Description":{"Hostname":"h1"}},{"ID":"n2","Description":{"Hostname":"h2"}}]""");
        Assert.Equal(["task web.1 failed on h1: task: non-zero exit (1)", "task web.1 moved from h1 to h2"], StockHistory.OfTasks(tasks, services, nodes).Select(entry => entry.Describe()));
    }

    [Theory]
    [InlineData("shop.lease", "update", true)]
    [InlineData("shop.lease", "create", false)]
    [InlineData("shop.release", "update", false)]
    public void Renewals_of_leases_are_left_out(string name, string action, bool isLeftOut) => Assert.Equal(isLeftOut,
        StockHistory.IsLeaseRenewal(new() { Type = "config", Action = action, Actor = new() { Attributes = new() { ["name"] = name } } }));

    [Fact]
    public void Events_tell_what_changed()
    {
        var entry = StockHistory.OfEvent(DockerObject.Parse<EventMessage>("""{"Type":"service","Action":"update","Actor":{"ID":"s","Attributes":{"name":"web","replicas.old":"1","replicas.new":"3"}},"scope":"swarm","timeNano":1764590400123456789}"""));
        Assert.Equal(("service web updated: replicas 1 → 3", "web"), (entry.Describe(), entry.Service));
        Assert.Equal(new DateTimeOffset(2025, 12, 1, 12, 0, 0, 123, TimeSpan.Zero), entry.At, TimeSpan.FromMilliseconds(1));
    }
}
