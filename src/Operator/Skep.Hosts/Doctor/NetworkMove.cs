using System.Net;
using Skep.Planning.Specs;

namespace Skep.Hosts.Doctor;

/// <summary>
/// Writes the shell commands that give an overlay network another subnet. A network cannot change and cannot be removed
/// while services use it, so they leave it and return to a new one with the same name and settings.
/// </summary>
internal static class NetworkMove
{
    private const string AllocatedOption = "com.docker.network.driver.overlay.vxlanid_list";

    public static string Advice(ClusterFacts cluster, Types.NetworkResource network, IPNetwork old, string subnet)
    {
        var users = cluster.Services
            .Select(service => (Service: service, Flags: network.Ingress ? PortFlags(service) : NetworkFlags(service, network)))
            .Where(user => user.Flags.Count > 0)
            .OrderBy(user => user.Service.Name != BuiltInRegistry.Service)
            .ThenBy(user => user.Service.Name, StringComparer.Ordinal)
            .ToList();
        // An update of the registry would wait for its spare replicas.
        var paused = users.Select(user => user.Service)
            .Where(service => service.Name == BuiltInRegistry.Service && cluster.SpareRegistryReplicas > 0).ToList();
        // A restart could move these away from their data.
        var movable = users.Select(user => user.Service)
            .Where(service => service is { Replicas: > 0, Name: not BuiltInRegistry.Service, Spec.TaskTemplate: var task }
                && task.WrittenSources().Any() && NodeConstraint.NodeIn(task.Placement?.Constraints) is null)
            .ToDictionary(service => service.Name, service => OnlyNodeOf(cluster, service));
        IEnumerable<string> Pin(Types.Service service) =>
            movable.GetValueOrDefault(service.Name) is { } node ? [$"--constraint-add {NodeConstraint.Pin(node)}"] : [];
        string[] commands =
        [
            .. paused.Select(service => $"docker service scale -d {service.Name}={RegistryReplicas.Max - cluster.SpareRegistryReplicas}"),
            // These updates wait for the old tasks. An engine never lets go of an ingress network that was removed under a task.
            // Without --force, stock managers keep a task whose constraints have changed, whatever happens to its ports.
            .. users.Select(user =>
                Update(user.Service, ["--force", .. Pin(user.Service), .. user.Flags.Select(flag => flag.Remove).Distinct()])),
            Retried($"{(network.Ingress ? "echo y | " : "")}docker network rm {network.Id}"),
            Retried($"docker network create {string.Join(' ', CreateFlags(network, old, subnet))} {network.Name}"),
            .. users.Select(user => Update(user.Service, ["-d", .. user.Flags.Select(flag => flag.Add)])),
            .. paused.Select(service => $"docker service scale -d {service.Name}={RegistryReplicas.Max}"),
        ];
        var unpinned = Checks.Some(movable.Where(service => service.Value is null).Select(service => service.Key));
        return (unpinned.Length > 0 ? $"first constrain {unpinned} to the nodes that have the data. Then " : "")
            + "recreate the network with another subnet, which restarts its services. "
            + "Keep a copy of this command until it has finished, because it restores the settings of the services: "
            + string.Join(" && ", commands);
    }

    private static string? OnlyNodeOf(ClusterFacts cluster, Types.Service service) =>
        cluster.Tasks.Where(task => task.ServiceID == service.ID && task.Status.State == TaskState.Running)
            .Select(task => task.NodeID).Distinct().ToList() is [var node] ? node : null;

    private static string Update(Types.Service service, IEnumerable<string> flags) =>
        $"docker service update {string.Join(' ', flags)} {service.Name}";

    private static string Retried(string command) => $"until {command}; do sleep 5; done";

    private static List<(string Remove, string Add)> PortFlags(Types.Service service) =>
    [
        .. from port in service.Endpoint.Ports ?? []
        where port.PublishMode != "host"
        let target = $"target={port.TargetPort},protocol={port.Protocol}"
        select ($"--publish-rm {target}", $"--publish-add published={port.PublishedPort},{target}"),
    ];

    private static List<(string Remove, string Add)> NetworkFlags(Types.Service service, Types.NetworkResource network) =>
    [
        .. from attachment in service.Attachments
        where attachment.Target == network.Id
        let aliases = (attachment.Aliases ?? []).Select(alias => $",alias={alias}")
        let options = (attachment.DriverOpts ?? []).Select(option => $",driver-opt={option.Key}={option.Value}")
        select ($"--network-rm {network.Id}",
            $"--network-add {ShellWord.Quote($"name={network.Name}{string.Concat(aliases.Concat(options))}")}"),
    ];

    private static IEnumerable<string> CreateFlags(Types.NetworkResource network, IPNetwork old, string subnet)
    {
        (bool IsSet, string Flag)[] switches =
        [
            (network.Ingress, "--ingress"), (network.Attachable, "--attachable"), (network.Internal, "--internal"),
            (network.EnableIPv6, "--ipv6"),
        ];
        return
        [
            "-d overlay",
            .. switches.Where(one => one.IsSet).Select(one => one.Flag),
            .. (network.IPAM.Config ?? []).Select(config => $"--subnet {(config.Subnet == old.ToString() ? subnet : config.Subnet)}"),
            .. (network.Options ?? []).Where(option => option.Key != AllocatedOption).Select(option => $"--opt {Pair(option)}"),
            .. (network.Labels ?? []).Select(label => $"--label {Pair(label)}"),
        ];
    }

    private static string Pair(KeyValuePair<string, string> pair) => ShellWord.Quote($"{pair.Key}={pair.Value}");
}
