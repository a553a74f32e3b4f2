using Skep.History;

namespace Skep.Api.Engine;

/// <summary>Finds the engine of a container that a team may enter.</summary>
public interface ITeamContainers
{
    /// <param name="purpose">For the audit log; null for a call that only follows such a one.</param>
    /// <returns>Null unless it is that of a running task in the user's namespace.</returns>
    /// <exception cref="ApiException">The user may not enter it, or its node cannot be reached.</exception>
    Task<EngineAddress?> ReachAsync(Asker asker, string containerId, string? purpose, CancellationToken cancellation);
}

/// <summary>Opens the way to the engine of any node.</summary>
public interface IEngineTunnels
{
    /// <exception cref="ApiException">The node cannot be reached.</exception>
    Task<EngineAddress> OpenAsync(string nodeId, CancellationToken cancellation);
}
