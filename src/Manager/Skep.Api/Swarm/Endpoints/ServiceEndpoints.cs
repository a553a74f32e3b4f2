using Skep.Api.Swarm.Conversion;
using Skep.Api.Swarm.Networks;

namespace Skep.Api.Swarm.Endpoints;

/// <summary>/services, except for their logs.</summary>
internal sealed class ServiceEndpoints(SwarmAccess swarm)
{
    /// <summary>From this API version on, the answer has the task counts. Older clients count the tasks themselves.</summary>
    private static readonly ApiVersion CountsTasks = new(1, 41);

    public void Map(ApiRoutes routes) => routes
        .Map("GET", "/services", ListAsync)
        .Map("POST", "/services/create", CreateAsync)
        .Map("GET", "/services/{id}", InspectAsync)
        .Map("DELETE", "/services/{id}", RemoveAsync)
        .Map("POST", "/services/{id}/update", UpdateAsync);

    private Task ListAsync(ApiContext context)
    {
        var filters = context.Filters().Accept("name", "id", "label", "mode", "runtime");
        var withStatus = context.Version >= CountsTasks && context.StrictFlag("status");
        var services = swarm.Read(context, state => state.Services.Values
            .Where(s => Matches(filters, s))
            .Select(s => (Service: s, Status: withStatus ? ServiceStatuses.Of(state, s) : null))
            .ToList());
        return context.WriteListAsync(services.OrderBy(s => s.Service.Id, StringComparer.Ordinal).Select(s =>
        {
            var service = s.Service.ToApi();
            service.ServiceStatus = s.Status;
            return service;
        }));
    }

    private static bool Matches(FilterArgs filters, Wire.Service service)
    {
        var name = service.Spec.Annotations?.Name ?? "";
        var mode = service.Spec.ModeCase switch
        {
            Wire.ServiceSpec.ModeOneofCase.Global => "global",
            Wire.ServiceSpec.ModeOneofCase.ReplicatedJob => "replicated-job",
            Wire.ServiceSpec.ModeOneofCase.GlobalJob => "global-job",
            _ => "replicated",
        };
        return filters.Prefix("name", name) && filters.Prefix("id", service.Id) && filters.Labels("label", service.Spec.Annotations?.Labels)
            && filters.Exact("mode", mode) && filters.Exact("runtime", "container");
    }

    private Task InspectAsync(ApiContext context)
    {
        var insertDefaults = context.StrictFlag("insertDefaults");
        var service = swarm.Read(context, state => Lookup.Service(state, context["id"]));
        var shown = service.ToApi();
        if (insertDefaults)
            shown.Spec = service.Spec.WithDefaults().ToApi();
        return context.WriteAsync(shown);
    }

    private async Task CreateAsync(ApiContext context)
    {
        var (spec, warnings, _) = await ReadSpecAsync(context, present: null);
        var auth = RegistryAuth(context);
        if (auth.Length > 0)
            spec.Task.Container.PullOptions = new Wire.ContainerSpec.Types.PullOptions { RegistryAuth = auth };
        var created = await swarm.CallAsync<Wire.CreateServiceResponse>(new Wire.CreateServiceRequest { Spec = spec },
            context, warnings);
        await context.WriteAsync(
            new Types.ServiceCreateResponse { ID = created.Service.Id, Warnings = warnings is [] ? null : warnings }, 201);
    }

    private async Task UpdateAsync(ApiContext context)
    {
        var (spec, warnings, hasReplicas) = await ReadSpecAsync(
            context, ApiVersionRules.IsComplete(context.Version) ? null : PresentSpec(context, context["id"]));
        var version = context.VersionOf("service");
        var authFrom = context.Query("registryAuthFrom") ?? "";
        if (authFrom is not ("" or "spec" or "previous-spec"))
            throw new ApiException(400, $"invalid registryAuthFrom '{authFrom}'");
        var rollback = context.Query("rollback") switch
        {
            null or "" or "none" => Wire.UpdateServiceRequest.Types.Rollback.None,
            "previous" => Wire.UpdateServiceRequest.Types.Rollback.Previous,
            { } other => throw new ApiException(400, $"unrecognized rollback option {other}"),
        };
        var service = swarm.Read(context, state => Lookup.Service(state, context["id"]));
        spec.Task.Container.PullOptions = PullOptions(context, service, authFrom);
        DnsConversion.KeepHidden(service.Spec.Task, spec.Task);
        if (!hasReplicas)
            KeepAutoscaledReplicas(service.Spec, spec);
        await swarm.CallAsync<Wire.UpdateServiceResponse>(
            new Wire.UpdateServiceRequest { ServiceId = service.Id, ServiceVersion = new Wire.Version { Index = version }, Spec = spec, Rollback = rollback },
            context, warnings);
        await context.WriteAsync(new Types.ServiceUpdateResponse { Warnings = warnings is [] ? null : warnings });
    }

    private async Task RemoveAsync(ApiContext context)
    {
        var service = swarm.Read(context, state => Lookup.Service(state, context["id"]));
        await swarm.CallAsync<Wire.RemoveServiceResponse>(new Wire.RemoveServiceRequest { ServiceId = service.Id }, context);
        context.WriteStatus(200);
    }

    /// <param name="context">The request.</param>
    /// <param name="present">What the service has already. It is needed only where the client's version of the API lacks fields.</param>
    private async Task<(Wire.ServiceSpec Spec, List<string> Warnings, bool HasReplicas)> ReadSpecAsync(
        ApiContext context, Types.ServiceSpec? present)
    {
        _ = swarm.Manager;
        var body = await BufferedBody.ReadAsync(context);
        var spec = await context.ReadAsync<Types.ServiceSpec>();
        ApiVersionRules.Apply(context.Version, spec, present);
        await ServiceNetworks.ResolveAsync(swarm, context, spec);
        var wire = spec.ToWire();
        List<string> warnings = [.. UnknownFields.WarningsOf<Types.ServiceSpec>(body.Bytes), .. ServiceWarnings.Of(context.Version, wire)];
        return (wire, warnings, spec.Mode.Replicated?.Replicas is not null);
    }

    /// <summary>
    /// docker stack deploy sends no replica count if the file has none, which otherwise means 1. An autoscaled service
    /// keeps its count, unless it was stopped by hand: the autoscaler would never start it again.
    /// </summary>
    private static void KeepAutoscaledReplicas(Wire.ServiceSpec present, Wire.ServiceSpec wanted)
    {
        string? Label(string key) => Wire.AutomationLabels.Label(wanted.Annotations, $"{Wire.AutomationLabels.Scale}.{key}");
        if (Label("max") is null || wanted.Replicated is null || present.Replicated is not { Replicas: var replicas })
            return;
        if (replicas > 0 || Label("min") == "0")
            wanted.Replicated.Replicas = replicas;
    }

    private Types.ServiceSpec? PresentSpec(ApiContext context, string service)
    {
        try
        {
            return swarm.Read(context, state => Lookup.Service(state, service)).Spec.ToApi();
        }
        catch (ApiException unknown) when (unknown.StatusCode == 404)
        {
            // The update itself refuses an unknown service.
            return null;
        }
    }

    /// <summary>Returns the registry credentials of the request, or else those of the present or previous spec, so that an update does not lose them.</summary>
    private static Wire.ContainerSpec.Types.PullOptions? PullOptions(ApiContext context, Wire.Service service, string authFrom)
    {
        var auth = RegistryAuth(context);
        if (auth.Length > 0)
            return new Wire.ContainerSpec.Types.PullOptions { RegistryAuth = auth };
        if (authFrom == "previous-spec" && service.PreviousSpec is null)
            throw new ApiException(400, "service does not have a previous spec");
        var from = authFrom == "previous-spec" ? service.PreviousSpec : service.Spec;
        return (from?.Task?.Container ?? throw new ApiException(400, "service does not use container tasks")).PullOptions;
    }

    private static string RegistryAuth(ApiContext context) => context.Http.Request.Headers["X-Registry-Auth"].ToString();
}
