using Skep.Errands.Faults;
using Skep.State;

namespace Skep.Simulation.Managers;

/// <summary>The faults in the state, without the health report.</summary>
internal sealed class StateAlerts : IAlertSource
{
    public Task<ClusterAlerts?> ReadAsync(StateStore store, CancellationToken cancellation) =>
        Task.FromResult<ClusterAlerts?>(new("simulation", [.. store.Read(Fault.In).Select(Alert.Of)]));
}
