using Skep.Wire;
using Task = System.Threading.Tasks.Task;

namespace Skep.Dispatch.Logs;

/// <summary>The gRPC service that engines call for service logs. They listen for subscriptions, and publish one stream of messages for each.</summary>
public sealed class LogBrokerService(LogBroker broker) : Wire.LogBroker.LogBrokerBase
{
    public override async Task ListenSubscriptions(ListenSubscriptionsRequest request, IServerStreamWriter<SubscriptionMessage> responseStream, ServerCallContext context)
    {
        using var listener = broker.Listen(context.GetNode().NodeId);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, broker.Stopped);
        try
        {
            while (true)
            {
                await listener.WaitAsync(ended.Token).ConfigureAwait(false);
                foreach (var news in broker.NewsOf(listener))
                    await responseStream.WriteAsync(news, ended.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException)
        {
            // The engine went away, or this manager stops.
        }
    }

    public override async Task<PublishLogsResponse> PublishLogs(IAsyncStreamReader<PublishLogsMessage> requestStream, ServerCallContext context)
    {
        var nodeId = context.GetNode().NodeId;
        LogSubscription? subscription = null;
        // The reader is told this when the stream ends without a close message.
        string? failure = $"node {nodeId} stopped sending before it was done";
        try
        {
            using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, broker.Stopped);
            while (await requestStream.MoveNext(ended.Token).ConfigureAwait(false) && requestStream.Current is var message)
            {
                Check(message, nodeId, subscription);
                subscription ??= broker.Begin(message.SubscriptionId, nodeId) ?? throw new RpcException(new Status(StatusCode.NotFound, "unknown subscription ID"));
                if (message.Close)
                    break;
                await subscription.WriteAsync(message.Messages, ended.Token).ConfigureAwait(false);
            }
            failure = null;
            return new PublishLogsResponse();
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // The engine went away, or was told to stop. It does not read the answer.
            return new PublishLogsResponse();
        }
        catch (RpcException refused)
        {
            failure = $"node {nodeId}: {refused.Status.Detail}";
            throw;
        }
        finally
        {
            if (subscription is not null)
                broker.Done(subscription, nodeId, failure);
        }
    }

    private void Check(PublishLogsMessage message, string nodeId, LogSubscription? subscription)
    {
        if (message.SubscriptionId.Length == 0)
            throw new RpcException(new Status(StatusCode.InvalidArgument, "missing subscription ID"));
        if (subscription is not null && message.SubscriptionId != subscription.Id)
            throw new RpcException(new Status(StatusCode.InvalidArgument, "different subscription IDs in the same session"));
        // A node may only publish its own messages.
        if (message.Messages.FirstOrDefault(m => m.Context?.NodeId != nodeId) is { } foreign)
            throw new RpcException(new Status(StatusCode.PermissionDenied, $"invalid NodeID: expected={nodeId};received={foreign.Context?.NodeId}"));
        if (message.Messages.Any(m => broker.IsForeign(m.Context)))
            throw new RpcException(new Status(StatusCode.PermissionDenied, "cannot publish logs of a task on another node"));
    }
}
