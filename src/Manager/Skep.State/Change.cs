namespace Skep.State;

/// <summary>What a mutation did to one object. Old is null if the object was created, New is null if it was removed.</summary>
public abstract record Change;

/// <summary>A change of one object of a kind that has many.</summary>
public abstract record ObjectChange<T>(T? Old, T? New) : Change where T : class
{
    public T Either => New ?? Old!;
}

public sealed record ClusterChange(Wire.Cluster? Old, Wire.Cluster New) : Change;

public sealed record ManagerChange(Manager? Old, Manager? New) : ObjectChange<Manager>(Old, New);

public sealed record NodeChange(Wire.Node? Old, Wire.Node? New) : ObjectChange<Wire.Node>(Old, New);

/// <summary>A node has a new session, perhaps with another manager; or the node was removed, and its session with it.</summary>
public sealed record SessionChange(HeldSession? Old, HeldSession? New) : ObjectChange<HeldSession>(Old, New);

public sealed record ServiceChange(Wire.Service? Old, Wire.Service? New) : ObjectChange<Wire.Service>(Old, New)
{
    /// <summary>The spec that new tasks of the service get from now on; null if the service was removed.</summary>
    public TaskSpecRecord? Spec { get; init; }
}

public sealed record NetworkChange(Wire.Network? Old, Wire.Network? New) : ObjectChange<Wire.Network>(Old, New);

public sealed record SecretChange(Wire.Secret? Old, Wire.Secret? New) : ObjectChange<Wire.Secret>(Old, New);

public sealed record ConfigChange(Wire.Config? Old, Wire.Config? New) : ObjectChange<Wire.Config>(Old, New);

public sealed record ErrandRecordChange(ErrandRecord? Old, ErrandRecord? New) : ObjectChange<ErrandRecord>(Old, New);

public sealed record NamespaceChange(Wire.ClusterNamespace? Old, Wire.ClusterNamespace? New) : ObjectChange<Wire.ClusterNamespace>(Old, New);

public sealed record TokenChange(Wire.NodeToken? Old, Wire.NodeToken? New) : ObjectChange<Wire.NodeToken>(Old, New);

public sealed record ReplicaChange(Wire.ReplicatedVolume? Old, Wire.ReplicatedVolume? New) : ObjectChange<Wire.ReplicatedVolume>(Old, New);

public sealed record TaskChange(TaskRecord? Old, TaskRecord? New) : ObjectChange<TaskRecord>(Old, New)
{
    /// <summary>Where the task is in its table, and so probably in a copy of the table. It saves the copy a lookup.</summary>
    internal int Place { get; init; }
}
