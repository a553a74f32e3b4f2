namespace Skep.Log.Wal;

/// <summary>The place of a frame: its log, segment and byte. The frame's checksum and sealing depend on it.</summary>
internal readonly record struct FramePlace(ulong LogId, ulong Sequence, long Offset)
{
    public const int ContextSize = 24;

    public void WriteContext(Span<byte> context)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(context, LogId);
        BinaryPrimitives.WriteUInt64LittleEndian(context[8..], Sequence);
        BinaryPrimitives.WriteInt64LittleEndian(context[16..], Offset);
    }
}
