namespace Skep.Compose.Folders;

/// <summary>What a path of the project is in the cluster.</summary>
/// <param name="Name">Relative to the project's folder, as a Compose file writes it.</param>
internal abstract record MountedPath(string Name);

/// <summary>Code: the nodes get a read-only copy.</summary>
internal sealed record ShippedPath(string Name, ProjectPath Content) : MountedPath(Name);

/// <summary>Data: a volume on one node.</summary>
/// <param name="Note">Why, and how to choose otherwise; null if there is nothing to say.</param>
/// <param name="Seed">What a new volume starts with; null to leave that to Docker.</param>
internal record DataFolder(string Name, string Volume, string? Note, ProjectPath? Seed) : MountedPath(Name);

/// <summary>Data in a single file: a volume on one node, of which services mount only that file.</summary>
/// <param name="Seed">What a new volume starts with. No task can start without it.</param>
internal sealed record DataFile(string Name, string Volume, string? Note, ProjectPath? Seed) : DataFolder(Name, Volume, Note, Seed)
{
    /// <summary>Whether it is a database that the cluster does not have yet, and so is refused.</summary>
    public bool IsNewDatabase { get; init; }
}

/// <summary>A path that a service has mounted from its node, and keeps.</summary>
internal sealed record NodePath(string Name, Mount Mount) : MountedPath(Name);
