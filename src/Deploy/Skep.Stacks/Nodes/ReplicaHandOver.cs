using Skep.Docker;
using Skep.Planning.Nodes;

namespace Skep.Stacks.Nodes;

/// <summary>Waits around the drain of a node that owns replicated volumes. The leader moves them by itself.</summary>
internal sealed class ReplicaHandOver(DockerApi api, Poller poller, Action<string> report)
{
    /// <summary>In a rolling restart, the standby is the host that has just come back.</summary>
    /// <returns>The volumes that the drain will move. The services of any others wait for the node.</returns>
    public async Task<List<string>> UntilInSyncAsync(Types.Node node, DataFacts facts, CancellationToken cancellation)
    {
        List<string> moving = [];
        foreach (var (volume, _) in facts.Records.Where(record => record.Value.IsReplicated && record.Value.NodeId == node.ID))
        {
            var status = await api.Replicas.StatusAsync(volume, cancellation);
            if (node.Status.State != NodeState.Ready
                || facts.Nodes.FirstOrDefault(one => one.ID == status?.StandbyId)?.TakesTasks() != true)
                continue;
            async Task<bool> IsInSyncAsync() =>
                (status = await api.Replicas.StatusAsync(volume, cancellation)) is null or { State: ReplicationState.InSync };
            if (status!.State != ReplicationState.InSync)
                report($"waiting until {volume} is in sync with {status.Standby}");
            if (!await poller.UntilAsync(IsInSyncAsync, cancellation))
                throw new CommandException($"{volume} is not in sync yet: {status}. Try again when it is. See: skep volume ls");
            moving.Add(volume);
        }
        return moving;
    }

    /// <exception cref="CommandException">It has not moved in time.</exception>
    public async Task UntilMovedAsync(string volume, string formerOwner, CancellationToken cancellation)
    {
        async Task<bool> HasMovedAsync() => await api.Replicas.StatusAsync(volume, cancellation) is not { } status
            || (status.StandbyId == formerOwner && status.State != ReplicationState.Unavailable);
        if (!await poller.UntilAsync(HasMovedAsync, cancellation))
            throw new CommandException($"timed out waiting for {volume} to move to its standby. See: skep status");
    }
}
