namespace Skep.Volumes.Helpers;

/// <summary>Chooses the node for a helper that needs no volume.</summary>
internal static class HelperNodes
{
    /// <summary>Prefers a manager, which has all secrets anyway.</summary>
    /// <exception cref="CommandException">No node takes tasks.</exception>
    public static async Task<Types.Node> AnyAsync(DockerApi api, CancellationToken cancellation) =>
        (await api.Nodes.ListAsync(cancellation))
            .Where(node => node.TakesTasks() && DockerLabels.NamespaceOf(node) is null)
            .OrderBy(node => !node.Spec.IsManager())
            .ThenBy(node => node.Description.Hostname, StringComparer.Ordinal)
            .FirstOrDefault() ?? throw new CommandException(
                "no node is ready and active, and skep needs one to run a helper container. See: docker node ls");
}
