namespace Skep.Leader.Priorities;

/// <summary>Finds the fewest items whose amounts add up to a need, in each of several resources.</summary>
internal sealed class SmallestCover
{
    /// <summary>The problem is NP-hard. After so many steps, a set that is merely small will do.</summary>
    private const int MaxSteps = 5_000;

    private readonly IReadOnlyList<long[]> _items;
    private readonly long[] _need;

    /// <summary>For each index, the largest amounts of the items up to it.</summary>
    private readonly long[][] _largest;
    private readonly List<int> _chosen = [];
    private int _steps;

    private SmallestCover(IReadOnlyList<long[]> items, long[] need)
    {
        (_items, _need, _largest) = (items, [.. need], new long[items.Count][]);
        for (var i = 0; i < items.Count; i++)
            _largest[i] = i == 0 ? items[0] : [.. items[i].Zip(_largest[i - 1], Math.Max)];
    }

    private bool IsCovered => Array.TrueForAll(_need, amount => amount <= 0);

    /// <param name="items">Of two sets of equal size, the one whose last item comes earlier is chosen.</param>
    /// <returns>The indexes of the items; null if all together are too little.</returns>
    public static List<int>? Of(IReadOnlyList<long[]> items, long[] need)
    {
        if (need.Where((amount, resource) => items.Sum(item => (double)item[resource]) < amount).Any())
            return null;
        var cover = new SmallestCover(items, need);
        for (var size = 0; size <= items.Count && cover._steps < MaxSteps; size++)
        {
            if (cover.TryChoose(size, items.Count))
                return cover._chosen;
        }
        return cover.ChooseGreedily();
    }

    private bool TryChoose(int size, int end)
    {
        if (size == 0)
            return IsCovered;
        for (var i = size - 1; i < end && _steps < MaxSteps; i++)
        {
            if (!MayCover(i, size))
                continue;
            _steps++;
            Choose(i, 1);
            if (TryChoose(size - 1, i))
                return true;
            Choose(i, -1);
        }
        return false;
    }

    /// <summary>Whether this item and the best of those before it could be enough.</summary>
    private bool MayCover(int last, int size)
    {
        for (var resource = 0; resource < _need.Length; resource++)
        {
            var others = size > 1 ? (double)_largest[last - 1][resource] * (size - 1) : 0;
            if (_items[last][resource] + others < _need[resource])
                return false;
        }
        return true;
    }

    private List<int> ChooseGreedily()
    {
        double ShareOf(int index) => _need.Zip(_items[index], (need, amount) => need <= 0 ? 0 : Math.Min(1, (double)amount / need)).Sum();
        var left = Enumerable.Range(0, _items.Count).ToList();
        while (!IsCovered && left.Count > 0)
        {
            Choose(left.MaxBy(ShareOf), 1);
            left.Remove(_chosen[^1]);
        }
        return _chosen;
    }

    private void Choose(int index, int sign)
    {
        for (var resource = 0; resource < _need.Length; resource++)
            _need[resource] -= sign * _items[index][resource];
        if (sign > 0)
            _chosen.Add(index);
        else
            _chosen.RemoveAt(_chosen.Count - 1);
    }
}
