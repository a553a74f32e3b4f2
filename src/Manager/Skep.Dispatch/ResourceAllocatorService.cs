using Skep.Wire;
using Task = System.Threading.Tasks.Task;

namespace Skep.Dispatch;

/// <summary>Serves <c>docker run --network OVERLAY</c>: engines ask for a network attachment, and give it back.</summary>
public sealed class ResourceAllocatorService(IManager manager, TimeProvider time, ILogger<ResourceAllocatorService> logger) : ResourceAllocator.ResourceAllocatorBase
{
    /// <summary>How many bytes an attachment takes from the node's allowance: a task is created, gets its address and is removed.</summary>
    private const int AttachmentCost = 4 << 10;

    private readonly NodeAllowances _allowances = new();

    public override async Task<AttachNetworkResponse> AttachNetwork(AttachNetworkRequest request, ServerCallContext context)
    {
        if (request.Config is null)
            throw new RpcException(new Status(StatusCode.InvalidArgument, "network attachment needs a network"));
        await Task.Delay(_allowances.Spend(context.GetNode().NodeId, AttachmentCost, time.GetElapsedTime(0)), time, context.CancellationToken);
        var input = new AttachNetwork(context.GetNode().NodeId, request.Config, request.ContainerId);
        var id = await manager.SubmitAsync(input, context.CancellationToken).OrRefusalAsync();
        return new AttachNetworkResponse { AttachmentId = id };
    }

    public override async Task<DetachNetworkResponse> DetachNetwork(DetachNetworkRequest request, ServerCallContext context)
    {
        // The engine has given up waiting for an address, and tells its user to look into this log.
        if (manager.Store.Read(state => state.Tasks.Find(request.AttachmentId)) is { IsAttachment: true, State: TaskState.New, Status.Err: { Length: > 0 } reason })
            logger.NotAttached(context.GetNode().NodeId, reason);
        var input = new DetachNetwork(context.GetNode().NodeId, request.AttachmentId);
        await manager.SubmitAsync(input, context.CancellationToken).OrRefusalAsync();
        return new DetachNetworkResponse();
    }
}
