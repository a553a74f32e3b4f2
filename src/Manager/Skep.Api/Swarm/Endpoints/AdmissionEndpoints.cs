using Google.Protobuf;
using Skep.Api.Swarm.Access;
using Skep.Api.Swarm.Conversion;
using Skep.Leader.Namespaces;
using Skep.State.Namespaces;

namespace Skep.Api.Swarm.Endpoints;

/// <summary>/skep/admission: whether the caller's role and namespace allow a deployment's services. It changes nothing.</summary>
internal sealed class AdmissionEndpoints(SwarmAccess swarm)
{
    /// <summary>The preview runs under the store's lock.</summary>
    private const int MaxServices = 500;

    public void Map(ApiRoutes routes) => routes.Map("POST", "/skep/admission", PreviewAsync);

    private async Task PreviewAsync(ApiContext context)
    {
        var (request, space) = (await context.ReadAsync<Types.AdmissionRequest>(), context.Namespace);
        if ((request.Services?.Count ?? 0) + (request.Removed?.Count ?? 0) > MaxServices)
            throw new ApiException(413, $"a preview can have at most {MaxServices} services");
        var result = new Types.AdmissionResult();
        var writes = new List<(string Name, string? Id, Wire.ServiceSpec? Spec)>();
        swarm.Read(context, visible =>
        {
            var ids = visible.Services.Values.DistinctBy(service => service.Spec.Annotations.Name)
                .ToDictionary(service => service.Spec.Annotations.Name, service => service.Id);
            var known = new KnownObjects(
                visible.Networks.Values.ToLookup(network => network.Spec.Annotations.Name, network => network.Id),
                visible.Configs.Values.ToLookup(config => config.Spec.Annotations.Name, config => config.Id),
                visible.Secrets.Values.ToLookup(secret => secret.Spec.Annotations.Name, secret => secret.Id));
            writes.AddRange((request.Removed ?? [])
                .Select(name => (name, ids.GetValueOrDefault(name ?? ""), default(Wire.ServiceSpec)))!);
            foreach (var spec in (request.Services ?? []).Where(spec => spec is not null))
            {
                try
                {
                    writes.Add((spec.Name, ids.GetValueOrDefault(spec.Name), WithIds(spec, visible, known).ToWire()));
                }
                catch (ApiException invalid)
                {
                    result.Refusals[spec.Name] = invalid.Message;
                }
            }
            return writes;
        });

        var preview = swarm.Manager.Store.Read(state =>
        {
            foreach (var (name, id, spec) in writes.Where(write => write.Spec is not null))
            {
                IMessage write = id is null
                    ? new Wire.CreateServiceRequest { Spec = spec }
                    : new Wire.UpdateServiceRequest { ServiceId = id, Spec = spec };
                if (space.Length > 0)
                    WriteGuard.Widen(state, write, context.Asker.Permit);
                if (WriteGuard.RefusalOf(state, write, context.Asker) is { } refusal)
                    result.Refusals[name] = refusal.Message;
            }
            return AdmissionPreview.Of(state, space,
                [.. writes.Select(write => (state.Services.GetValueOrDefault(write.Id ?? "")?.Spec, write.Spec))]);
        });
        string Narrow(string text) => space.Length > 0 ? InnerNames.Narrow(text, space) : text;
        foreach (var (name, why) in preview.Refusals)
            result.Refusals.TryAdd(Narrow(name), Narrow(why));
        (result.NeedsRoom, result.Shrinking) = (preview.NeedsRoom, [.. preview.Shrinking.Select(Narrow)]);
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
