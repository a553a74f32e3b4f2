using System.Numerics;

namespace Skep.Leader.Allocation;

/// <summary>
/// A pool of numbers: addresses of a subnet, published ports, VXLAN ids. Numbers are given out in rotation. A freed number rests, because others may still send to
/// it. The longest resting one becomes free when no other number is left, or when too many rest. Numbers outside the range are given out only on request.
/// </summary>
internal sealed class NumberPool
{
    /// <summary>A larger range (an IPv6 subnet) is cut to this many numbers, which are 2 MB of bits.</summary>
    private const int MaxRange = 1 << 24;

    /// <summary>All addresses of a /24. In a larger range the rotation takes long enough to return to freed numbers.</summary>
    private const int MaxResting = 256;

    private readonly UInt128 _first;
    private readonly int _size;
    private readonly HashSet<UInt128> _outside = [];

    /// <summary>Freed numbers that still rest, the longest resting first.</summary>
    private readonly List<int> _resting = [];

    /// <summary>One bit for each number that is taken or resting.</summary>
    private ulong[] _words = [];
    private int _held;
    private int _next;

    /// <param name="last">The last number of the range, inclusive.</param>
    public NumberPool(UInt128 first, UInt128 last)
    {
        _first = first;
        _size = last - first >= MaxRange ? MaxRange : (int)(last - first + 1);
    }

    /// <summary>How many numbers of the range are free. The resting ones are.</summary>
    public int Free => _size - _held + _resting.Count;

    /// <summary>How many numbers are taken, inside the range and outside.</summary>
    public int Taken => _held - _resting.Count + _outside.Count;

    public bool TryTakeNext(out UInt128 number)
    {
        number = default;
        if (_held == _size)
        {
            if (_resting.Count == 0)
                return false;
            Wake(_resting[0]);
        }
        var index = FindFree(_next, _size);
        if (index < 0)
            index = FindFree(0, _next);
        Hold(index);
        _next = index + 1 == _size ? 0 : index + 1;
        number = _first + (UInt128)index;
        return true;
    }

    /// <summary>Takes a given number. Returns false if it is already taken.</summary>
    public bool TryTake(UInt128 number)
    {
        if (!IsInside(number))
            return _outside.Add(number);
        var index = (int)(number - _first);
        if (IsTaken(index))
            return false;
        if (IsHeld(index))
            Wake(index);
        Hold(index);
        return true;
    }

    public void Release(UInt128 number)
    {
        if (!IsInside(number))
        {
            _outside.Remove(number);
            return;
        }
        var index = (int)(number - _first);
        if (!IsTaken(index))
            return;
        _resting.Add(index);
        if (_resting.Count > MaxResting)
            Wake(_resting[0]);
    }

    public bool IsTaken(UInt128 number) => IsInside(number) ? IsTaken((int)(number - _first)) : _outside.Contains(number);

    /// <summary>Goes on with the number at this place of the rotation, which begins anew after the last number.</summary>
    public void GoOnFrom(ulong place) => _next = (int)(place % (ulong)_size);

    private bool IsInside(UInt128 number) => number >= _first && number - _first < (UInt128)_size;

    private bool IsTaken(int index) => IsHeld(index) && !_resting.Contains(index);

    private bool IsHeld(int index) => index / 64 < _words.Length && (_words[index / 64] & (1UL << (index % 64))) != 0;

    private void Wake(int index)
    {
        _resting.Remove(index);
        _words[index / 64] &= ~(1UL << (index % 64));
        _held--;
    }

    private void Hold(int index)
    {
        if (index / 64 >= _words.Length)
            Array.Resize(ref _words, Math.Max((index / 64) + 1, Math.Min(_words.Length * 2, (_size + 63) / 64)));
        _words[index / 64] |= 1UL << (index % 64);
        _held++;
    }

    /// <summary>The first free index in [from, to); -1 if there is none.</summary>
    private int FindFree(int from, int to)
    {
        for (var index = from; index < to;)
        {
            var word = index / 64;
            if (word >= _words.Length)
                return index;
            var free = ~_words[word] & (ulong.MaxValue << (index % 64));
            if (free != 0)
            {
                var found = (word * 64) + BitOperations.TrailingZeroCount(free);
                return found < to ? found : -1;
            }
            index = (word + 1) * 64;
        }
        return -1;
    }
}
