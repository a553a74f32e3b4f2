using Skep.Docker;
using Skep.Docker.Types;
using Skep.Planning;
using Skep.Planning.Releases;
using Skep.Planning.Specs;
using Task = Skep.Docker.Types.Task;

namespace Skep.UnitTests.Planning;

/// <summary>A cluster of the workers w1 and w2 and the drained managers m1 and m2, for plans of the project shop.</summary>
public abstract class PlanFixture
{
    protected List<Node> Nodes { get; } =
        [Worker("n1", "w1"), Worker("n2", "w2", ("disk", "ssd")), Spare("n3", "m1"), Spare("n4", "m2")];

    protected List<Service> Services { get; } = [];

    protected List<Task> Tasks { get; } = [];

    protected Dictionary<string, VolumeRecord> Records { get; } = [];

    protected Dictionary<string, VolumeSearch> Searches { get; } = [];

    protected Dictionary<string, ResolvedImage> Images { get; } = [];

    protected List<NetworkResource> Networks { get; } = [];

    protected List<Release> Releases { get; } = [];

    protected HashSet<string> Abandoned { get; } = [];

    protected ClusterFacts Cluster => new()
    {
        Services = [.. Services.Where(service => service.Spec.Stack() == "shop")],
        Others = [.. Services.Where(service => service.Spec.Stack() != "shop")],
        Tasks = Tasks.ToLookup(task => task.ServiceID),
        Nodes = Nodes,
        Networks = Networks,
        VolumeRecords = Records,
        VolumeSearches = Searches,
        Images = Images,
        Releases = new(Releases),
    };

    protected static Deployment Project(params WantedService[] services) =>
        new() { Name = "shop", Networks = [], Configs = [], Secrets = [], Services = services, Findings = [] };

    /// <summary>A service that mounts each volume at /NAME.</summary>
    protected static WantedService Wanted(string name, params string[] volumes) => new(name, new()
    {
        Name = name,
        Labels = new() { [Labels.Version] = "v", [DockerLabels.Stack] = "shop" },
        Mode = new() { Replicated = new() { Replicas = 1 } },
        TaskTemplate = new()
        {
            ContainerSpec = new()
            {
                Image = "app:1",
                Mounts = [.. volumes.Select(volume => new Mount { Type = "volume", Source = volume, Target = $"/{volume}", VolumeOptions = new() { Labels = Labels.Of("shop") } })],
            },
        },
    }, new Dictionary<string, Readiness>(), volumes);

    protected static WantedService With(WantedService service, Action<ServiceSpec> change)
    {
        var spec = ServiceSpecs.Copy(service.Spec);
        change(spec);
        return service with { Spec = spec };
    }

    protected static WantedService Placed(WantedService service, string constraint) =>
        With(service, spec => spec.TaskTemplate.Placement = new() { Constraints = [constraint] });

    protected static WantedService WithVariable(WantedService service, string value) => With(service, spec =>
        (spec.TaskTemplate.ContainerSpec!.Env, spec.Labels![Labels.Version]) = ([$"V={value}"], value));

    protected static Node Worker(string id, string hostname, params (string Name, string Value)[] labels) => new()
    {
        ID = id,
        Description = new() { Hostname = hostname },
        Spec = new() { Role = SwarmRole.Worker, Availability = "active", Labels = labels.ToDictionary() },
        Status = new() { State = NodeState.Ready },
    };

    protected static string Refusal(DeployPlan plan) => Xunit.Assert.Single(plan.Refusals).Text;

    protected DeployPlan Plan(params WantedService[] services) => Plan(Project(services));

    protected DeployPlan Plan(Deployment deployment) => Planner.Plan(deployment, Cluster, new() { AbandonedVolumes = Abandoned });

    protected DeployPlan PlanRollback(int number) =>
        Planner.Plan(Releases[number - 1].Content!, Cluster, new() { Restores = Releases[number - 1] });

    /// <summary>Adds a service with one task, running or for a job completed.</summary>
    protected Service Run(ServiceSpec spec, string node = "n1")
    {
        Remove(spec.Name);
        var service = new Service { ID = spec.Name, Spec = ServiceSpecs.Copy(spec) };
        var state = spec.IsJob() ? TaskState.Complete : TaskState.Running;
        Services.Add(service);
        Tasks.Add(new() { ID = $"{spec.Name}.1", ServiceID = spec.Name, Slot = 1, NodeID = node, Spec = ServiceSpecs.Copy(spec.TaskTemplate), DesiredState = state, Status = new() { State = state } });
        return service;
    }

    protected void Remove(string name)
    {
        Services.RemoveAll(service => service.ID == name);
        Tasks.RemoveAll(task => task.ServiceID == name);
    }

    /// <summary>Makes the cluster what a successful deployment leaves.</summary>
    protected void Deploy(params WantedService[] services) => Apply(Plan(services));

    protected void Apply(DeployPlan plan)
    {
        Xunit.Assert.Empty(plan.Refusals);
        foreach (var step in plan.Services.Where(step => step.IsChange))
            Run(step.Spec, step.Node?.Id ?? "n1");
        foreach (var service in plan.Removed)
            Remove(service.ID);
        foreach (var volume in plan.Volumes.Where(volume => volume.NewRecord is not null))
            Records[volume.Name] = volume.NewRecord! with { Id = "id" };
        Releases.AddRange(plan.Adopted);
        Releases.Add(new(
            "shop", Releases.Count + 1)
        { Outcome = Release.Succeeded, Previous = Releases.Count, Content = plan.Record });
    }

    protected void Answer(string volume, string[] found, params string[] missing) =>
        Searches[volume] = new(found.ToHashSet(), missing.ToHashSet());

    private static Node Spare(string id, string hostname)
    {
        var node = Worker(id, hostname, (DockerLabels.Drained, "active"));
        (node.Spec.Role, node.Spec.Availability) = (SwarmRole.Manager, "drain");
        return node;
    }
}
