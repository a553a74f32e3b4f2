using System.Text.Json.Nodes;
using Skep.Docker;
using Skep.Simulation.Deployments.Cluster;

namespace Skep.Simulation.Deployments.Users;

/// <summary>An operator with the docker command, which knows nothing of releases, leases and volume records.</summary>
internal sealed class PlainDocker(SimulatedCluster cluster, InMemoryApi api)
{
    public async Task RemoveStackAsync()
    {
        Note("stack rm");
        var filters = Uri.EscapeDataString($$"""{"label":["{{DockerLabels.Stack}}={{ComposeFile.Stack}}"]}""");
        foreach (var kind in (string[])["services", "secrets", "configs", "networks"])
        {
            foreach (var item in (await GetAsync($"/{kind}?filters={filters}")).AsArray())
                await api.SendAsync(new("DELETE", $"/{kind}/{item!["ID"] ?? item["Id"]}"));
        }
    }

    public Task RemoveNodeAsync(string nodeId)
    {
        Note("node rm");
        return api.SendAsync(new("DELETE", $"/nodes/{nodeId}?force=1"));
    }

    public Task SetAvailabilityAsync(SimulatedHost host, string availability)
    {
        Note($"node update --availability {availability} {host.Name}");
        return UpdateAsync($"/nodes/{host.NodeId}", spec => spec["Availability"] = availability);
    }

    /// <summary>Changes a random service. No command asks for a second writer or for another volume.</summary>
    public async Task ChangeServiceAsync()
    {
        var services = cluster.ServicesOf(ComposeFile.Stack).Where(service => service.Spec.Replicated is not null).ToList();
        if (services.Count == 0)
            return;
        var service = services[cluster.Random.Next(services.Count)];
        var (name, path) = (service.Spec.Annotations.Name, $"/services/{service.Id}");
        var host = cluster.Hosts[cluster.Random.Next(cluster.Hosts.Count)].Name;
        switch (cluster.Random.Next(6))
        {
            case 0:
                Note($"service rm {name}");
                await api.SendAsync(new("DELETE", path));
                break;
            case 1:
                Note($"service update --env-add {name}");
                await UpdateAsync(path, spec =>
                    spec["TaskTemplate"]!["ContainerSpec"]!["Env"] = new JsonArray($"{TaskShape.Variable}=manual"));
                break;
            case 2:
                Note($"service scale {name}=0");
                await UpdateAsync(path, spec => spec["Mode"]!["Replicated"]!["Replicas"] = 0);
                break;
            case 3:
                Note($"service update --constraint-rm ALL --constraint-add node.hostname=={host} {name}");
                await UpdateAsync(path, spec => Constrain(spec, $"node.hostname=={host}"));
                break;
            case 4:
                Note($"service update --constraint-rm ALL --force {name}");
                await UpdateAsync(path, spec =>
                {
                    Constrain(spec);
                    spec["TaskTemplate"]!["ForceUpdate"] = service.Spec.Task.ForceUpdate + 1;
                });
                break;
            default:
                Note($"service rm {name}, and service create without constraints");
                var former = (await GetAsync(path))["Spec"]!;
                await api.SendAsync(new("DELETE", path));
                await cluster.Loop.Delay(TimeSpan.FromSeconds(15));
                Constrain(former);
                await api.SendAsync(new("POST", "/services/create", former.ToJsonString()));
                break;
        }
    }

    private static void Constrain(JsonNode spec, params JsonNode[] constraints) =>
        spec["TaskTemplate"]!["Placement"] = new JsonObject { ["Constraints"] = new JsonArray(constraints) };

    private async Task UpdateAsync(string path, Action<JsonNode> change)
    {
        var found = await GetAsync(path);
        change(found["Spec"]!);
        await api.SendAsync(
            new("POST", $"{path}/update?version={found["Version"]!["Index"]}", found["Spec"]!.ToJsonString()));
    }

    private async Task<JsonNode> GetAsync(string path) => JsonNode.Parse((await api.SendAsync(new("GET", path))).Body)!;

    private void Note(string command) => cluster.Trace.Note($"docker {command}");
}
