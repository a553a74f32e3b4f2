using System.Text.Json.Nodes;
using Skep.Docker;
using Skep.Planning.Takeover;

namespace Skep.Stacks.Takeover;

/// <summary>Reads, stops and restarts what docker compose has of one project on one engine.</summary>
internal sealed class ComposeEngine(DockerApi engine, string project)
{
    public const string ProjectLabel = Docker.DockerLabels.ComposeProject;

    private const string ServiceLabel = "com.docker.compose.service";

    /// <summary>Images that Compose has built pass the other labels on to all their containers, and to tasks.</summary>
    private const string ContainerLabel = "com.docker.compose.config-hash";

    private static readonly string[] s_networkSettings =
        ["Name", "Driver", "EnableIPv6", "IPAM", "Internal", "Attachable", "Options", "Labels"];

    private static readonly string[] s_endpointSettings = ["Aliases", "IPAMConfig", "Links", "DriverOpts"];

    /// <summary>The containers and networks as they were before they were changed, in the order of the changes.</summary>
    private readonly List<JsonNode> _containers = [];
    private readonly List<JsonNode> _networks = [];

    public bool IsChanged => _containers.Count + _networks.Count > 0;

    public IEnumerable<string> RemovedNetworks => _networks.Select(network => (string)network["Name"]!);

    /// <param name="networks">The names of the networks that the deployment needs.</param>
    public async Task<ComposeNode> ReadAsync(NodeTraits node, IReadOnlySet<string> networks, CancellationToken cancellation)
    {
        var ofProject = Filter.Label(ProjectLabel, project);
        var listed = await engine.Containers.ListAsync(cancellation, ofProject, Filter.Label(ContainerLabel));
        // Any project can give its tasks these labels.
        var containers = listed.Where(container => !container.Labels!.ContainsKey("com.docker.swarm.task.id")).Select(ContainerOf).ToList();
        var inTheWay = new List<ComposeNetwork>();
        foreach (var network in await engine.Networks.ListAsync(cancellation, ofProject))
        {
            if (network.Scope != "local" || !networks.Contains(network.Name))
                continue;
            var members = (await engine.Networks.GetAsync(network.Id, cancellation)).Containers ?? [];
            var strangers = members.Where(member => !containers.Exists(container => container.Id == member.Key));
            inTheWay.Add(new(network.Id, network.Name, [.. strangers.Select(member => member.Value.Name ?? member.Key)]));
        }
        return new(node, containers, inTheWay);
    }

    /// <summary>Stops a container for good. With restart: always, it would come back with its engine.</summary>
    public async Task StopAsync(ComposeContainer container, CancellationToken cancellation)
    {
        _containers.Add(await engine.Containers.GetJsonAsync(container.Id, cancellation));
        await engine.Containers.SetRestartPolicyAsync(container.Id, new JsonObject { ["Name"] = "no" }, cancellation);
        await engine.Containers.SetRunningAsync(container.Id, isRunning: false, cancellation);
    }

    public async Task RemoveAsync(ComposeNetwork network, CancellationToken cancellation)
    {
        _networks.Add(await engine.Networks.GetJsonAsync(network.Id, cancellation));
        await engine.Networks.EnsureDeletedAsync(network.Id, cancellation);
    }

    /// <summary>Whether the engine still has a network of the cluster in the place of a removed one.</summary>
    public async Task<bool> HasClusterNetworkAsync() =>
        (await engine.Networks.ListAsync(CancellationToken.None))
            .Any(network => network.Scope == "swarm" && RemovedNetworks.Contains(network.Name));

    /// <summary>Undoes all changes. One container that does not start keeps no other from it.</summary>
    /// <returns>What has failed.</returns>
    public async Task<IReadOnlyList<string>> RestoreAsync()
    {
        var present = await engine.Networks.ListAsync(CancellationToken.None);
        var missing = _networks.FindAll(network => present.All(other => other.Id != (string?)network["Id"]));
        foreach (var network in missing)
            await engine.Networks.CreateFromJsonAsync(Pick(network, s_networkSettings), CancellationToken.None);

        var failures = new List<string>();
        foreach (var container in Enumerable.Reverse(_containers))
        {
            try
            {
                await RestoreAsync(container, missing.Select(network => (string)network["Name"]!));
            }
            catch (CommandException e)
            {
                failures.Add($"{((string?)container["Name"])?.TrimStart('/')}: {e.Message}");
            }
        }
        return failures;
    }

    private static ComposeContainer ContainerOf(Types.ContainerSummary container) => new(
        container.Id,
        // A link adds a name with a second slash.
        container.Names!.Select(name => name.TrimStart('/')).MinBy(name => name.Contains('/', StringComparison.Ordinal)) ?? "",
        container.Labels!.GetValueOrDefault(ServiceLabel, ""),
        IsRunning: container.State is "running" or "paused" or "restarting",
        [.. (container.Mounts ?? []).Select(MountOf).OrderBy(mount => mount.Target, StringComparer.Ordinal)])
    {
        IsOneOff = container.Labels!.GetValueOrDefault("com.docker.compose.oneoff") == "True",
    };

    private static Types.Mount MountOf(Types.MountPoint mount) => new()
    {
        Type = mount.Type,
        Source = mount.Name.Length > 0 ? mount.Name : mount.Source,
        Target = mount.Destination,
        ReadOnly = !mount.RW,
    };

    private static JsonObject Pick(JsonNode from, string[] names) =>
        new(names.Where(name => from[name] is not null).Select(name => KeyValuePair.Create(name, from[name]?.DeepClone())));

    private async Task RestoreAsync(JsonNode container, IEnumerable<string> recreatedNetworks)
    {
        var id = (string)container["Id"]!;
        if ((string?)container["Config"]?["Labels"]?["com.docker.compose.oneoff"] == "True")
            return;
        // A container remembers its networks by ID, and these have new ones.
        foreach (var name in recreatedNetworks)
        {
            if (container["NetworkSettings"]?["Networks"]?[name] is not { } endpoint)
                continue;
            await engine.Networks.DisconnectAsync(name, id, force: true, CancellationToken.None);
            await engine.Networks.ConnectAsync(name, id, Pick(endpoint, s_endpointSettings), CancellationToken.None);
        }
        await engine.Containers.SetRestartPolicyAsync(id, container["HostConfig"]!["RestartPolicy"]!.DeepClone(), CancellationToken.None);
        if ((bool?)container["State"]?["Running"] == true)
            await engine.Containers.SetRunningAsync(id, isRunning: true, CancellationToken.None);
    }
}
