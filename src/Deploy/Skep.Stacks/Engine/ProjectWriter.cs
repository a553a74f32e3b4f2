using System.Globalization;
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
    private readonly string _began = context.Clock.GetUtcNow().ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture);

    /// <summary>The names of the services that it has created, updated or removed, or may have.</summary>
    public HashSet<string> Written { get; } = [];

    public async Task CreateObjectsAsync(DeployPlan plan, CancellationToken cancellation)
    {
        foreach (var network in plan.Networks)
            await SendAsync("/networks/create", network, cancellation);
        foreach (var config in plan.Configs)
        {
            var spec = new Types.ConfigSpec { Name = config.Name, Labels = new(config.Labels), Data = config.Content };
            await SendAsync("/configs/create", spec, cancellation);
        }
        await CreateSecretsAsync(plan.Secrets, cancellation);
    }

    public async Task CreateSecretsAsync(IEnumerable<WantedFile> secrets, CancellationToken cancellation)
    {
        foreach (var secret in secrets)
        {
            var spec = new Types.SecretSpec { Name = secret.Name, Labels = new(secret.Labels), Data = secret.Content };
            await SendAsync("/secrets/create", spec, cancellation);
        }
    }

    /// <param name="networks">The project's networks, one of which docker stack rm may just have removed.</param>
    public async Task CreateAsync(
        Types.ServiceSpec wanted, IReadOnlyList<Types.NetworkCreateRequest> networks, CancellationToken cancellation)
    {
        var (spec, header) = await PrepareAsync(wanted, cancellation);
        Written.Add(spec.Name);
        for (var began = context.Clock.GetTimestamp(); ; await leases.PauseAsync(cancellation))
        {
            try
            {
                await SendAsync("/services/create", spec, cancellation, header);
                return;
            }
            catch (CommandException e) when (networks.FirstOrDefault(
                network => e.Message.Contains($"network {network.Name} not found", StringComparison.Ordinal)) is { } missing
                && context.Clock.GetElapsedTime(began) < NetworkRemovalTimeout)
            {
                context.Progress.Waiting($"waiting until the former network {missing.Name} is removed");
                if ((await _reader.NetworksAsync(cancellation)).All(network => network.Name != missing.Name))
                    await SendAsync("/networks/create", missing, cancellation);
            }
        }
    }

    /// <param name="expected">The service as the plan saw it.</param>
    /// <param name="restartsTasks">Whether new tasks start even if the spec is the same.</param>
    /// <exception cref="CommandException">Somebody else has changed it since.</exception>
    public async Task UpdateAsync(Types.Service expected, Types.ServiceSpec wanted, bool restartsTasks,
        ClusterFacts cluster, CancellationToken cancellation)
    {
        var (spec, header) = await PrepareAsync(wanted, cancellation);
        for (var attempt = 1; ; attempt++)
        {
            var present = await _api.FindAsync<Types.Service>($"/services/{expected.ID}", cancellation);
            if (present is null || IsChanged(expected.Spec, present.Spec, cluster))
                throw new CommandException(
                    $"somebody else has {(present is null ? "removed" : "changed")} {spec.Name} during the deployment");
            if (Labels.IsScaled(spec.Labels) && spec.Mode.Replicated is not null)
                spec.Mode.Replicated = present.Spec.Mode.Replicated ?? spec.Mode.Replicated;
            spec.TaskTemplate.ForceUpdate = present.Spec.TaskTemplate.ForceUpdate + (restartsTasks ? 1u : 0u);
            // A stock manager crashes (seen with 20.10.24) when a service loses its placement and nothing else changes.
            if (present.Spec.TaskTemplate.Placement is not null)
                spec.TaskTemplate.Placement ??= new();
            try
            {
                Written.Add(spec.Name);
                await SendAsync($"/services/{present.ID}/update?version={present.Version.Index}", spec, cancellation, header);
                return;
            }
            catch (CommandException e) when (e.IsOutOfSequence && attempt < MaxAttempts)
            {
                // The managers write the update status and autoscaled replicas themselves.
            }
        }
    }

    public async Task RemoveAsync(string service, string id, CancellationToken cancellation)
    {
        await leases.KeepAsync(cancellation);
        Written.Add(service);
        await _api.EnsureDeletedAsync($"/services/{id}", cancellation);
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
                    await _api.EnsureDeletedAsync($"/networks/{network.Id}", CancellationToken.None);
                    break;
                }
                catch (CommandException)
                {
                    // Managers refuse until they have told the tasks of the removed services to stop.
                    await leases.PauseAsync(CancellationToken.None);
                }
            }
        }
    }

    /// <summary>Whether two specs of a service differ in more than the replicas that the cluster decides.</summary>
    public static bool IsChanged(Types.ServiceSpec before, Types.ServiceSpec now, ClusterFacts cluster) =>
        SpecDiff.Of(before, now, cluster).Any(change =>
            !(change.IsReplicas && (Labels.HasAutomaticReplicas(now.Labels) || now.Name == Docker.BuiltInRegistry.Service)));

    private async Task SendAsync<T>(string path, T body, CancellationToken cancellation, (string, string)? header = null)
    {
        await leases.KeepAsync(cancellation);
        await _api.SendAsync(path, body, cancellation, header);
    }

    /// <summary>Adds the IDs of configs and secrets, the time, and the header with the registry's credentials.</summary>
    private async Task<(Types.ServiceSpec Spec, (string, string)? Header)> PrepareAsync(
        Types.ServiceSpec wanted, CancellationToken cancellation)
    {
        var spec = ServiceSpecs.Copy(wanted);
        (spec.Labels ??= [])[Labels.Deployed] = _began;
        var configs = await _reader.ListAsync<Types.Config>("/configs", "name", spec.ConfigNames(), cancellation);
        var secrets = await _reader.ListAsync<Types.Secret>("/secrets", "name", spec.SecretNames(), cancellation);
        static CommandException Removed(string what) => new($"somebody has removed the {what} during the deployment");
        foreach (var use in spec.TaskTemplate.ContainerSpec?.Configs ?? [])
            use.ConfigID = configs.FirstOrDefault(config => config.Spec.Name == use.ConfigName)?.ID
                ?? throw Removed($"config {use.ConfigName}");
        foreach (var use in spec.TaskTemplate.ContainerSpec?.Secrets ?? [])
            use.SecretID = secrets.FirstOrDefault(secret => secret.Spec.Name == use.SecretName)?.ID
                ?? throw Removed($"secret {use.SecretName}");
        var credentials = await registries.CredentialsAsync(spec.Image(), cancellation);
        return (spec, credentials is null ? null : ("X-Registry-Auth", credentials.Header));
    }
}
