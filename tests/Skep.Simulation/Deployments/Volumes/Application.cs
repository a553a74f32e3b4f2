using System.Text.Json.Nodes;
using Skep.Docker;
using Skep.Simulation.Deployments.Cluster;

namespace Skep.Simulation.Deployments.Volumes;

/// <summary>Two services as docker stack deploy makes them, which write all the time. They may share a volume.</summary>
internal sealed class Application(VolumeWorld world)
{
    public const string Project = "app";

    private readonly SimulatedCluster _cluster = world.Cluster;
    private int _writes;

    public static IReadOnlyList<string> Volumes { get; } = ["app_data", "app_uploads"];

    /// <summary>Says which containers crash a few seconds after their start, when they have written.</summary>
    public Func<Container, bool> Crashes { get; set; } = _ => false;

    public IEnumerable<Container> Running => _cluster.Containers.Where(container => container.IsRunning && container.Volumes.Count > 0);

    public bool Runs => _cluster.ServicesOf(Project)
        .All(service => Running.Any(container => container.Task.Spec.ServiceId == service.Id && container.IsWanted));

    public async Task StartAsync()
    {
        _cluster.ContainerStarting += OnStarting;
        var isShared = _cluster.Random.Next(2) == 0;
        var first = _cluster.Hosts[1];
        await CreateAsync("db", first, [Volumes[0]]);
        await CreateAsync("web", isShared ? first : _cluster.Hosts[2], isShared ? Volumes : [Volumes[1]]);
        _cluster.Loop.Start(async () =>
        {
            while (true)
            {
                await _cluster.Loop.Delay(_cluster.Between(0.2, 6));
                foreach (var copy in Running.SelectMany(container => container.Volumes))
                    world.Referee.Acknowledge(copy, $"w{++_writes}");
            }
        });
    }

    /// <summary>The volumes that are moved and restored together with this one.</summary>
    public IReadOnlyList<string> GroupOf(string volume) =>
        _cluster.ServicesOf(Project).Any(service => service.Spec.Task.Container.Mounts.Count > 1) ? Volumes : [volume];

    private void OnStarting(Container container)
    {
        foreach (var copy in container.Volumes)
            world.Referee.Acknowledge(copy, container.Task.Id);
        if (container.Volumes.Count == 0 || !Crashes(container))
            return;
        _cluster.Loop.After(_cluster.Between(0.2, 1.5), () =>
        {
            if (!container.IsRunning)
                return;
            container.Kill();
            container.Report();
        });
    }

    private async Task CreateAsync(string name, SimulatedHost host, IReadOnlyList<string> volumes)
    {
        foreach (var volume in volumes)
            world.Referee.Acknowledge(host.EnsureVolume(volume), SimulatedDisks.Bulk);
        var constraint = _cluster.Random.Next(2) == 0 ? $"node.hostname=={host.Name}" : $"node.id=={host.NodeId}";
        var mounts = volumes.Select(volume => $$"""{ "Type": "volume", "Source": "{{volume}}", "Target": "/{{volume}}" }""");
        var spec = JsonNode.Parse($$"""
            {
              "Name": "{{Project}}_{{name}}",
              "Labels": {
                "{{DockerLabels.Stack}}": "{{Project}}",
                "skep.backup": "*/4 * * * *",
                "skep.backup.keep": "2",
                "skep.backup.verify": "never"
              },
              "Mode": { "Replicated": { "Replicas": 1 } },
              "TaskTemplate": {
                "Placement": { "Constraints": ["{{constraint}}"] },
                "ContainerSpec": { "Image": "{{Registry.Server}}:1", "Mounts": [{{string.Join(',', mounts)}}] }
              }
            }
            """)!.ToJsonString();
        _cluster.Trace.Note($"docker stack deploy {spec}");
        await world.Api.SendAsync(new("POST", "/services/create", spec));
    }
}
