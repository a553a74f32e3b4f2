using System.Text.Json;
using Skep.Api.Swarm.Conversion;
using Skep.Docker;
using Skep.Docker.Json;
using Skep.Planning.Checks;
using Skep.Routes;
using Skep.Simulation.Deployments.Cluster;
using Skep.State;
using Types = Skep.Docker.Types;

namespace Skep.Simulation.Deployments.Tenants;

/// <summary>Requests without a plan, from somebody who knows every ID in the cluster.</summary>
internal sealed class RawRequests(SimulatedCluster cluster, Team team, Team other)
{
    private ClusterState State => cluster.State;

    public static ApiRequest Post<T>(string path, T body) =>
        new("POST", path, JsonSerializer.Serialize(body, GoJson.TypeOf<T>()));

    public static ApiRequest Update(Wire.Service service, Types.ServiceSpec spec, string query = "") =>
        Post($"/services/{service.Id}/update?version={service.Meta.Version.Index}{query}", spec);

    public static ApiRequest Scale(Wire.Service service, ulong replicas)
    {
        var spec = service.Spec.ToApi();
        spec.Mode.Replicated!.Replicas = replicas;
        return Update(service, spec);
    }

    public IEnumerable<ApiRequest> Reads() =>
        PathsOfOther().Concat(["/services", "/tasks", "/networks", "/secrets", "/configs", "/nodes", "/swarm"])
            .Select(path => new ApiRequest("GET", path));

    /// <summary>Writes the edited service as docker stack deploy would, with its aliases on every network.</summary>
    public ApiRequest Write(Edit edit)
    {
        var file = team.Edited(edit.Patch, other);
        var spec = TeamCommands.Translate(file).Services.Single(service => service.Key == edit.Service).Spec;
        var (networks, container) = (spec.TaskTemplate.Networks!, spec.TaskTemplate.ContainerSpec!);
        var aliases = file["services"]![edit.Service]!["networks"]?["edge"]?["aliases"]?.AsArray().GetValues<string>() ?? [];
        networks.Find(use => use.Target == EdgeNames.Network)?.Aliases = [edit.Service, .. aliases];
        networks.RemoveAll(use => use.Target.EndsWith("_skep-names", StringComparison.Ordinal));
        foreach (var use in container.Secrets ?? [])
            (use.SecretID, use.SecretName) = Find(State.Secrets.Values, use.SecretName);
        foreach (var use in container.Configs ?? [])
            (use.ConfigID, use.ConfigName) = Find(State.Configs.Values, use.ConfigName);
        return State.ServiceByName(team.NameOf(edit.Service)) is { } present
            ? Update(present, spec)
            : Post("/services/create", spec);
    }

    /// <summary>A write that names an object of the other team.</summary>
    public ApiRequest AgainstOther(Random random)
    {
        T Pick<T>(IEnumerable<T> items) => random.GetItems([.. items], 1)[0];
        var service = State.ServiceByName(other.NameOf("web"))!;
        var volume = Pick(cluster.Hosts.SelectMany(host => host.Volumes.Values).Where(copy => other.Owns(copy.Name)));
        return random.Next(9) switch
        {
            0 or 1 => new("DELETE", Pick(PathsOfOther())),
            2 => Scale(service, 0),
            3 => Update(service, service.Spec.ToApi(), "&rollback=previous"),
            4 or 5 => new("DELETE", $"/skep/nodes/{volume.Host.NodeId}/volumes/{volume.Name}?force=1"),
            6 => Record($"{other.Project}_old.volume", RoleChecks.RecordOf($"{other.Project}_old").Labels!),
            7 => Record($"{team.Project}.backup-{random.Next()}", new BackupOrder(team.Project, [volume.Name]).ToLabels()),
            _ => Record(other.Project + Pick([".project.lease", "_data.volume.lease"]),
                new() { [RecordLabels.Kind] = RecordLabels.Lease, ["io.skep.lease.token"] = "held" }),
        };
    }

    private static ApiRequest Record(string name, Dictionary<string, string> labels) =>
        Post("/configs/create", new Types.ConfigSpec { Name = name, Labels = labels, Data = [1] });

    /// <summary>Its own comes first. A deployment has added a hash to the name.</summary>
    private (string Id, string Name) Find(IEnumerable<Wire.IContent> files, string name) => files
        .Where(file => file.Annotations!.Name.StartsWith(name, StringComparison.Ordinal))
        .OrderBy(file => !team.Owns(file.Annotations!.Name))
        .Select(file => (file.Id, Wire.FullName.Short(file.Annotations!.Name))).FirstOrDefault(("none", name));

    private IEnumerable<string> PathsOfOther() =>
        State.Services.Values.Select(one => (Path: $"/services/{one.Id}", one.Spec.Annotations.Name))
            .Concat(State.Networks.Values.Select(one => (Path: $"/networks/{one.Id}", one.Spec.Annotations.Name)))
            .Concat(State.Secrets.Values.Select(one => (Path: $"/secrets/{one.Id}", one.Spec.Annotations.Name)))
            .Concat(State.Configs.Values.Select(one => (Path: $"/configs/{one.Id}", one.Spec.Annotations.Name)))
            .Where(one => other.Owns(one.Name)).Select(one => one.Path).Order(StringComparer.Ordinal);
}
