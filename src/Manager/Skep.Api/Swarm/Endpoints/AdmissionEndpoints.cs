using Skep.Api.Access;
using Skep.Api.Swarm.Access;
using Skep.Api.Swarm.Conversion;

namespace Skep.Api.Swarm.Endpoints;

/// <summary>
/// /skep/admission: what roles and namespaces would refuse. POST asks that of a deployment, and GET of what is deployed.
/// </summary>
/// <param name="servesRoles">Whether a client can log in with a role other than admin.</param>
internal sealed class AdmissionEndpoints(SwarmAccess swarm, bool servesRoles)
{
    private const int MaxServices = 500;
    private const int MaxObjects = 5000;

    public void Map(ApiRoutes routes) => routes
        .Map("POST", "/skep/admission", PreviewAsync)
        .Map("GET", "/skep/admission", AuditAsync);

    /// <summary>The checks must not hold the store's lock.</summary>
    private ClusterState Snapshot() => swarm.Read(space: "", state => state.Clone());

    private Task AuditAsync(ApiContext context) => context.Asker.Permit == Permit.All
        ? context.WriteAsync(Audit(Snapshot()))
        : throw Rights.Refusal(context.Asker, "this needs an admin of the whole cluster");

    private Types.AdmissionResult Audit(ClusterState state) => new()
    {
        Refusals = AccessAudit.Of(state, servesRoles),
        OverLimit = Leader.Permissions.SharedLimits.Audit(state, servesRoles),
    };

    private async Task PreviewAsync(ApiContext context)
    {
        var request = await context.ReadAsync<Types.AdmissionRequest>();
        if (request.Services.Count + request.Removed.Count > MaxServices
            || request.RemovedFirst.Values.Sum(names => names?.Count) > MaxServices
            || request.Networks.Count + request.Configs.Count + request.Secrets.Count > MaxObjects)
            throw new ApiException(413, $"a preview can have at most {MaxServices} services, and {MaxObjects} other objects");
        var result = new Types.AdmissionResult();
        var services = swarm.Read(context, visible =>
        {
            var known = new KnownObjects(
                visible.Networks.Values.ToLookup(network => network.Spec.Annotations.Name, network => network.Id),
                visible.Configs.Values.ToLookup(config => config.Spec.Annotations.Name, config => config.Id),
                visible.Secrets.Values.ToLookup(secret => secret.Spec.Annotations.Name, secret => secret.Id));
            var specs = new List<Wire.ServiceSpec>();
            // The deployment gives these its own content first.
            var (configs, secrets) = (request.Configs.ConvertAll(one => one.Name), request.Secrets.ConvertAll(one => one.Name));
            foreach (var spec in request.Services)
            {
                spec.TaskTemplate.ContainerSpec?.Configs?.RemoveAll(use => configs.Contains(use.ConfigName));
                spec.TaskTemplate.ContainerSpec?.Secrets?.RemoveAll(use => secrets.Contains(use.SecretName));
                try
                {
                    specs.Add(WithIds(spec, visible, known).ToWire());
                }
                catch (ApiException invalid)
                {
                    result.Refusals[spec.Name] = invalid.Message;
                }
            }
            return specs;
        });
        var state = Snapshot();
        LimitedRelease.Check(state, context.Asker, context.Namespace, request, services, result);
        new DeploymentPreview(state, context.Asker, result).Run(request, services);
        await context.WriteAsync(result);
    }

    /// <summary>Gives networks, configs and secrets their IDs, and drops those that the deployment has yet to create.</summary>
    private static Types.ServiceSpec WithIds(Types.ServiceSpec spec, ClusterState state, KnownObjects known)
    {
        foreach (var use in (spec.TaskTemplate.Networks ?? []).Where(use => !state.Networks.ContainsKey(use.Target)))
            use.Target = known.Networks[use.Target].FirstOrDefault("");
        spec.TaskTemplate.Networks?.RemoveAll(use => use.Target.Length == 0);
        if (spec.TaskTemplate.ContainerSpec is not { } container)
            return spec;
        foreach (var use in container.Configs ?? [])
            use.ConfigID = known.Configs[use.ConfigName].FirstOrDefault("");
        foreach (var use in container.Secrets ?? [])
            use.SecretID = known.Secrets[use.SecretName].FirstOrDefault("");
        container.Configs?.RemoveAll(use => use.ConfigID.Length == 0);
        container.Secrets?.RemoveAll(use => use.SecretID.Length == 0);
        return spec;
    }

    /// <summary>IDs by name.</summary>
    private sealed record KnownObjects(
        ILookup<string, string> Networks, ILookup<string, string> Configs, ILookup<string, string> Secrets);
}
