using Skep.Api.Swarm.Automation;
using Skep.Client;
using Skep.Errands.Load;
using Skep.Leader.Errands;
using Skep.Leader.Rebalancing;
using Skep.Leader.Scaling;

namespace Skep.Daemon.Swarm;

/// <summary>The real loads: from the logs of Skep's own services, and by HTTP.</summary>
internal sealed class LoadSource(LoggedLoads logged) : ILoadSource, IDisposable
{
    private readonly HttpFigures _figures = new(TimeSpan.FromSeconds(5));

    public Task<IReadOnlyDictionary<string, Amount>> UsageAsync(StateStore store, CancellationToken cancellation) => logged.UsageAsync(store, cancellation);

    public Task<IReadOnlyDictionary<string, double>> RequestsAsync(StateStore store, CancellationToken cancellation) => logged.RequestsAsync(store, cancellation);

    public async Task<double> AskAsync(LoadTarget target, CancellationToken cancellation)
    {
        try
        {
            return await (target.Kind == LoadKind.Query ? _figures.QueryAsync(target.Address!, target.Question, cancellation) : _figures.NumberAsync(target.Address!, target.Question, cancellation));
        }
        catch (CommandException e)
        {
            throw new ErrandException(e.Message);
        }
    }

    public void Dispose() => _figures.Dispose();
}
