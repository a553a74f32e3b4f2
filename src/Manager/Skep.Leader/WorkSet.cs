using System.Diagnostics.CodeAnalysis;

namespace Skep.Leader;

/// <summary>A queue of distinct items, in the order in which they were added.</summary>
internal sealed class WorkSet<T> where T : notnull
{
    /// <summary>Capacity that is kept when the set is empty.</summary>
    private const int KeptCapacity = 1 << 14;

    private readonly HashSet<T> _members = [];
    private readonly Queue<T> _order = [];

    public int Count => _members.Count;

    public void Add(T item)
    {
        if (_members.Add(item))
            _order.Enqueue(item);
    }

    public bool TryTake([MaybeNullWhen(false)] out T item)
    {
        if (!_order.TryDequeue(out item))
            return false;
        _members.Remove(item);
        if (_order.Count == 0)
            GiveBackMemory();
        return true;
    }

    // A burst may add a million tasks once. Without this, dozens of bytes for each would stay allocated.
    private void GiveBackMemory()
    {
        if (_members.Capacity <= KeptCapacity)
            return;
        _members.TrimExcess();
        _order.TrimExcess();
    }
}
