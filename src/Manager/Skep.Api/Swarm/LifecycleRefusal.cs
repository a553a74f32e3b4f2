namespace Skep.Api.Swarm;

/// <summary>Turns a refused lifecycle request into an API error.</summary>
internal static class LifecycleRefusal
{
    public static async Task<T> MapAsync<T>(Func<Task<T>> call)
    {
        try
        {
            return await call().ConfigureAwait(false);
        }
        catch (SwarmLifecycleException refusal)
        {
            throw ToApi(refusal);
        }
        catch (Skep.Leader.ControlException refusal)
        {
            throw ControlRefusal.ToApi(refusal);
        }
    }

    private static ApiException ToApi(SwarmLifecycleException refusal) => new(refusal.Error switch
    {
        LifecycleError.InvalidParameter => 400,
        LifecycleError.Unauthorized => 401,
        LifecycleError.Conflict => 409,
        LifecycleError.Unavailable => 503,
        _ => 500,
    }, refusal.Message, refusal);
}
