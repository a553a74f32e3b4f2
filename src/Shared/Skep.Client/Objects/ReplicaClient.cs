using Skep.Docker;

namespace Skep.Client.Objects;

/// <summary>Changes replicated volumes. Each call returns at once, and the volume's record shows the progress.</summary>
public sealed class ReplicaClient(DockerApi api)
{
    /// <summary>Replicates a volume. If it is replicated already, only the size counts.</summary>
    public Task UpdateAsync(string volume, long size, string ownerId, string standbyId, CancellationToken cancellation) =>
        SendAsync(volume, "update", new() { Size = size, NodeID = ownerId, StandbyID = standbyId }, cancellation);

    /// <param name="force">Whether that copy is used although it may lack writes.</param>
    public Task MoveAsync(string volume, string nodeId, bool force, CancellationToken cancellation) =>
        SendAsync(volume, "move", new() { NodeID = nodeId, Force = force }, cancellation);

    public Task ReplaceStandbyAsync(string volume, string nodeId, CancellationToken cancellation) =>
        SendAsync(volume, "move", new() { StandbyID = nodeId }, cancellation);

    /// <summary>Deletes both copies. The record stays, as that of a plain volume without data.</summary>
    public Task DiscardAsync(string volume, CancellationToken cancellation) =>
        SendAsync(volume, "remove", new() { Discard = true }, cancellation);

    /// <param name="force">Whether the data stays in the hosts' files, instead of being copied to a plain volume.</param>
    public Task RemoveAsync(string volume, bool force, CancellationToken cancellation) =>
        SendAsync(volume, "remove", new() { Force = force }, cancellation);

    /// <returns>Null unless the volume is replicated.</returns>
    public async Task<ReplicationStatus?> StatusAsync(string volume, CancellationToken cancellation) => ReplicationStatus.Parse(
        (await api.Configs.FindByNameAsync(RecordLabels.NameOf(volume, RecordLabels.Volume), cancellation))?.Spec.Labels);

    /// <returns>Those of the replicated ones, by volume.</returns>
    public async Task<Dictionary<string, ReplicationStatus>> StatusesAsync(
        IEnumerable<VolumeRecord> records, CancellationToken cancellation)
    {
        var statuses = new Dictionary<string, ReplicationStatus>();
        foreach (var record in records.Where(record => record.IsReplicated))
        {
            if (await StatusAsync(record.Volume, cancellation) is { } status)
                statuses[record.Volume] = status;
        }
        return statuses;
    }

    private async Task SendAsync(string volume, string action, Types.ReplicaRequest request, CancellationToken cancellation)
    {
        try
        {
            await api.SendAsync($"/skep/replicas/{Uri.EscapeDataString(volume)}/{action}", request, cancellation);
        }
        catch (DockerException e) when (e.Error == DockerError.UnknownRoute)
        {
            throw new CommandException("these managers do not support replicated volumes. Upgrade them: skep upgrade");
        }
    }
}
