namespace Skep.Stacks.Projects;

/// <summary>Removes volumes from the nodes whose engines an admin does not reach.</summary>
public interface IVolumeRemover
{
    /// <summary>Does nothing if the node lacks the volume. The caller holds the volume's lease.</summary>
    /// <param name="project">The project that must have created the volume; null for any.</param>
    Task RemoveAsync(Types.Node node, string volume, string? project, CancellationToken cancellation);
}
