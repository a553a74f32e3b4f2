using Google.Protobuf;
using Skep.State;

namespace Skep.Simulation.Replicas;

/// <summary>
/// Puts an old state of the volume into the log, as a restore of the cluster does. The leader has not seen that change, so it
/// commits nothing more, and the caller restarts all managers.
/// </summary>
internal sealed class RestoredVolume : Seams
{
    private Wire.ReplicatedVolume? _next;

    public bool IsRestoring { get; private set; }

    public void Begin(Wire.ReplicatedVolume restored) => (_next, IsRestoring) = (restored, true);

    public void End() => (_next, IsRestoring) = (null, false);

    public override Task<ulong> Propose(ReadOnlyMemory<byte> entry, object? note, Func<ReadOnlyMemory<byte>, object?, Task<ulong>> propose)
    {
        if (!IsRestoring)
            return propose(entry, note);
        if (_next is null)
            return new TaskCompletionSource<ulong>().Task;
        var (batch, mutation) = (Batch.Parser.ParseFrom(entry.Span), new Mutation { PutReplicatedVolume = _next });
        batch.Mutations.Add(mutation);
        _next = null;
        return propose(batch.ToByteArray(), null);
    }
}
