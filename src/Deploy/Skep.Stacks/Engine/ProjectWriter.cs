using System.Globalization;
using Skep.Client.Objects;
using Skep.Planning;
using Skep.Planning.Specs;
using Skep.Stacks.Records;

namespace Skep.Stacks.Engine;

/// <summary>Makes single changes to a project, each only while its leases are held.</summary>
internal sealed class ProjectWriter(DeployContext context, string project, Leases leases, Registries registries)
{
    private const int MaxAttempts = 5;

    /// <summary>An engine lists a removed network until the last container has left it.</summary>
    private static readonly TimeSpan NetworkRemovalTimeout = TimeSpan.FromSeconds(60);

    private readonly DockerApi _api = context.Api;
    private readonly ClusterReader _reader = new(context, project);

    /// <summary>The value of <see cref="Labels.Deployed"/> in the services that it writes.</summary>
    public long Began { get; set; } = context.Clock.GetUtcNow().ToUnixTimeSeconds();

    /// <summary>Gets a service's name before it is removed.</summary>
    public Func<string, Task> Removing { get; set; } = _ => Task.CompletedTask;

    /// <summary>The names of the services that it has created, updated or removed, or may have.</summary>
    public HashSet<string> Written { get; } = [];

    /// <summary>The names of the services that have been ready since, and so may have acknowledged writes.</summary>
    public HashSet<string> Ready { get; } = [];

    public async Task CreateObjectsAsync(DeployPlan plan, CancellationToken cancellation)
    {
        foreach (var network in plan.Networks)
            await WriteAsync(() => _api.Networks.CreateAsync(network, cancellation), cancellation);
        foreach (var config in plan.Configs)
        {
            var spec = new Types.ConfigSpec { Name = config.Name, Labels = new(config.Labels), Data = config.Content };
            await PutAsync(_api.Configs, spec, config.Replaces, cancellation);
        }
        await CreateSecretsAsync(plan.Secrets, cancellation);
    }

    public async Task CreateSecretsAsync(IEnumerable<WantedFile> secrets, CancellationToken cancellation)
    {
        foreach (var secret in secrets)
        {
            var spec = new Types.SecretSpec { Name = secret.Name, Labels = new(secret.Labels), Data = secret.Content };
            await PutAsync(_api.Secrets, spec, secret.Replaces, cancellation);
        }
    }

    /// <param name="networks">The project's networks, one of which docker stack rm may just have removed.</param>
    public async Task CreateAsync(
        Types.ServiceSpec wanted, IReadOnlyList<Types.NetworkCreateRequest> networks, CancellationToken cancellation)
    {
        var (spec, credentials) = await PrepareAsync(wanted, cancellation);
        Written.Add(spec.Name);
        for (var began = context.Clock.GetTimestamp(); ; await leases.PauseAsync(cancellation))
        {
            try
            {
                await WriteAsync(() => _api.Services.CreateAsync(spec, cancellation, credentials), cancellation);
                return;
            }
            catch (DockerException e) when (networks.FirstOrDefault(network => e.IsMissingNetwork(network.Name)) is { } missing
                && context.Clock.GetElapsedTime(began) < NetworkRemovalTimeout)
            {
                context.Progress.Waiting($"waiting until the former network {missing.Name} is removed");
                if ((await _reader.NetworksAsync(cancellation)).All(network => network.Name != missing.Name))
                    await WriteAsync(() => _api.Networks.CreateAsync(missing, cancellation), cancellation);
            }
        }
    }

    public async Task<NodeJob> StartJobAsync(Types.ServiceSpec wanted, CancellationToken cancellation)
    {
        var (spec, credentials) = await PrepareAsync(wanted, cancellation);
        // An interrupted run may have left it.
        await RemoveAsync(spec.Name, spec.Name, cancellation);
        return await NodeJob.StartAsync(_api, spec, credentials);
    }

    /// <param name="expected">The service as the plan saw it.</param>
    /// <param name="restartsTasks">Whether new tasks start even if the spec is the same.</param>
    /// <exception cref="CommandException">Somebody else has changed it since.</exception>
    public async Task UpdateAsync(Types.Service expected, Types.ServiceSpec wanted, bool restartsTasks,
        ClusterFacts cluster, CancellationToken cancellation)
    {
        var (spec, credentials) = await PrepareAsync(wanted, cancellation);
        for (var attempt = 1; ; attempt++)
        {
            var present = await _api.Services.FindAsync(expected.ID, cancellation);
            if (present is null || SpecDiff.IsChanged(expected.Spec, present.Spec, cluster))
                throw new CommandException(
                    $"somebody else has {(present is null ? "removed" : "changed")} {spec.Name} during the deployment");
            if (Labels.IsScaled(spec.Labels) && spec.KeepsReplicasOf(present.Spec))
                spec.Mode.Replicated = present.Spec.Mode.Replicated;
            spec.TaskTemplate.ForceUpdate = present.Spec.TaskTemplate.ForceUpdate + (restartsTasks ? 1u : 0u);
            // A stock manager crashes (seen with 20.10.24) when a service loses its placement and nothing else changes.
            if (present.Spec.TaskTemplate.Placement is not null)
                spec.TaskTemplate.Placement ??= new();
            try
            {
                Written.Add(spec.Name);
                await WriteAsync(() => _api.Services.ReplaceAsync(present, spec, cancellation, credentials), cancellation);
                return;
            }
            catch (DockerException e) when (e.Error == DockerError.OutOfSequence && attempt < MaxAttempts)
            {
                // The managers write the update status and autoscaled replicas themselves.
            }
        }
    }

    public async Task RemoveAsync(string service, string id, CancellationToken cancellation)
    {
        await Removing(service);
        await leases.KeepAsync(cancellation);
        Written.Add(service);
        await _api.Services.EnsureDeletedAsync(id, cancellation);
    }

    /// <summary>Removes the networks of a failed first deployment. One that is still in use stays.</summary>
    public async Task RemoveNetworksAsync(IReadOnlyList<Types.NetworkCreateRequest> created)
    {
        var networks = await _reader.NetworksAsync(CancellationToken.None);
        foreach (var network in networks.Where(network => network.Scope == "swarm" && created.Any(own => own.Name == network.Name)))
        {
            for (var attempt = 1; attempt <= MaxAttempts; attempt++)
            {
                await leases.KeepAsync(CancellationToken.None);
                try
                {
                    await _api.Networks.EnsureDeletedAsync(network.Id, CancellationToken.None);
                    break;
                }
                catch (DockerException e) when (e.IsInUse)
                {
                    // Managers refuse until they have told the tasks of the removed services to stop.
                    await leases.PauseAsync(CancellationToken.None);
                }
            }
        }
    }

    /// <summary>Skep managers keep an object that gets the same content again, and make a new one for other content.</summary>
    private async Task PutAsync<T, TSpec>(ObjectClient<T, TSpec> objects, TSpec spec, bool replaces, CancellationToken cancellation)
        where T : Types.StoredObject
        where TSpec : Types.AnnotatedSpec
    {
        var present = replaces ? await objects.FindByNameAsync(spec.Name, cancellation) : null;
        await WriteAsync(
            () => present is null ? objects.CreateAsync(spec, cancellation) : objects.ReplaceAsync(present, spec, cancellation),
            cancellation);
    }

    private async Task WriteAsync(Func<Task> write, CancellationToken cancellation)
    {
        await leases.KeepAsync(cancellation);
        await write();
    }

    /// <summary>Adds the IDs of configs and secrets and the time, and finds the registry's credentials.</summary>
    private async Task<(Types.ServiceSpec Spec, RegistryCredentials? Credentials)> PrepareAsync(
        Types.ServiceSpec wanted, CancellationToken cancellation)
    {
        var spec = ServiceSpecs.Copy(wanted);
        (spec.Labels ??= [])[Labels.Deployed] = Began.ToString(CultureInfo.InvariantCulture);
        var configs = await _api.Configs.ListAnyAsync(Filter.Name, spec.ConfigNames(), cancellation);
        var secrets = await _api.Secrets.ListAnyAsync(Filter.Name, spec.SecretNames(), cancellation);
        static CommandException Removed(string what) => new($"somebody has removed the {what} during the deployment");
        foreach (var use in spec.TaskTemplate.ContainerSpec?.Configs ?? [])
            use.ConfigID = configs.FirstOrDefault(config => config.Spec.Name == use.ConfigName)?.ID
                ?? throw Removed($"config {use.ConfigName}");
        foreach (var use in spec.TaskTemplate.ContainerSpec?.Secrets ?? [])
            use.SecretID = secrets.FirstOrDefault(secret => secret.Spec.Name == use.SecretName)?.ID
                ?? throw Removed($"secret {use.SecretName}");
        return (spec, await registries.CredentialsAsync(spec.Image(), cancellation));
    }
}
