namespace Skep.State;

/// <summary>A hash index of the places in an array. It takes 12 to 16 bytes per place; a dictionary takes 28 to 56 and also holds the key.</summary>
/// <remarks>
/// The caller walks through all places of a hash with <see cref="First"/> and <see cref="Next"/>, and compares the items itself. The index stores the hashes, so
/// copying and growing compute none.
/// </remarks>
internal sealed class PlaceIndex
{
    private const int None = -1;

    private int[] _buckets; // the first place of each bucket, counted from 1; 0: none
    private readonly Chunks<Link> _links; // by place
    private int _count;

    public PlaceIndex() => (_buckets, _links) = (new int[16], new Chunks<Link>());

    private PlaceIndex(PlaceIndex other) => (_buckets, _links, _count) = ([.. other._buckets], other._links.Clone(), other._count);

    public int Count => _count;

    public PlaceIndex Clone() => new(this);

    /// <summary>The first place of a hash; -1 if there is none.</summary>
    public int First(int hash) => FirstOf(hash, _buckets[Bucket(hash)] - 1);

    /// <summary>The next place with the same hash; -1 if there is none.</summary>
    public int Next(int place) => FirstOf(_links[place].Hash, _links[place].Next - 1);

    /// <summary>Adds a place. It must not be in the index yet.</summary>
    public void Add(int hash, int place)
    {
        if (_count == _buckets.Length)
            Grow();
        _links.Reach(place);
        _count++;
        _links[place].Hash = hash;
        Chain(place);
    }

    /// <summary>Removes a place. It must be in the index.</summary>
    public void Remove(int place)
    {
        ref var link = ref _buckets[Bucket(_links[place].Hash)];
        while (link != place + 1)
            link = ref _links[link - 1].Next;
        link = _links[place].Next;
        _count--;
    }

    private int FirstOf(int hash, int place)
    {
        while (place != None && _links[place].Hash != hash)
            place = _links[place].Next - 1;
        return place;
    }

    private void Grow()
    {
        var old = _buckets;
        _buckets = new int[2 * old.Length];
        foreach (var first in old)
        {
            for (var at = first; at != 0;)
            {
                var place = at - 1;
                at = _links[place].Next;
                Chain(place);
            }
        }
    }

    private void Chain(int place)
    {
        ref var bucket = ref _buckets[Bucket(_links[place].Hash)];
        _links[place].Next = bucket;
        bucket = place + 1;
    }

    // The multiplication spreads the hashes: the hash of a number is the number itself.
    private int Bucket(int hash) => (int)((unchecked((uint)hash * 2654435769u) * (ulong)_buckets.Length) >> 32);

    private struct Link
    {
        public int Hash;

        /// <summary>The next place in the bucket, counted from 1; 0: none.</summary>
        public int Next;
    }
}
