using Xunit;

namespace Skep.UnitTests.Compose;

/// <summary>The translation of a service that opts in to untrusted nodes.</summary>
public sealed class UntrustedServiceTests
{
    private const string Service = """
        "image": "search:1", "deploy": { "placement": { "constraints": ["node.labels.skep.untrusted==true"] } }
        """;

    private readonly FakeProject _project = new FakeProject().Add("search.conf");

    [Fact]
    public void It_leaves_the_default_network_and_keeps_no_volume_of_its_image()
    {
        _project.Declare("search:1", "/cache");
        var deployment = _project.Translate($$""" "search": { {{Service}}, "networks": { "default": null } }""");
        var task = Assert.Single(deployment.Services).Spec.TaskTemplate;
        Assert.DoesNotContain(deployment.Findings, finding => finding.IsRefusal);
        Assert.Empty(task.Networks ?? []);
        Assert.Null(task.ContainerSpec!.Mounts);
    }

    [Fact]
    public void A_job_is_retried_because_its_node_may_vanish()
    {
        var job = Service.Replace("\"placement\"", "\"mode\": \"replicated-job\", \"placement\"", StringComparison.Ordinal);
        var policy = Assert.Single(_project.Translate($$""" "search": { {{job}} }""").Services).Spec.TaskTemplate.RestartPolicy!;
        Assert.Equal(("on-failure", 3UL), (policy.Condition, policy.MaxAttempts));
    }

    [Theory]
    [InlineData("./search.conf:/search.conf:ro", "configs or files of the project")]
    [InlineData("/mnt/data:/data", "data in volumes or host folders, such as /mnt/data")]
    public void A_refusal_names_what_is_private(string mount, string expected)
    {
        var deployment = _project.Translate($$""" "search": { {{Service}}, "volumes": [{{FakeProject.Bind(mount)}}] }""");
        Assert.EndsWith(expected, Assert.Single(deployment.Findings, finding => finding.IsRefusal).Text, StringComparison.Ordinal);
    }
}
