namespace Skep.Log.Wal;

/// <summary>The place on disk where a frame begins. Later frames have greater locations.</summary>
internal readonly record struct FrameLocation(ulong Sequence, long Offset);
