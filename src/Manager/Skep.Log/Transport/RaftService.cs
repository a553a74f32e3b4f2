using System.IO.Pipelines;
using Grpc.Core;
using Skep.Log.Replication;
using Status = Grpc.Core.Status;

namespace Skep.Log.Transport;

/// <summary>Checks by a caller's certificate and the cluster's state whether it may send a message. Returns the reason for a refusal, or null.</summary>
public delegate string? RefuseSender(ServerCallContext call, Message message);

/// <summary>Receives the messages of other members.</summary>
/// <param name="refusal">Called for each message, because a stream may outlive its sender's membership.</param>
public sealed class RaftService(Replica replica, ulong self, RefuseSender refusal, ILogger logger) : Raft.RaftBase
{
    /// <summary>The largest message: the largest proposal, and room for its envelope.</summary>
    public const int MaxMessageBytes = 32 << 20;

    /// <summary>The bytes of a snapshot that may be received ahead of the disk.</summary>
    private const int ReadAheadBytes = 4 << 20;

    public override async Task<RaftReply> Send(IAsyncStreamReader<RaftMessages> requestStream, ServerCallContext context)
    {
        while (await requestStream.MoveNext(context.CancellationToken).ConfigureAwait(false))
        {
            foreach (var wire in requestStream.Current.Messages)
            {
                var message = Read(context, wire);
                if (message.Type != MessageType.Snapshot)
                    replica.Step(message);
            }
        }
        return new RaftReply();
    }

    public override async Task<RaftReply> SendSnapshot(IAsyncStreamReader<SnapshotPart> requestStream, ServerCallContext context)
    {
        if (!await requestStream.MoveNext(context.CancellationToken).ConfigureAwait(false) || requestStream.Current.Message is not { Snapshot: not null } first)
            throw new RpcException(new Status(StatusCode.InvalidArgument, "a snapshot begins with its message"));
        var message = Read(context, first);
        logger.SnapshotComes(message.Snapshot!.Index, message.From);
        var pipe = new Pipe(new PipeOptions(pauseWriterThreshold: ReadAheadBytes, resumeWriterThreshold: ReadAheadBytes / 2, useSynchronizationContext: false));
        var filling = FillAsync(pipe.Writer, requestStream, context.CancellationToken);
        try
        {
            await replica.ReceiveSnapshotAsync(message, pipe.Reader.AsStream(), context.CancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or LogUnavailableException)
        {
            logger.SnapshotNotReceived(message.Snapshot.Index, e.Message);
            throw new RpcException(new Status(StatusCode.Internal, $"the snapshot could not be received: {e.Message}"));
        }
        finally
        {
            await pipe.Reader.CompleteAsync().ConfigureAwait(false);
            await filling.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        return new RaftReply();
    }

    private static async Task FillAsync(PipeWriter writer, IAsyncStreamReader<SnapshotPart> parts, CancellationToken cancellation)
    {
        Exception? fault = new EndOfStreamException("the snapshot ended early");
        try
        {
            while (await parts.MoveNext(cancellation).ConfigureAwait(false))
            {
                if (parts.Current.Last)
                {
                    fault = null;
                    break;
                }
                var flushed = await writer.WriteAsync(parts.Current.Content.Memory, cancellation).ConfigureAwait(false);
                if (flushed.IsCompleted)
                    break;
            }
        }
        catch (Exception e)
        {
            fault = e as IOException ?? new IOException($"the snapshot ended early: {e.Message}", e);
        }
        await writer.CompleteAsync(fault).ConfigureAwait(false);
    }

    private Message Read(ServerCallContext context, RaftMessage wire)
    {
        if (wire.To != self)
            throw new RpcException(new Status(StatusCode.FailedPrecondition, $"this is raft member {self:x}, not {wire.To:x}"));
        try
        {
            var message = WireMessage.FromWire(wire);
            return refusal(context, message) is { } reason ? throw new RpcException(new Status(StatusCode.PermissionDenied, $"Permission denied: {reason}")) : message;
        }
        catch (FormatException e)
        {
            throw new RpcException(new Status(StatusCode.InvalidArgument, e.Message));
        }
    }
}
