using Skep.Client;
using Skep.Docker;
using Skep.Stacks;
using Skep.Stacks.Nodes;
using Skep.Stacks.Records;
using Skep.Volumes.Moving;

namespace Skep.Operations.Data;

/// <summary>Moves replicated volumes. The leader and the hosts do the work, so no helper is needed.</summary>
internal static class ReplicaMoves
{
    /// <summary>skep volume move, or with force skep volume use.</summary>
    /// <returns>False if the volume is not replicated.</returns>
    public static async Task<bool> TryAsync(VolumeSession session, string volume, string name, bool force, CancellationToken cancellation)
    {
        var api = session.Api;
        if (!RecordLabels.IsPlainName(volume) || await api.Replicas.StatusAsync(volume, cancellation) is not { } status)
            return false;
        var nodes = await api.Nodes.ListAsync(cancellation);
        var node = MovePlan.Find(name, nodes);
        var record = await RecordAsync(api, volume, cancellation);
        var plan = new ReplicaMovePlan(record, status, nodes, await api.Services.ListAsync(cancellation));
        var moves = force ? plan.Use(node) : plan.MoveTo(node);
        moves.ForEach(move => session.Report($"{move}"));
        if (moves.Count == 0)
            session.Report($"{volume} is on {node.Description.Hostname} already: nothing to do");
        else if (session.Proceed([]))
            await RunAsync(session, moves, force ? "skep volume use" : "skep volume move", cancellation);
        return true;
    }

    /// <param name="to">Gets the volumes that the node owns; null for their standbys.</param>
    public static async Task<List<ReplicaMove>> PlanEmptyingAsync(
        VolumeSession session, Types.Node node, Types.Node? to, CancellationToken cancellation)
    {
        var api = session.Api;
        var records = await new VolumeRecordStore(api).ReadAllAsync(cancellation);
        if (await api.Replicas.StatusesAsync(records.Values, cancellation) is not { Count: > 0 } statuses)
            return [];
        var (nodes, services) = (await api.Nodes.ListAsync(cancellation), await api.Services.ListAsync(cancellation));
        return
        [
            .. statuses.OrderBy(one => one.Key, StringComparer.Ordinal)
                .SelectMany(one => new ReplicaMovePlan(records[one.Key], one.Value, nodes, services).Leave(node, to)),
        ];
    }

    public static async Task RunAsync(VolumeSession session, List<ReplicaMove> moves, string command, CancellationToken cancellation)
    {
        foreach (var move in moves.Where(move => move.Kind != ReplicaMoveKind.KeepStandby))
        {
            await using var leases = new Leases(session.Context.Deploy, command);
            await leases.LockDataAsync([move.Volume], session.Context.Timeout, cancellation);
            if (move.Kind == ReplicaMoveKind.ReplaceStandby)
                await session.Api.Replicas.ReplaceStandbyAsync(move.Volume, move.To.ID, cancellation);
            if (move.Kind != ReplicaMoveKind.Force)
                await UntilInSyncAsync(session, move, leases, cancellation);
            if (move.Kind == ReplicaMoveKind.ReplaceStandby)
                session.Report($"{move.Target} is the standby of {move.Volume}. {move.From} keeps its old copy in /var/lib/skep-replicas");
            else
                await HandOverAsync(session, move, leases, cancellation);
        }
    }

    /// <summary>A copy takes as long as its data needs, so only the other states time out.</summary>
    private static async Task UntilInSyncAsync(VolumeSession session, ReplicaMove move, Leases leases, CancellationToken cancellation)
    {
        for (var wait = new TaskWait(session.Context.Deploy, session.Context.Timeout, leases); ;)
        {
            var status = await wait.NextAsync(() => session.Api.Replicas.StatusAsync(move.Volume, cancellation), cancellation);
            if (status is null || (!status.IsReplacing && status.StandbyId != move.To.ID))
                throw new CommandException($"{move.Target} is not the standby of {move.Volume} after all. See: skep status");
            if (status.State == ReplicationState.InSync)
                return;
            if (status.State == ReplicationState.Resyncing)
                wait.Restart();
            wait.ShowOrFail($"{move.Volume}: {status}", $"{move.Volume} is not in sync yet: {status}. See: skep status");
        }
    }

    private static async Task HandOverAsync(VolumeSession session, ReplicaMove move, Leases leases, CancellationToken cancellation)
    {
        var (api, volume, host) = (session.Api, move.Volume, move.Target);
        await leases.LockVolumesAsync([volume], session.Context.Timeout, cancellation);
        await api.Replicas.MoveAsync(volume, move.To.ID, force: move.Kind == ReplicaMoveKind.Force, cancellation);
        var wait = new TaskWait(session.Context.Deploy, session.Context.Timeout, leases);
        while (await wait.NextAsync(() => api.Replicas.StatusAsync(volume, cancellation), cancellation)
            is { State: ReplicationState.Unavailable } now)
            wait.ShowOrFail($"waiting until {host} serves {volume}", $"{host} does not serve {volume} yet: {now}. See: skep status");
        var moved = await RecordAsync(api, volume, cancellation);
        if (moved.NodeId != move.To.ID)
            throw new CommandException($"{volume} has failed over to {moved.Hostname} meanwhile. See: skep status");
        session.Record(new VolumeResult.Confirmed(moved, true));
        session.Report($"{volume} is on {host}, where its services start now");
    }

    private static async Task<VolumeRecord> RecordAsync(DockerApi api, string volume, CancellationToken cancellation) =>
        (await new VolumeRecordStore(api).ReadAllAsync(cancellation)).GetValueOrDefault(volume)
            ?? throw new CommandException($"{volume} has been deleted meanwhile");
}
