using Skep.View;

namespace Skep.Api.Swarm.View;

/// <summary>The verdict on this manager's committed state, for the metrics and the webhook. It is made when they ask.</summary>
public sealed class CurrentHealth(Func<ISwarmLifecycle?> lifecycle, TimeProvider time)
{
    /// <summary>A verdict is kept so many times as long as it took to make.</summary>
    private const int Rest = 30;

    private readonly Lock _lock = new();
    private (Health Health, long At, TimeSpan Cost)? _last;

    /// <returns>Null while this host is no manager.</returns>
    public Health? Get()
    {
        if (lifecycle() is not { Manager.Store: var store } swarm)
            return null;
        lock (_lock)
        {
            if (_last is { } last && time.GetElapsedTime(last.At) < TimeSpan.FromSeconds(1) + (last.Cost * Rest))
                return last.Health;
            var began = time.GetTimestamp();
            var picture = new StatePicture(store.Read(state => state.Clone()), swarm.Status, time.GetUtcNow());
            var health = new Health(picture.HealthReport, picture.ApplicationRows);
            _last = (health, time.GetTimestamp(), time.GetElapsedTime(began));
            return health;
        }
    }

    /// <param name="Applications">The worst first.</param>
    public sealed record Health(Skep.View.Health.HealthReport HealthReport, IReadOnlyList<ApplicationRow> Applications);
}
