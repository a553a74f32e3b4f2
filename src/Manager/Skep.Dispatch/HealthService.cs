using Skep.Wire;
using Task = System.Threading.Tasks.Task;

namespace Skep.Dispatch;

/// <summary>Says that this manager serves. Managers ask each other before they let a new one into the group. Only managers may call it.</summary>
public sealed class HealthService : Health.HealthBase
{
    /// <summary>The only service that SwarmKit asks for by name. An empty name means the whole manager.</summary>
    private const string Raft = "Raft";

    // The cluster port is opened after the log and closed before it. So whenever this can be called, the answer is yes.
    public override Task<HealthCheckResponse> Check(HealthCheckRequest request, ServerCallContext context) => request.Service is "" or Raft
        ? Task.FromResult(new HealthCheckResponse { Status = HealthCheckResponse.Types.ServingStatus.Serving })
        : throw new RpcException(new Status(StatusCode.NotFound, "unknown service"));
}
