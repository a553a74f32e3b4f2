using Google.Protobuf;
using Skep.Leader;
using Skep.Simulation.Engine;
using Skep.State;

namespace Skep.Simulation.Clients;

/// <summary>Sends a request to a random manager every few seconds, and does not care for the answer.</summary>
internal static class RandomRequests
{
    /// <param name="number">The client's number in the network.</param>
    /// <param name="next">Makes a request from that manager's state.</param>
    public static async Task RunAsync(World world, int number, string name, Random random, Func<ClusterState, IMessage> next)
    {
        while (true)
        {
            await world.Loop.Delay(TimeSpan.FromSeconds(12) * random.NextDouble());
            if (world.ClientsRest || world.Managers[random.Next(world.Managers.Count)] is not { Process: { } process } host)
                continue;
            var (request, connection) = (process.Store.Read(next), world.Connect(number, host, process));
            try
            {
                await connection.CallAsync(
                    _ => process.Service.SubmitAsync(new ControlCall(request), CancellationToken.None), TimeSpan.FromSeconds(15));
            }
            catch (Exception e) when (e is ConnectionLostException or ControlException { Error: not ControlError.Internal })
            {
                world.Trace.Note($"{name}: {e.Message}");
            }
            connection.Break();
        }
    }
}
