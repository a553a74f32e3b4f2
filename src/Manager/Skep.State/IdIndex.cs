namespace Skep.State;

/// <summary>The ids of a table's objects, by keys that several may share. The order is the same on every manager.</summary>
internal sealed class IdIndex
{
    private readonly Dictionary<string, SortedSet<string>> _ids = [];

    public IEnumerable<string> Of(string key) => _ids.GetValueOrDefault(key) ?? Enumerable.Empty<string>();

    public void Add(string key, string id)
    {
        if (!_ids.TryGetValue(key, out var ids))
            _ids[key] = ids = new(StringComparer.Ordinal);
        ids.Add(id);
    }

    public void Remove(string key, string id)
    {
        if (_ids.TryGetValue(key, out var ids) && ids.Remove(id) && ids.Count == 0)
            _ids.Remove(key);
    }
}
