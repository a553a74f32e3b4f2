namespace Skep.Api.Swarm.Endpoints;

/// <summary>/skep/adopt and /skep/return, which stock does not have: they exchange the managers of a running cluster. With ?trial=1, they only say what would be done.</summary>
internal sealed class ExchangeEndpoints(IManagerExchange exchange)
{
    public void Map(ApiRoutes routes) => routes
        .Map("POST", "/skep/adopt", async context =>
        {
            var request = await context.ReadAsync<Types.UnlockKey>();
            await context.WriteAsync(await LifecycleRefusal.MapAsync(() => exchange.AdoptAsync(request.Key, context.QueryFlag("trial"), context.Aborted)));
        })
        .Map("POST", "/skep/return", async context => await context.WriteAsync(await LifecycleRefusal.MapAsync(() => exchange.ReturnAsync(context.QueryFlag("trial"), context.Aborted))));
}
