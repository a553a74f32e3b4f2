using System.Text.Json.Nodes;
using Skep.Docker;
using Skep.Simulation.Deployments.Cluster;

namespace Skep.Simulation.Deployments.Nodes;

/// <summary>Services as docker stack deploy makes them: without pins, releases and volume records.</summary>
internal sealed class PlainStacks(SimulatedCluster cluster, InMemoryApi api)
{
    private const string Stack = "plain";

    private int _count;

    public Task CreateAsync()
    {
        var (name, replicas) = ($"{Stack}_s{++_count}", cluster.Random.Next(1, 4));
        var spec = cluster.Random.Next(8) switch
        {
            0 or 1 => Spec(name, 1, volume: name),
            2 => Spec(name, replicas, volume: name),
            3 => Spec(name, replicas, volume: $"{name}-{{{{.Task.Slot}}}}"),
            4 => Spec(name, replicas: null, volume: cluster.Random.Next(3) == 0 ? name : null),
            5 => Spec(name, replicas, volume: null),
            _ => Spec(name, replicas, volume: null, order: "start-first"),
        };
        cluster.Trace.Note($"docker stack deploy {spec.ToJsonString()}");
        return api.SendAsync(new("POST", "/services/create", spec.ToJsonString()));
    }

    /// <summary>Scales a service to 0 or removes it. Either deletes its tasks, and leaves its volumes.</summary>
    public async Task StopAsync()
    {
        if (cluster.ServicesOf(Stack).ToList() is not { Count: > 0 } services)
            return;
        var service = services[cluster.Random.Next(services.Count)];
        var (path, removes) = ($"/services/{service.Id}", service.Spec.Replicated is null || cluster.Random.Next(2) == 0);
        cluster.Trace.Note($"docker service {(removes ? "rm" : "scale to 0")} {service.Spec.Annotations.Name}");
        if (removes)
        {
            await api.SendAsync(new("DELETE", path));
            return;
        }
        var found = JsonNode.Parse((await api.SendAsync(new("GET", path))).Body)!;
        found["Spec"]!["Mode"]!["Replicated"]!["Replicas"] = 0;
        await api.SendAsync(new("POST", $"{path}/update?version={found["Version"]!["Index"]}", found["Spec"]!.ToJsonString()));
    }

    /// <param name="replicas">Null for a global service.</param>
    private static JsonNode Spec(string name, int? replicas, string? volume, string order = "stop-first") => JsonNode.Parse($$"""
        {
          "Name": "{{name}}",
          "Labels": { "{{DockerLabels.Stack}}": "{{Stack}}" },
          "Mode": {{(replicas is null ? """{ "Global": {} }""" : $$"""{ "Replicated": { "Replicas": {{replicas}} } }""")}},
          "UpdateConfig": { "Parallelism": 1, "Order": "{{order}}" },
          "TaskTemplate": {
            "Placement": {},
            "ContainerSpec": {
              "Image": "{{Registry.Server}}:1",
              "Mounts": [{{(volume is null ? "" : $$"""{ "Type": "volume", "Source": "{{volume}}", "Target": "/data" }""")}}]
            }
          }
        }
        """)!;
}
