using System.Collections.ObjectModel;

namespace Skep.State;

/// <summary>The operations that a state needs of each table, whatever its kind of object. A Try method returns false if its argument is for another table.</summary>
internal interface IObjectTable
{
    /// <summary>All objects, as a snapshot stores them.</summary>
    IEnumerable<SnapshotRecord> Records { get; }

    bool TryApply(Mutation mutation, ClusterState state, List<Change> changes);

    bool TryTakeOver(Change change);

    bool TryRestore(SnapshotRecord record);
}

/// <summary>All objects of one kind, by id. A new kind needs its messages in Protos, its change in Change.cs, and one such table in <see cref="ClusterState"/>.</summary>
/// <remarks>The state gives a version and times to objects that implement <see cref="Wire.IVersioned"/>.</remarks>
/// <param name="changeOf">Creates the change from an old object (null: it is created) to a new one (null: it is removed).</param>
/// <param name="put">The object that a mutation puts; null for other mutations.</param>
/// <param name="removed">The id of the object that a mutation removes; null for other mutations.</param>
/// <param name="stored">The object in a snapshot's record; null for other records.</param>
public class ObjectTable<T>(
    Func<T, string> idOf, Func<T?, T?, ObjectChange<T>> changeOf, Func<Mutation, T?> put, Func<Mutation, string?> removed, Func<SnapshotRecord, T?> stored, Func<T, SnapshotRecord> recordOf)
    : ReadOnlyDictionary<string, T>(new Dictionary<string, T>()), IObjectTable where T : class
{
    IEnumerable<SnapshotRecord> IObjectTable.Records => Dictionary.Values.Select(recordOf);

    bool IObjectTable.TryApply(Mutation mutation, ClusterState state, List<Change> changes)
    {
        var now = put(mutation);
        if ((now is null ? removed(mutation) : idOf(now)) is not { } id)
            return false;
        var old = now is null ? Get(id) : this.GetValueOrDefault(id);
        if (now is Wire.IVersioned versioned)
        {
            versioned.Meta = state.NextMeta(old as Wire.IVersioned, versioned, mutation.Saved);
            if (mutation.KeepsUpdatedAt && old is Wire.IVersioned former)
                versioned.Meta.UpdatedAt = former.Meta.UpdatedAt;
        }
        var change = Complete(changeOf(old, now));
        Put(change);
        changes.Add(change);
        return true;
    }

    bool IObjectTable.TryTakeOver(Change change)
    {
        if (change is not ObjectChange<T> ours)
            return false;
        Put(ours);
        return true;
    }

    bool IObjectTable.TryRestore(SnapshotRecord record)
    {
        if (stored(record) is not { } restored)
            return false;
        Put(changeOf(null, restored));
        return true;
    }

    /// <exception cref="StateDivergedException">There is no such object.</exception>
    internal T Get(string id) =>
        TryGetValue(id, out var value) ? value : throw new StateDivergedException($"a mutation names the unknown {typeof(T).Name} {id}");

    /// <summary>Adds to a change what depends on the objects in the table.</summary>
    private protected virtual ObjectChange<T> Complete(ObjectChange<T> change) => change;

    private protected virtual void Put(ObjectChange<T> change)
    {
        if (change.New is { } now)
            Dictionary[idOf(now)] = now;
        else
            Dictionary.Remove(idOf(change.Old!));
    }
}
