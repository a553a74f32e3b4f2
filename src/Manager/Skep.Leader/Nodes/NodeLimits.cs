namespace Skep.Leader.Nodes;

/// <summary>
/// Limits for all data that nodes can make managers store. Many people may have a worker token, and a worker's certificate must give only the right to run tasks.
/// <see cref="NodeAllowances"/> limits the rate.
/// </summary>
public static class NodeLimits
{
    /// <summary>A node's description of itself. Engines with all existing plugins send about 4 KB.</summary>
    public const int DescriptionBytes = 32 * 1024;

    /// <summary>The number of nodes, far above that of any real cluster.</summary>
    public const int Nodes = 150_000;

    /// <summary>A task's message or error. Longer texts are cut, because the reason is at the beginning.</summary>
    public const int StatusTextLength = 4 * 1024;

    /// <summary>A task's whole status, with its container and ports.</summary>
    public const int StatusBytes = 32 * 1024;

    /// <summary>The containers of one node on attachable networks (docker run --network).</summary>
    public const int AttachmentsPerNode = 1_000;

    /// <summary>The request of such a container: a network, addresses, aliases.</summary>
    public const int AttachmentBytes = 16 * 1024;

    /// <summary>Nodes that have a certificate and never opened a session. When more join, the oldest are removed.</summary>
    public const int NodesNeverSeen = 10_000;

    /// <summary>Standbys that have not proven their host. When more join, the oldest are removed.</summary>
    public const int UnprovenSkepds = 100;

    /// <exception cref="ControlException">The description is too large.</exception>
    internal static void RequireDescription(Wire.NodeDescription? description)
    {
        if (description?.CalculateSize() is { } size && size > DescriptionBytes)
            throw new ControlException(ControlError.InvalidArgument,
                $"the node's description has {size} bytes; the limit is {DescriptionBytes}");
    }

    /// <summary>Cuts the texts of a status to the length that may be stored.</summary>
    /// <returns>False if the status is still too large.</returns>
    public static bool Fit(Wire.TaskStatus status)
    {
        ArgumentNullException.ThrowIfNull(status);
        status.Message = Cut(status.Message);
        status.Err = Cut(status.Err);
        return status.CalculateSize() <= StatusBytes;
    }

    /// <summary>Replaces the control characters in a status, which commands such as docker service ps would send to a terminal.</summary>
    public static void MakePrintable(Wire.TaskStatus status)
    {
        ArgumentNullException.ThrowIfNull(status);
        (status.Message, status.Err) = (Printable(status.Message), Printable(status.Err));
        status.Container?.ContainerId = Printable(status.Container.ContainerId);
    }

    internal static void RequireRoomFor(AttachNetwork attach, ClusterState state)
    {
        var nodeId = attach.NodeId;
        if (attach.Config.CalculateSize() + attach.ContainerId.Length > AttachmentBytes)
            throw new ControlException(ControlError.InvalidArgument, $"an attachment to a network may ask for {AttachmentBytes} bytes at most");
        if (state.Tasks.OnNode(nodeId).Count(task => task.IsAttachment) >= AttachmentsPerNode)
            throw new ControlException(ControlError.FailedPrecondition,
                $"node {nodeId} has reached its limit of {AttachmentsPerNode} containers on attachable networks");
    }

    /// <summary>Removes the oldest unproven standbys, so that one more can join.</summary>
    internal static void ForgetUnprovenSkepds(Turn turn)
    {
        var unproven = turn.State.Managers.Values.Where(manager => manager.Standby && manager.RaftId == 0 && manager.NodeId.Length == 0).ToList();
        foreach (var manager in unproven.OrderBy(manager => manager.JoinedAt).Take(unproven.Count - UnprovenSkepds + 1))
            turn.Emit(new Mutation { RemoveManager = new RemoveObject { Id = manager.Id } });
    }

    private static string Printable(string text) => text.AsSpan().ContainsAnyExceptInRange(' ', '~')
        ? string.Concat(text.Select(letter => char.IsControl(letter) && letter is not ('\n' or '\t') ? ' ' : letter))
        : text;

    private static string Cut(string text)
    {
        if (text.Length <= StatusTextLength)
            return text;
        var end = char.IsHighSurrogate(text[StatusTextLength - 1]) ? StatusTextLength - 1 : StatusTextLength;
        return text[..end];
    }
}
