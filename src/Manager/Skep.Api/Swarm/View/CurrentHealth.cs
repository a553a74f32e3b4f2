using Skep.View;

namespace Skep.Api.Swarm.View;

/// <summary>The verdict on this manager's committed state, for the metrics and the alerts. It is made when they ask.</summary>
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
            var state = store.Read(committed => committed.Clone());
            var picture = new StatePicture(state, swarm.Status, time.GetUtcNow());
            var name = ClusterName.Of(state.Cluster?.Spec?.Annotations?.Labels).Text;
            var health = new Health(
                picture.HealthReport, picture.ApplicationRows, name.Length > 0 ? name : picture.Cluster, picture.Nodes, picture.Services);
            _last = (health, time.GetTimestamp(), time.GetElapsedTime(began));
            return health;
        }
    }

    /// <param name="Applications">The worst first.</param>
    /// <param name="Cluster">Its name, or else its ID.</param>
    public sealed record Health(
        Skep.View.Health.HealthReport HealthReport, IReadOnlyList<ApplicationRow> Applications, string Cluster,
        IReadOnlyList<NodeRow> Nodes, IReadOnlyList<ServiceRow> Services);
}
