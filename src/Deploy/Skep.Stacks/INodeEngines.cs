namespace Skep.Stacks;

/// <summary>Connects to the engines of nodes, for what managers do not know: plain containers, and volumes.</summary>
public interface INodeEngines
{
    /// <summary>The ID of the node whose engine answers through the cluster's API; empty if none does.</summary>
    Task<string> ManagerNodeAsync(CancellationToken cancellation);

    /// <summary>Whether something says that this node can be reached, so that a try is no mere guess.</summary>
    bool IsKnown(Types.Node node);

    /// <returns>A connection that the caller must not dispose.</returns>
    /// <exception cref="CommandException">It cannot be reached, or another host answers.</exception>
    Task<DockerApi> OpenAsync(Types.Node node, CancellationToken cancellation);
}
