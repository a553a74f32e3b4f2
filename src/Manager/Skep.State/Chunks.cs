using System.Runtime.CompilerServices;

namespace Skep.State;

/// <summary>An array that grows by chunks. Growing copies nothing and wastes at most one chunk. Chunks are small, so the garbage collector frees them early.</summary>
internal sealed class Chunks<T> where T : struct
{
    private const int Shift = 11;
    private const int Size = 1 << Shift;

    private readonly List<T[]> _chunks;

    public Chunks() => _chunks = [];

    private Chunks(Chunks<T> other) => _chunks = [.. other._chunks.Select(chunk => (T[])chunk.Clone())];

    public ref T this[int index]
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => ref _chunks[index >> Shift][index & (Size - 1)];
    }

    /// <summary>Makes room for an index. New items are zero.</summary>
    public void Reach(int index)
    {
        while (_chunks.Count <= index >> Shift)
            _chunks.Add(new T[Size]);
    }

    public Chunks<T> Clone() => new(this);
}
