using Skep.Api.Swarm.Access;
using Skep.Api.Swarm.Conversion;

namespace Skep.Api.Swarm.Endpoints;

/// <summary>/configs.</summary>
internal sealed class ConfigEndpoints(SwarmAccess swarm)
{
    public void Map(ApiRoutes routes) => routes
        .Map("GET", "/configs", ListAsync)
        .Map("POST", "/configs/create", CreateAsync)
        .Map("GET", "/configs/{id}", InspectAsync)
        .Map("DELETE", "/configs/{id}", RemoveAsync)
        .Map("POST", "/configs/{id}/update", UpdateAsync);

    private Task ListAsync(ApiContext context)
    {
        var filters = context.Filters().Accept("name", "id", "label");
        var configs = swarm.Read(context, state => state.Configs.Values.ToList());
        return context.WriteListAsync(configs
            .Where(c => filters.Prefix("name", c.Spec.Annotations?.Name ?? "")
                && filters.Prefix("id", c.Id)
                && filters.Labels("label", c.Spec.Annotations?.Labels))
            .OrderBy(c => c.Id, StringComparer.Ordinal)
            .Select(c => Shown(context, c)));
    }

    private Task InspectAsync(ApiContext context) => context.WriteAsync(Shown(context, swarm.Read(context, state => Lookup.Config(state, context["id"]))));

    /// <summary>Configs often hold passwords. Their content is for those who could mount them.</summary>
    private static Types.Config Shown(ApiContext context, Wire.Config config)
    {
        var (shown, role) = (config.ToApi(), context.Asker.Permit.Role);
        if (role < Role.Developer
            || (role < Role.Admin && context.Namespace.Length == 0 && OperatorGuard.IsSkeps(config.Spec.Annotations)))
            shown.Spec.Data = null;
        return shown;
    }

    private async Task CreateAsync(ApiContext context)
    {
        var spec = (await context.ReadAsync<Types.ConfigSpec>()).ToWire();
        var created = await swarm.CallAsync<Wire.CreateConfigResponse>(new Wire.CreateConfigRequest { Spec = spec }, context);
        await context.WriteAsync(new Types.IdResponse { ID = created.Config.Id }, 201);
    }

    private async Task RemoveAsync(ApiContext context)
    {
        var config = swarm.Read(context, state => Lookup.Config(state, context["id"]));
        await swarm.CallAsync<Wire.RemoveConfigResponse>(new Wire.RemoveConfigRequest { ConfigId = config.Id }, context);
        context.WriteStatus(204);
    }

    private async Task UpdateAsync(ApiContext context)
    {
        var spec = (await context.ReadAsync<Types.ConfigSpec>()).ToWire();
        var version = context.VersionOf("config");
        var config = swarm.Read(context, state => Lookup.Config(state, context["id"]));
        await swarm.CallAsync<Wire.UpdateConfigResponse>(
            new Wire.UpdateConfigRequest { ConfigId = config.Id, ConfigVersion = new Wire.Version { Index = version }, Spec = spec }, context);
        context.WriteStatus(200);
    }
}
