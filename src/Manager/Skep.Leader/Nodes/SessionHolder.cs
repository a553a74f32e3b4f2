namespace Skep.Leader.Nodes;

/// <summary>Finds the manager that holds a recorded session.</summary>
public static class SessionHolder
{
    /// <summary>The manager that holds the session; null if that run of skepd has ended (by a restart or the removal of its manager), and its sessions with it.</summary>
    public static State.Manager? Of(ClusterState state, HeldSession session)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(session);
        // There are only a few managers, so no index is needed.
        foreach (var manager in state.Managers.Values)
        {
            if (manager.Run == session.Run)
                return manager;
        }
        return null;
    }

    /// <summary>True if the manager serves nodes. A demoted one has no state to serve from, so its sessions count as ended.</summary>
    public static bool Lives(State.Manager manager)
    {
        ArgumentNullException.ThrowIfNull(manager);
        return manager is { Unreachable: false, IsMember: true };
    }
}
