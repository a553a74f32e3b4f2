using Skep.Leader.Rebalancing;
using Skep.Leader.Scaling;

namespace Skep.Errands.Load;

/// <summary>Who measures loads. Every answer comes within seconds.</summary>
public interface ILoadSource
{
    /// <summary>What tasks and nodes use, by their ids; empty without agents.</summary>
    Task<IReadOnlyDictionary<string, Amount>> UsageAsync(StateStore store, CancellationToken cancellation);

    /// <summary>The requests a second that the edges pass on, by the names of services; empty without edges.</summary>
    Task<IReadOnlyDictionary<string, double>> RequestsAsync(StateStore store, CancellationToken cancellation);

    /// <summary>Asks a Prometheus or a queue.</summary>
    /// <exception cref="ErrandException">It gives no number.</exception>
    Task<double> AskAsync(LoadTarget target, CancellationToken cancellation);
}
