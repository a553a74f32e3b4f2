using System.Text.Json.Nodes;
using Skep.Docker.Json;
using Skep.Docker.Types;
using Xunit;

namespace Skep.UnitTests.Api.Swarm;

/// <summary>Specs that are read, changed and written back.</summary>
public sealed class GoDocumentTests
{
    [Fact]
    public void A_change_keeps_what_the_types_do_not_know()
    {
        var spec = JsonNode.Parse("""{"Name":"web","New":1,"Labels":{"a":"1","b":"2"},"TaskTemplate":{"New":{"x":[1]},"ContainerSpec":{"Image":"a","New":true}},"Mode":{"Replicated":{"Replicas":2}}}""")!;
        GoDocument.Edit<ServiceSpec>(spec, service =>
        {
            service.TaskTemplate.ContainerSpec!.Image = "b";
            service.TaskTemplate.ForceUpdate++;
            service.Mode.Replicated!.Replicas = 0;
            service.Labels!.Remove("a");
            service.Labels["c"] = "3";
        });
        Assert.Equal("""{"Name":"web","New":1,"Labels":{"b":"2","c":"3"},"TaskTemplate":{"New":{"x":[1]},"ContainerSpec":{"Image":"b","New":true},"ForceUpdate":1},"Mode":{"Replicated":{"Replicas":0}}}""", spec.ToJsonString());
    }

    [Fact]
    public void Labels_that_differ_in_case_stay_apart()
    {
        var spec = JsonNode.Parse("""{"Labels":{"a":"1","A":"2"}}""")!;
        GoDocument.Edit<NodeSpec>(spec, node => node.Labels!.Remove("a"));
        Assert.Equal("""{"Labels":{"A":"2"}}""", spec.ToJsonString());
    }

    [Fact]
    public void What_was_not_there_is_added_and_what_became_empty_goes()
    {
        var spec = JsonNode.Parse("""{"Role":"worker","Availability":"drain","Labels":null}""")!;
        GoDocument.Edit<NodeSpec>(spec, node => (node.Availability, node.Labels) = ("", new() { ["a"] = "1" }));
        Assert.Equal("""{"Role":"worker","Labels":{"a":"1"}}""", spec.ToJsonString());
    }
}
