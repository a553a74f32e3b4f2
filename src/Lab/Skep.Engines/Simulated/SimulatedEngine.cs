namespace Skep.Engines.Simulated;

/// <summary>The containers of one node, which may be slow or stuck. A <see cref="SimulatedExecutor"/> keeps them together with those of all other nodes.</summary>
/// <param name="slowness">How many times longer its containers take to start; 1 is usual.</param>
/// <param name="isStuck">Whether the engine begins and ends nothing. Its tasks then stay as they are, though the node itself is well.</param>
public sealed class SimulatedEngine(SimulatedExecutor containers, double slowness, bool isStuck) : IExecutor
{
    public Outcome? Begin(Operation operation) => isStuck ? null : containers.Begin(operation, slowness);

    public void Remove(string taskId) => containers.Remove(taskId);
}
