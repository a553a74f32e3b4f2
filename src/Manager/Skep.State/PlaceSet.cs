using System.Numerics;

namespace Skep.State;

/// <summary>A set of places in the <see cref="TaskTable"/>, with one bit for each place.</summary>
internal sealed class PlaceSet
{
    private const int Bits = 64;

    private ulong[] _words = [];

    /// <summary>In ascending order. The set may change meanwhile.</summary>
    public IEnumerable<int> Places
    {
        get
        {
            for (var place = NextFrom(0); place >= 0; place = NextFrom(place + 1))
                yield return place;
        }
    }

    public int Count => _words.Sum(BitOperations.PopCount);

    public bool Contains(int place) => place / Bits < _words.Length && (_words[place / Bits] & (1UL << place)) != 0;

    public void Set(int place, bool isMember)
    {
        if (Contains(place) == isMember)
            return;
        if (place / Bits >= _words.Length)
            Array.Resize(ref _words, 2 * ((place / Bits) + 1));
        _words[place / Bits] ^= 1UL << place;
    }

    public PlaceSet Clone() => new() { _words = [.. _words] };

    private int NextFrom(int place)
    {
        for (; place / Bits < _words.Length; place += Bits - (place % Bits))
        {
            if (_words[place / Bits] >> place is not 0 and var rest)
                return place + BitOperations.TrailingZeroCount(rest);
        }
        return -1;
    }
}
