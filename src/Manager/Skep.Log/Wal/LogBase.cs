namespace Skep.Log.Wal;

/// <summary>The entry just before the first one that is kept. Everything up to it is in a snapshot, or does not exist.</summary>
internal readonly record struct LogBase(ulong Index, ulong Term);
