using Skep.Client;
using Skep.Docker;
using Skep.Stacks.Records;
using Skep.Volumes.Moving;

namespace Skep.Operations.Data;

/// <summary>skep volume move and skep volume use for a replicated volume. They copy nothing, and need no helper.</summary>
internal static class ReplicaMoves
{
    /// <param name="force">Whether the node's copy is used although it may lack writes.</param>
    /// <returns>False if the volume is not replicated.</returns>
    public static async Task<bool> TryAsync(VolumeSession session, string volume, string name, bool force, CancellationToken cancellation)
    {
        var api = session.Api;
        if (!RecordLabels.IsPlainName(volume) || await api.Replicas.StatusAsync(volume, cancellation) is not { } status)
            return false;
        var record = (await new VolumeRecordStore(api).ReadAllAsync(cancellation))[volume];
        var nodes = await api.Nodes.ListAsync(cancellation);
        var node = MovePlan.Find(name, nodes);
        var host = node.Description.Hostname;
        if (host != record.Hostname && host != status.Standby)
            throw MovePlan.OnlyToStandby(record);
        var isServed = status.State is ReplicationState.InSync or ReplicationState.Resyncing or ReplicationState.Single
            && nodes.Any(one => one.ID == record.NodeId && one.Status.State == NodeState.Ready);
        if (node.ID == record.NodeId && (isServed || !force))
        {
            session.Report($"{volume} is on {host} already: nothing to do");
            return true;
        }
        force &= !isServed;
        if (!force && status.State != ReplicationState.InSync)
            throw new CommandException($"{volume} cannot move until both copies are in sync: {status}. See: skep status");
        var other = host == record.Hostname ? status.Standby : record.Hostname;
        session.Report(force
            ? $"use  {volume}  on {host}, WITHOUT the writes that only {other} has. Power {other} off first. It keeps its copy's files"
            : $"move  {volume}  from {other} to its standby {host}. Its services restart there, and nothing is copied");
        if (!session.Proceed([]))
            return true;

        await using var leases = new Leases(session.Context.Deploy, force ? "skep volume use" : "skep volume move");
        await leases.LockDataAsync([volume], session.Context.Timeout, cancellation);
        await leases.LockVolumesAsync([volume], session.Context.Timeout, cancellation);
        await api.Replicas.MoveAsync(volume, node.ID, force, cancellation);
        var wait = new Stacks.TaskWait(session.Context.Deploy, session.Context.Timeout, leases);
        while (await wait.NextAsync(() => api.Replicas.StatusAsync(volume, cancellation), cancellation)
            is { State: ReplicationState.Unavailable } now)
            wait.ShowOrFail($"waiting until {host} serves {volume}", $"{host} does not serve {volume} yet: {now}. See: skep status");
        var moved = (await new VolumeRecordStore(api).ReadAllAsync(cancellation))[volume];
        if (moved.NodeId != node.ID)
            throw new CommandException($"{volume} has failed over to {moved.Hostname} meanwhile. See: skep status");
        session.Record(new VolumeResult.Confirmed(moved, true));
        session.Report($"{volume} is on {host}, where its services start now");
        return true;
    }
}
