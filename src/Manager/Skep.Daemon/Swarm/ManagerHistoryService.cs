using System.Text.Json;
using Google.Protobuf;
using Grpc.Core;
using Skep.Dispatch.HistorySharing;
using Skep.History;

namespace Skep.Daemon.Swarm;

/// <summary>Carries a <see cref="RequestCopier"/>'s pages between managers. Only managers may call it.</summary>
internal sealed class ManagerHistoryService(RequestCopier copier) : ManagerHistory.ManagerHistoryBase
{
    /// <summary>Whoever reads the history waits this long for a manager that is down.</summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(2);

    public static RequestSource SourceAt(ChannelBase manager) => async (positions, cancellation) =>
    {
        try
        {
            var share = await new ManagerHistory.ManagerHistoryClient(manager).ReadAsync(
                new() { Positions = { positions.ToDictionary() } }, deadline: DateTime.UtcNow + s_timeout, cancellationToken: cancellation);
            var entries = JsonSerializer.Deserialize(share.EntriesJson.Span, HistoryJson.Default.IReadOnlyListHistoryEntry);
            return new(share.History, share.Position, entries ?? []);
        }
        catch (Exception e) when (e is RpcException or ObjectDisposedException)
        {
            // It is down, or of release 0.2.0.
            return null;
        }
    };

    public override async Task<HistoryShare> Read(HistoryShareRequest request, ServerCallContext context)
    {
        var page = await Task.Run(() => copier.ReadOwnAsync(request.Positions)).ConfigureAwait(false);
        var entries = JsonSerializer.SerializeToUtf8Bytes(page.Entries, HistoryJson.Default.IReadOnlyListHistoryEntry);
        return new() { History = page.History, Position = page.Position, EntriesJson = ByteString.CopyFrom(entries) };
    }
}
