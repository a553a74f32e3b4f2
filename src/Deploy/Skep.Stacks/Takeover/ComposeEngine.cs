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
        var listed = await engine.GetAsync(
            $"/containers/json?all=1&{Filter.Query(ofProject, Filter.Label(ContainerLabel))}", cancellation);
        // Any project can give its tasks these labels.
        var containers = listed.AsArray().Where(container => container!["Labels"]!["com.docker.swarm.task.id"] is null)
            .Select(container => ContainerOf(container!)).ToList();
        var inTheWay = new List<ComposeNetwork>();
        foreach (var network in await engine.Networks.ListAsync(cancellation, ofProject))
        {
            if (network.Scope != "local" || !networks.Contains(network.Name))
                continue;
            var members = (await engine.GetAsync($"/networks/{network.Id}", cancellation))["Containers"]?.AsObject() ?? [];
            var strangers = members.Where(member => !containers.Exists(container => container.Id == member.Key));
            inTheWay.Add(
                new(network.Id, network.Name, [.. strangers.Select(member => (string?)member.Value?["Name"] ?? member.Key)]));
        }
        return new(node, containers, inTheWay);
    }

    /// <summary>Stops a container for good. With restart: always, it would come back with its engine.</summary>
    public async Task StopAsync(ComposeContainer container, CancellationToken cancellation)
    {
        _containers.Add(await engine.Containers.GetJsonAsync(container.Id, cancellation));
        await SetRestartPolicyAsync(container.Id, new JsonObject { ["Name"] = "no" }, cancellation);
        await ChangeStateAsync(container.Id, "stop", cancellation);
    }

    public async Task RemoveAsync(ComposeNetwork network, CancellationToken cancellation)
    {
        _networks.Add(await engine.GetAsync($"/networks/{network.Id}", cancellation));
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
            await engine.PostAsync("/networks/create", Pick(network, s_networkSettings), CancellationToken.None);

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

    private static ComposeContainer ContainerOf(JsonNode container) => new(
        (string)container["Id"]!,
        // A link adds a name with a second slash.
        container["Names"]!.AsArray().Select(name => ((string)name!).TrimStart('/'))
            .MinBy(name => name.Contains('/', StringComparison.Ordinal)) ?? "",
        (string?)container["Labels"]![ServiceLabel] ?? "",
        IsRunning: (string?)container["State"] is "running" or "paused" or "restarting",
        [.. (container["Mounts"]?.AsArray() ?? []).Select(mount => MountOf(mount!))
            .OrderBy(mount => mount.Target, StringComparer.Ordinal)])
    {
        IsOneOff = (string?)container["Labels"]!["com.docker.compose.oneoff"] == "True",
    };

    private static Types.Mount MountOf(JsonNode mount) => new()
    {
        Type = (string?)mount["Type"] ?? "",
        Source = (string?)mount["Name"] ?? (string?)mount["Source"] ?? "",
        Target = (string?)mount["Destination"] ?? "",
        ReadOnly = (bool?)mount["RW"] != true,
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
            var leave = new JsonObject { ["Container"] = id, ["Force"] = true };
            var join = new JsonObject { ["Container"] = id, ["EndpointConfig"] = Pick(endpoint, s_endpointSettings) };
            await engine.PostAsync($"/networks/{name}/disconnect", leave, CancellationToken.None);
            await engine.PostAsync($"/networks/{name}/connect", join, CancellationToken.None);
        }
        await SetRestartPolicyAsync(id, container["HostConfig"]!["RestartPolicy"]!.DeepClone(), CancellationToken.None);
        if ((bool?)container["State"]?["Running"] == true)
            await ChangeStateAsync(id, "start", CancellationToken.None);
    }

    private Task<JsonNode?> SetRestartPolicyAsync(string id, JsonNode policy, CancellationToken cancellation) =>
        engine.PostAsync($"/containers/{id}/update", new JsonObject { ["RestartPolicy"] = policy }, cancellation);

    private async Task ChangeStateAsync(string id, string verb, CancellationToken cancellation)
    {
        try
        {
            // Other requests time out, and a database may have minutes to stop.
            using var nothing = new ByteArrayContent([]);
            await engine.UploadAsync($"/containers/{id}/{verb}", nothing, cancellation);
        }
        catch (DockerException e) when (e.Status == 304)
        {
            // It is in that state already.
        }
    }
}
