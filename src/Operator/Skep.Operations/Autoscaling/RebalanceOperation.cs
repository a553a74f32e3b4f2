using Skep.Client;
using Skep.Leader.Rebalancing;

namespace Skep.Operations.Autoscaling;

/// <summary>Asks the managers for a plan that evens out the load, and has them carry it out.</summary>
public sealed class RebalanceOperation(OperationContext context, DockerApi api)
{
    private readonly RebalanceClient _client = new(api);

    /// <param name="services">Empty for all.</param>
    public Task<RebalanceReport> PlanAsync(IEnumerable<string> services, CancellationToken cancellation) =>
        _client.PlanAsync(services, cancellation);

    /// <returns>How many tasks have moved.</returns>
    public async Task<int> RunAsync(RebalanceReport plan, CancellationToken cancellation)
    {
        var ids = plan.Moves.Select(move => move.ServiceId).ToHashSet();
        var (poller, moved) = (new Poller(context.Clock) { Interval = TimeSpan.FromSeconds(1) }, 0);
        await _client.StartAsync([.. ids], cancellation);
        context.Report("Rebalancing continues if you exit. To stop it: skep cluster pause");
        List<RebalanceProgress> progress;
        do
        {
            await poller.NextAsync(cancellation);
            var all = await _client.ProgressAsync(cancellation);
            progress = [.. all.Where(service => ids.Contains(service.ServiceId))];
            if (progress.Sum(service => service.Moved) is var now && now > moved)
                context.Report(
                    $"{moved = now} of {Math.Max(now, plan.Moves.Count)} moved, after {(int)poller.Elapsed.TotalSeconds} s");
        }
        while (!progress.TrueForAll(service => service.IsDone));
        var failures = progress.Where(service => service.Failure.Length > 0)
            .Select(service => $"stopped rebalancing {service.Service}, because {service.Failure}").ToList();
        return failures.Count == 0 ? moved : throw new CommandException(string.Join("; ", failures));
    }
}
