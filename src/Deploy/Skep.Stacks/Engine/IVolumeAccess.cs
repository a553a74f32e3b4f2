namespace Skep.Stacks.Engine;

/// <summary>What a node has of a volume.</summary>
public enum CopyContent
{
    /// <summary>Also if the node could not be asked.</summary>
    Data,
    Empty,

    /// <summary>A move or restore has left it behind, and it has not changed since.</summary>
    OldCopy,
}

/// <summary>What a deployment can have the volume helpers do, instead of refusing.</summary>
public interface IVolumeAccess
{
    /// <summary>Starts the services that a killed move or backup has left stopped.</summary>
    Task ResumeAsync(IReadOnlySet<string> volumes, CancellationToken cancellation);

    /// <summary>Takes data files of one node into their folders. Their services' tasks are killed.</summary>
    /// <param name="committing">Called just before the point of no return.</param>
    Task MoveFilesAsync(
        IReadOnlyList<Planning.Databases.FileMove> moves, Types.Node node, Action committing, CancellationToken cancellation);

    Task<CopyContent> InspectAsync(string volume, Types.Node node, CancellationToken cancellation);

    /// <returns>False only if a volume or host folder is known to have no file that was changed since then.</returns>
    Task<bool> MayHaveChangedAsync(Types.Mount storage, Types.Node node, DateTimeOffset since, CancellationToken cancellation);

    /// <returns>The round-trip time from the node to the engine at that address; null if it cannot be measured.</returns>
    Task<TimeSpan?> PingAsync(Types.Node node, string address, CancellationToken cancellation);

    /// <summary>Stores on the nodes what these records say. A failure is only reported.</summary>
    Task ConfirmAsync(IReadOnlyList<string> records, CancellationToken cancellation);
}
