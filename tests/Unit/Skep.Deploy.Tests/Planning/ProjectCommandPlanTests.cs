using Skep.Docker;
using Skep.Docker.Types;
using Skep.Planning;
using Skep.Planning.Projects;
using Skep.Planning.Specs;
using Xunit;

namespace Skep.UnitTests.Planning;

/// <summary>The decisions of skep ps, run, restart and down.</summary>
public sealed class ProjectCommandPlanTests : PlanFixture
{
    [Fact]
    public void Ps_hides_companions_and_replaced_tasks_and_shows_a_completed_service()
    {
        Run(Wanted("web").Spec);
        Tasks.Add(new()
        {
            ID = "old",
            ServiceID = "web",
            Slot = 1,
            DesiredState = TaskState.Shutdown,
            Status = new() { State = TaskState.Shutdown },
        });
        Run(Labelled(Wanted("files"), VolumeLabels.FilesFor, "web").Spec);
        Run(Scaled(Labelled(Wanted("seed"), Labels.Completed, "true"), 0).Spec);
        Run(Scaled(Wanted("idle"), 0).Spec);
        Tasks.RemoveAll(task => task.ServiceID is "seed" or "idle");

        string[] Rows(bool all) => [.. ProjectTask.Of(Services, Cluster.Tasks, all).Select(row => $"{row.Name} {row.State}")];
        Assert.Equal(["idle stopped", "seed completed", "web.1 running"], Rows(all: false));
        Assert.Contains("web.1 shutdown", Rows(all: true));
    }

    [Fact]
    public void Only_the_last_run_of_a_job_is_listed()
    {
        Run(Wanted("job").Spec);
        Tasks.Clear();
        foreach (var run in (ulong[])[1, 2])
        {
            Tasks.Add(new()
            {
                ServiceID = "job",
                NodeID = $"n{run}",
                JobIteration = new() { Index = run },
                Status = new() { State = TaskState.Complete },
            });
        }
        Assert.Equal("n2", Assert.Single(ProjectTask.Of(Services, Cluster.Tasks, all: false)).Task!.NodeID);
        Assert.Equal(2, ProjectTask.Of(Services, Cluster.Tasks, all: true).Count);
    }

    [Fact]
    public void A_one_off_container_has_no_name_port_or_label_of_its_service_and_no_image_volume()
    {
        var service = With(Wanted("db", "data"), spec =>
        {
            spec.Labels!["skep.ports"] = "example.test:80/https";
            spec.EndpointSpec = new() { Ports = [new() { PublishedPort = 80, TargetPort = 80 }] };
            spec.TaskTemplate.Networks = [new() { Target = "net", Aliases = ["database"] }];
            var container = spec.TaskTemplate.ContainerSpec!;
            (container.Hostname, container.Labels) = ("database", new() { ["traefik.enable"] = "true" });
            container.Hosts = ["127.0.0.1 database", "192.0.2.1 mail"];
            container.Mounts!.Add(ImageVolume());
        }).Spec;

        var spec = OneOff.SpecOf(service, "abc", "n2");

        var container = spec.TaskTemplate.ContainerSpec!;
        Assert.Equal([OneOff.ProjectLabel, OneOff.ServiceLabel], spec.Labels!.Keys);
        Assert.Empty(spec.PublishedPorts());
        Assert.Equal(("net", null), spec.TaskTemplate.Networks!.Select(network => (network.Target, network.Aliases)).Single());
        Assert.Equal(("", null), (container.Hostname, container.Labels));
        Assert.Equal(["192.0.2.1 mail"], container.Hosts);
        Assert.Equal(["data", ""], spec.Mounts().Select(mount => mount.Source));
        Assert.Equal("n2", spec.PinnedNode());
    }

    [Fact]
    public void A_one_off_container_runs_where_the_data_is()
    {
        var service = Run(Wanted("db", "data").Spec, "n1");
        (Tasks[0].DesiredState, Tasks[0].Status.State) = (TaskState.Shutdown, TaskState.Complete);
        Assert.Equal("n1", OneOff.NodeFor(service.Spec, Tasks, Records, preferred: "n3"));

        Records["data"] = new("data", "id", "n2", "w2");
        Assert.Equal("n2", OneOff.NodeFor(service.Spec, Tasks, Records, preferred: "n3"));
        Assert.Null(OneOff.NodeFor(Wanted("web").Spec, Tasks, Records, preferred: "n3"));
    }

    [Theory]
    [InlineData(null, null, "entry default")]
    [InlineData(null, "given", "entry given")]
    [InlineData("own", null, "own")]
    [InlineData("own", "given", "own given")]
    [InlineData("", "given", "given")]
    public void A_command_replaces_the_images_as_in_docker(string? entrypoint, string? command, string executed)
    {
        var container = new ContainerSpec { Command = entrypoint is null ? null : [entrypoint], Args = command is null ? null : [command] };
        Assert.Equal(executed, string.Join(' ', OneOff.CommandOf(container, ["entry"], ["default"])));
    }

    [Fact]
    public void A_restart_leaves_out_what_has_no_tasks_and_refuses_a_service_whose_node_is_down()
    {
        Deploy(Wanted("db", "data"), Wanted("web"), Scaled(Wanted("idle"), 0), Labelled(Wanted("files"), VolumeLabels.FilesFor, "web"));
        Assert.Equal(["db", "web"], RestartPlan.Of("shop", [], Cluster).Services.Select(step => step.Name));
        Assert.Contains("scaled to 0", Refusal(RestartPlan.Of("shop", ["idle"], Cluster)), StringComparison.Ordinal);

        Nodes[0].Status.State = NodeState.Down;
        Assert.Contains("its node w1 is down", Refusal(RestartPlan.Of("shop", [], Cluster)), StringComparison.Ordinal);
    }

    [Fact]
    public void Down_finds_old_copies_and_image_volumes_also_when_the_services_are_gone()
    {
        Deploy(With(Wanted("db", "data"), spec => spec.TaskTemplate.ContainerSpec!.Mounts!.Add(ImageVolume())));
        Remove("db");
        Answer("data", ["n1", "n2"]);
        Answer("cache-1", ["n2"], "n1");

        var copies = Volumes().SelectMany(volume => volume.Copies, (volume, copy) => (volume.Name, copy.Hostname, copy.IsCertain));
        Assert.Equal([("cache-1", "w2", false), ("data", "w1", true), ("data", "w2", false)], copies);
        Assert.All(Volumes(), volume => Assert.Null(volume.KeptBecause));
    }

    [Fact]
    public void Down_keeps_a_volume_that_has_become_external_or_that_a_removed_project_would_come_back_to()
    {
        Deploy(Wanted("db", "data", "shared"));
        Deploy(With(Wanted("db", "data", "shared"), spec => spec.Mounts()[0].VolumeOptions = null));
        var blog = Releases[0] with { Project = "blog", Content = Project(Wanted("blog_web", "shared")) };

        Assert.Equal(["it is external", "the project blog uses it"],
            ProjectVolume.Of("shop", Cluster, [.. Releases, blog]).Select(volume => volume.KeptBecause));
    }

    [Fact]
    public void Down_says_that_the_volume_of_a_removed_service_stays()
    {
        Deploy(Wanted("db", "data"), Wanted("web"));
        Deploy(Wanted("web"));
        Assert.Equal("only an earlier release uses it", Assert.Single(Volumes()).KeptBecause);
    }

    private static WantedService Labelled(WantedService service, string label, string value) =>
        With(service, spec => spec.Labels![label] = value);

    private static WantedService Scaled(WantedService service, ulong replicas) =>
        With(service, spec => spec.Mode.Replicated!.Replicas = replicas);

    private static Mount ImageVolume() => new()
    {
        Type = "volume",
        Source = "cache-{{.Task.Slot}}",
        Target = "/cache",
        VolumeOptions = new() { Labels = new() { [VolumeLabels.Unprotected] = "true" } },
    };

    private IReadOnlyList<ProjectVolume> Volumes() => ProjectVolume.Of("shop", Cluster, Releases);
}
