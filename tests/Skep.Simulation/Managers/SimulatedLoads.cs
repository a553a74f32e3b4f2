using Skep.Errands.Load;
using Skep.Leader.Errands;
using Skep.Leader.Rebalancing;
using Skep.Leader.Scaling;
using Skep.State;

namespace Skep.Simulation.Managers;

/// <summary>Loads that jump about, are told late, and are sometimes not known. While clients rest, they stay low.</summary>
internal sealed class SimulatedLoads(World world, Random random, TimeProvider time) : ILoadSource
{
    private double Load => world.AutomationRests ? 0.1 : random.NextDouble();

    public async Task<IReadOnlyDictionary<string, Amount>> UsageAsync(StateStore store, CancellationToken cancellation) =>
        await IsKnownAsync(cancellation) ? world.Witness.State.Tasks.All.Where(task => task.State == Wire.TaskState.Running).ToDictionary(task => task.Id, _ => new Amount(Load / 2, 0)) : [];

    public async Task<IReadOnlyDictionary<string, double>> RequestsAsync(StateStore store, CancellationToken cancellation) =>
        await IsKnownAsync(cancellation) ? world.Witness.State.Services.Values.ToDictionary(service => service.Spec.Annotations.Name, _ => Load * 100) : [];

    public async Task<double> AskAsync(LoadTarget target, CancellationToken cancellation) => await IsKnownAsync(cancellation) ? Load * 100 : throw new ErrandException("the queue does not answer");

    private async Task<bool> IsKnownAsync(CancellationToken cancellation)
    {
        await Work.Pause.ForAsync(TimeSpan.FromSeconds(2) * random.NextDouble(), time, cancellation);
        cancellation.ThrowIfCancellationRequested();
        return world.AutomationRests || random.Next(8) > 0;
    }
}
