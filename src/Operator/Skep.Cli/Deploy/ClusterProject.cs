using System.Globalization;
using System.Text.Json.Nodes;
using Skep.Client;
using Skep.Compose;
using Skep.Docker;
using Skep.Docker.Types;
using Skep.Routes;
using Task = System.Threading.Tasks.Task;

namespace Skep.Cli.Deploy;

/// <summary>A project's part of a cluster: reads it, and makes single changes.</summary>
internal sealed class ClusterProject(DockerApi api, string name)
{
    private static readonly TimeSpan UsualPause = TimeSpan.FromSeconds(20);

    /// <summary>What lets nodes pull from the cluster's own image store; null if it has none.</summary>
    public RegistryCredentials? Store { get; set; }

    private (string, string) OfProject => ("label", $"{DockerLabels.Stack}={name}");

    /// <exception cref="InvalidDataException">The cluster lacks something that the project calls external.</exception>
    public async Task<DeployPlan> PlanAsync(Deployment deployment, CancellationToken cancellation)
    {
        var services = await UnpausedAsync(cancellation);
        var all = await api.ListAsync<Service>("/services", cancellation);
        var nodes = await api.ListAsync<Node>("/nodes", cancellation);
        var tasks = (await api.ListAsync<Docker.Types.Task>("/tasks", cancellation, ("desired-state", "running"))).Where(task => task.NodeID.Length > 0).ToList();
        var load = tasks.CountBy(task => task.NodeID).ToDictionary();
        var (configs, secrets) = (await api.ListAsync<Config>("/configs", cancellation), await api.ListAsync<Secret>("/secrets", cancellation));
        return DeployPlan.Of(deployment, new()
        {
            Services = services,
            Configs = configs.Select(config => config.Spec.Name).ToHashSet(),
            Secrets = secrets.Select(secret => secret.Spec.Name).ToHashSet(),
            Networks = (await api.ListAsync<NetworkResource>("/networks", cancellation)).ToDictionary(network => network.Id, network => network.Name),
            Others = [.. all.ExceptBy(services.Select(service => service.ID), service => service.ID).Select(service => service.Spec)],
            Routed = [.. all.Select(service => RoutedService.Of(service.Spec.Name, service.Spec.Labels)).OfType<RoutedService>()],
            Nodes = [.. nodes.Where(node => node.Status.State == "ready" && node.Spec.Availability == "active" && DockerLabels.NamespaceOf(node) is null).OrderBy(node => load.GetValueOrDefault(node.ID)).ThenBy(node => node.Description.Hostname, StringComparer.Ordinal).Select(NodeTraits.Of)],
            Spare = [.. nodes.Where(DrainedNodes.IsSpare).Where(node => node.Status.State == "ready").Select(NodeTraits.Of).OrderBy(node => node.Hostname, StringComparer.Ordinal)],
            Places = tasks.GroupBy(task => task.ServiceID).ToDictionary(group => group.Key, group => (IReadOnlyList<string>)[.. group.Select(task => task.NodeID).Distinct()]),
            // docker stack gives its parts no version.
            FormerFiles = services.Any(service => service.Spec.Labels?.ContainsKey(Labels.Version) != true) ? await FormerFilesAsync(deployment, configs, secrets, cancellation) : new(),
        });
    }

    /// <summary>The project's services, when none is stopped for its data. A deployment would start it while that is copied.</summary>
    private async Task<IReadOnlyList<Service>> UnpausedAsync(CancellationToken cancellation)
    {
        for (var began = TimeProvider.System.GetTimestamp(); ; await Task.Delay(TimeSpan.FromSeconds(1), cancellation))
        {
            var services = await ServicesAsync(cancellation);
            if (services.FirstOrDefault(service => service.Spec.Labels?.ContainsKey(VolumeLabels.Pause) == true) is not { } paused)
                return services;
            if (TimeProvider.System.GetElapsedTime(began) > UsualPause)
                throw new CommandException($"{paused.Spec.Name} is stopped while its data is moved, saved or restored: try again later. If that command was cut off, repeat it");
        }
    }

    /// <summary>Which of the wanted configs and secrets are there already, with the same content, under the names that docker stack gave them.</summary>
    private async Task<Dictionary<string, string>> FormerFilesAsync(Deployment deployment, IReadOnlyList<Config> configs, IReadOnlyList<Secret> secrets, CancellationToken cancellation)
    {
        var same = new Dictionary<string, string>();
        foreach (var wanted in deployment.Configs)
        {
            if (configs.FirstOrDefault(config => config.Spec.Name == wanted.FormerName)?.Spec.Data?.AsSpan().SequenceEqual(wanted.Content) == true)
                same[wanted.Name] = wanted.FormerName!;
        }
        foreach (var wanted in deployment.Secrets)
        {
            // A manager shows no secret, but it refuses to change one if only labels may be new: an update to what it is already passes.
            if (secrets.FirstOrDefault(secret => secret.Spec.Name == wanted.FormerName) is { } former && await IsTakenAsync($"/secrets/{former.ID}/update?version={former.Version.Index}&onlyLabels=1", new SecretSpec { Name = former.Spec.Name, Labels = former.Spec.Labels, Data = wanted.Content }, cancellation))
                same[wanted.Name] = wanted.FormerName!;
        }
        return same;
    }

    private async Task<bool> IsTakenAsync<T>(string path, T body, CancellationToken cancellation)
    {
        try
        {
            await api.SendAsync(path, body, cancellation);
            return true;
        }
        catch (CommandException)
        {
            return false;
        }
    }

    public Task<IReadOnlyList<Service>> ServicesAsync(CancellationToken cancellation) => api.ListAsync<Service>("/services?status=true", cancellation, OfProject);

    public Task<IReadOnlyList<Docker.Types.Task>> TasksAsync(string serviceId, CancellationToken cancellation) =>
        api.ListAsync<Docker.Types.Task>("/tasks", cancellation, ("service", serviceId));

    public Task CreateAsync(NetworkCreateRequest network, CancellationToken cancellation) => api.SendAsync("/networks/create", network, cancellation);

    public Task CreateConfigAsync(WantedFile config, CancellationToken cancellation) =>
        api.SendAsync("/configs/create", new ConfigSpec { Name = config.Name, Labels = new(config.Labels), Data = config.Content }, cancellation);

    public Task CreateSecretAsync(WantedFile secret, CancellationToken cancellation) =>
        api.SendAsync("/secrets/create", new SecretSpec { Name = secret.Name, Labels = new(secret.Labels), Data = secret.Content }, cancellation);

    /// <summary>Creates a service, or gives the present one its new settings.</summary>
    /// <param name="now">When the deployment began.</param>
    public async Task PutAsync(ServiceStep step, DateTimeOffset now, CancellationToken cancellation)
    {
        var spec = step.Wanted.Spec;
        spec.Labels![Labels.Deployed] = now.ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture);
        await FillIdsAsync(spec.TaskTemplate.ContainerSpec!, cancellation);
        var registry = View.ImageName.RegistryOf(spec.TaskTemplate.ContainerSpec!.Image);
        var credentials = registry == Store?.Registry ? Store : await RegistryCredentials.FindAsync(registry, cancellation);
        (string, string)? header = credentials is null ? null : ("X-Registry-Auth", credentials.Header);
        if (step.Present is not { } present)
        {
            await api.SendAsync("/services/create", spec, cancellation, header);
            return;
        }
        // The cluster itself changes these, also while the plan is read.
        if (Labels.IsScaled(spec.Labels) || step.Wanted.IsScheduled)
            present = await api.ReadAsync<Service>($"/services/{present.ID}", cancellation);
        if (Labels.IsScaled(spec.Labels) && spec.Mode.Replicated is not null)
            spec.Mode.Replicated = present.Spec.Mode.Replicated ?? spec.Mode.Replicated;
        spec.TaskTemplate.ForceUpdate = present.Spec.TaskTemplate.ForceUpdate;
        // A stock manager crashes (seen with 20.10.24) when a service loses its placement and nothing else changes.
        if (present.Spec.TaskTemplate.Placement is not null)
            spec.TaskTemplate.Placement ??= new();
        await api.SendAsync($"/services/{present.ID}/update?version={present.Version.Index}", spec, cancellation, header);
    }

    /// <summary>Takes back what a deployment did to a service.</summary>
    /// <param name="before">Its former settings, as the manager gave them; null if it is to go.</param>
    public async Task PutBackAsync(string service, JsonNode? before, CancellationToken cancellation)
    {
        if (before is null)
        {
            await api.DeleteAsync($"/services/{service}", cancellation);
            return;
        }
        var present = await api.ReadAsync<Service>($"/services/{service}", cancellation);
        if (present.Spec.TaskTemplate.Placement is not null)
            before["TaskTemplate"]!["Placement"] ??= new JsonObject();
        await api.PostAsync($"/services/{present.ID}/update?version={present.Version.Index}", before, cancellation);
    }

    /// <summary>Gives a service the settings that it had before its last change.</summary>
    public async Task RollBackAsync(Service service, CancellationToken cancellation) =>
        await api.PostAsync($"/services/{service.ID}/update?version={service.Version.Index}&rollback=previous", await SpecAsync(service.ID, cancellation), cancellation);

    /// <summary>A service's settings as they are, with those that skep does not know.</summary>
    public async Task<JsonNode> SpecAsync(string service, CancellationToken cancellation) => (await api.GetAsync($"/services/{service}", cancellation))["Spec"]!.DeepClone();

    public Task RemoveAsync(string service, CancellationToken cancellation) => api.DeleteAsync($"/services/{service}", cancellation);

    /// <summary>Removes configs and secrets of the project that nobody uses, and that no rollback needs.</summary>
    public async Task SweepAsync(CancellationToken cancellation)
    {
        var used = (await ServicesAsync(cancellation)).SelectMany(service => new[] { service.Spec, service.PreviousSpec }).Select(spec => spec?.TaskTemplate.ContainerSpec).OfType<ContainerSpec>()
            .SelectMany(container => (container.Configs ?? []).Select(config => config.ConfigID).Concat((container.Secrets ?? []).Select(secret => secret.SecretID))).ToHashSet();
        foreach (var config in await api.ListAsync<Config>("/configs", cancellation, OfProject))
        {
            if (!used.Contains(config.ID))
                await api.DeleteAsync($"/configs/{config.ID}", cancellation);
        }
        foreach (var secret in await api.ListAsync<Secret>("/secrets", cancellation, OfProject))
        {
            if (!used.Contains(secret.ID))
                await api.DeleteAsync($"/secrets/{secret.ID}", cancellation);
        }
    }

    private async Task FillIdsAsync(ContainerSpec container, CancellationToken cancellation)
    {
        if (container.Configs is { Count: > 0 } configs)
        {
            var ids = (await api.ListAsync<Config>("/configs", cancellation)).ToDictionary(config => config.Spec.Name, config => config.ID);
            foreach (var config in configs)
                config.ConfigID = ids.GetValueOrDefault(config.ConfigName) ?? throw new CommandException($"the cluster has no config {config.ConfigName}, which the project calls external: docker config create");
        }
        if (container.Secrets is { Count: > 0 } secrets)
        {
            var ids = (await api.ListAsync<Secret>("/secrets", cancellation)).ToDictionary(secret => secret.Spec.Name, secret => secret.ID);
            foreach (var secret in secrets)
                secret.SecretID = ids.GetValueOrDefault(secret.SecretName) ?? throw new CommandException($"the cluster has no secret {secret.SecretName}, which the project calls external: docker secret create");
        }
    }
}
