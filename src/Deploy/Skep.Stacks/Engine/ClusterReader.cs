using Skep.Client.Objects;
using Skep.Docker;
using Skep.Docker.Access;
using Skep.Planning;
using Skep.Planning.Specs;
using Skep.Stacks.Records;

namespace Skep.Stacks.Engine;

/// <summary>Observes the part of a cluster that concerns one project. It never reads the tasks of unrelated services.</summary>
internal sealed class ClusterReader(DeployContext context, string project)
{
    private const int MaxAttempts = 5;

    private readonly DockerApi _api = context.Api;

    private Filter OfProject => Filter.Stack(project);

    /// <summary>Reads all but the nodes that have none of the project's data. See <see cref="WithAllNodesAsync"/>.</summary>
    public async Task<ClusterFacts> ReadAsync(Deployment deployment, CancellationToken cancellation)
    {
        var version = await _api.VersionAsync(cancellation);
        var skepd = version.Skepd();
        var volumes = deployment.Services.SelectMany(service => service.DataNames).ToHashSet();
        bool Matters(Types.Service service) =>
            deployment.Owns(service.Spec) || service.Spec.TaskTemplate.LocalVolumes().Any(volumes.Contains);
        var (all, tasks) = await ServicesAndTasksAsync([], Matters, cancellation);
        var services = all.ToLookup(service => deployment.Owns(service.Spec));
        var specs = deployment.Services.Select(service => service.Spec).ToList();
        var configs = await FilesAsync(
            _api.Configs, specs.SelectMany(ServiceSpecs.ConfigNames), deployment.Configs, "config", deployment, cancellation);
        var secrets = await FilesAsync(
            _api.Secrets, specs.SelectMany(ServiceSpecs.SecretNames), deployment.Secrets, "secret", deployment, cancellation);
        var (records, storage) = await new VolumeRecordStore(_api).ReadBothKindsAsync(cancellation, volumes.Contains);

        var withData = all.Where(service => Matters(service)
            && (service.Spec.PinnedNode() is not null || service.Spec.TaskTemplate.Sources().Any())).ToList();
        var replications = await _api.Replicas.StatusesAsync(records.Values.Where(one => volumes.Contains(one.Volume)), cancellation);
        var nodeIds = withData
            .SelectMany(service => tasks[service.ID].Select(task => task.NodeID).Append(service.Spec.PinnedNode()))
            .Concat(volumes.Select(volume => records.GetValueOrDefault(volume)?.NodeId))
            .Concat(replications.Values.Select(status => status.StandbyId));
        var permit = await _api.PermitAsync(cancellation);
        return new()
        {
            Time = context.Clock.GetUtcNow(),
            Services = [.. services[true]],
            Others = [.. services[false]],
            Tasks = tasks,
            Nodes = await _api.Nodes.ListAnyAsync(
                Filter.Id, nodeIds.OfType<string>().Where(id => id.Length > 0), cancellation),
            Networks = await NetworksOfAsync(services[true], cancellation),
            Configs = configs.Select(config => config.Spec.Name).ToHashSet(),
            Secrets = secrets.Select(secret => secret.Spec.Name).ToHashSet(),
            UnprovenFiles = configs.Select(Types.AnnotatedSpec (config) => config.Spec).Concat(secrets.Select(secret => secret.Spec))
                .Where(file => !ContentWriter.IsProvenFor(permit, file.Labels)).Select(file => file.Name).ToHashSet(),
            FormerFiles = await FormerFilesAsync(deployment, services[true], configs, secrets, cancellation),
            VolumeRecords = records,
            StorageRecords = storage,
            Replications = replications,
            // Last, so that a deployment which has begun meanwhile shows.
            Releases = await new ReleaseStore(_api).ReadAsync(project, cancellation),
            HasSkepManagers = skepd is not null && !skepd.IsManagedByEngine(),
            ApiVersion = ApiVersion.TryParse(version.ApiVersion, out var api) ? api : ApiVersionRange.OfSwarm.Max,
            Permit = permit,
            Namespace = skepd?.Details?.GetValueOrDefault("Namespace") ?? "",
        };
    }

    public async Task<ClusterFacts> ReadWithAllNodesAsync(Deployment deployment, CancellationToken cancellation) =>
        await WithAllNodesAsync(await ReadAsync(deployment, cancellation), cancellation);

    public async Task<ClusterFacts> WithAllNodesAsync(ClusterFacts cluster, CancellationToken cancellation)
    {
        var byTrust = (await _api.Nodes.ListAllAsync(cancellation)).ToLookup(node => node.IsTrusted());
        return cluster with { Nodes = [.. byTrust[true]], UntrustedNodes = [.. byTrust[false]] };
    }

    public Task<IReadOnlyList<Types.NetworkResource>> NetworksAsync(CancellationToken cancellation) =>
        _api.Networks.ListAsync(cancellation);

    public Task<IReadOnlyList<Types.Service>> ServicesAsync(CancellationToken cancellation) =>
        _api.Services.ListAsync(cancellation, OfProject);

    /// <summary>The project's services, and the tasks of some of them.</summary>
    public Task<(IReadOnlyList<Types.Service> Services, ILookup<string, Types.Task> Tasks)> ServicesAsync(
        Func<Types.Service, bool> withTasks, CancellationToken cancellation) =>
            ServicesAndTasksAsync([OfProject], withTasks, cancellation);

    /// <summary>All tasks of the project, with those of removed services that are still stopping.</summary>
    public Task<IReadOnlyList<Types.Task>> AllTasksAsync(CancellationToken cancellation) =>
        _api.Tasks.ListAsync(cancellation, OfProject);

    /// <summary>Managers do not list the networks that stand for host, bridge and none, but specs have their IDs.</summary>
    private async Task<List<Types.NetworkResource>> NetworksOfAsync(
        IEnumerable<Types.Service> services, CancellationToken cancellation)
    {
        List<Types.NetworkResource> networks = [.. await NetworksAsync(cancellation)];
        var attached = services.SelectMany(service => service.Spec.TaskTemplate.Networks ?? []).Select(network => network.Target);
        foreach (var id in attached.Except(networks.Select(network => network.Id)).ToList())
        {
            if (await _api.Networks.FindAsync(id, cancellation) is { } predefined)
                networks.Add(predefined);
        }
        return networks;
    }

    private async Task<(IReadOnlyList<Types.Service> Services, ILookup<string, Types.Task> Tasks)> ServicesAndTasksAsync(
        Filter[] filters, Func<Types.Service, bool> withTasks, CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++)
        {
            var services = await _api.Services.ListAsync(cancellation, filters);
            try
            {
                var tasks = await _api.Tasks.ListAnyAsync(
                    Filter.Service, services.Where(withTasks).Select(service => service.ID), cancellation);
                return (services, tasks.ToLookup(task => task.ServiceID));
            }
            catch (DockerException e) when (e.IsNotFound && attempt < MaxAttempts)
            {
                // One of the services has just been removed.
            }
        }
    }

    private static Task<IReadOnlyList<T>> FilesAsync<T>(
        ObjectReader<T> objects, IEnumerable<string> used, IEnumerable<WantedFile> files, string kind,
        Deployment deployment, CancellationToken cancellation)
        where T : Types.StoredObject
    {
        var external = deployment.External.Where(thing => thing.Kind == kind).Select(thing => thing.Name);
        return objects.ListAnyAsync(Filter.Name,
            used.Concat(external).Concat(files.Select(file => file.FormerName).OfType<string>()), cancellation);
    }

    /// <summary>
    /// Which wanted configs and secrets the services have already, under the names that docker stack gave them.
    /// </summary>
    private async Task<Dictionary<string, string>> FormerFilesAsync(
        Deployment deployment, IEnumerable<Types.Service> services, IReadOnlyList<Types.Config> configs,
        IReadOnlyList<Types.Secret> secrets, CancellationToken cancellation)
    {
        var same = new Dictionary<string, string>();
        var used = services.SelectMany(service => service.Spec.ConfigNames().Concat(service.Spec.SecretNames())).ToHashSet();
        foreach (var wanted in deployment.Configs.Where(file => used.Contains(file.FormerName ?? "")))
        {
            if (configs.FirstOrDefault(config => config.Spec.Name == wanted.FormerName)?.Spec.Data?.AsSpan()
                .SequenceEqual(wanted.Content) == true)
                same[wanted.Name] = wanted.FormerName!;
        }
        foreach (var wanted in deployment.Secrets.Where(file => used.Contains(file.FormerName ?? "")))
        {
            if (secrets.FirstOrDefault(secret => secret.Spec.Name == wanted.FormerName) is { } former
                && await HasContentAsync(former, wanted.Content, cancellation))
                same[wanted.Name] = wanted.FormerName!;
        }
        return same;
    }

    /// <summary>A manager shows no secret, but it refuses an update that would change more than labels.</summary>
    private async Task<bool> HasContentAsync(Types.Secret secret, byte[] content, CancellationToken cancellation)
    {
        try
        {
            var spec = new Types.SecretSpec { Name = secret.Spec.Name, Labels = secret.Spec.Labels, Data = content };
            await _api.Secrets.ReplaceLabelsAsync(secret, spec, cancellation);
            return true;
        }
        catch (DockerException e) when (!RetryPolicy.IsOutage(e))
        {
            return e.Error == DockerError.OutOfSequence && await _api.Secrets.FindAsync(secret.ID, cancellation) is { } now
                && await HasContentAsync(now, content, cancellation);
        }
    }
}
