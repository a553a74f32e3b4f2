using Skep.Planning.Specs;

namespace Skep.Volumes.Moving;

/// <summary>All that the managers know of where volumes are.</summary>
public sealed record VolumeMap(
    IReadOnlyList<Types.Service> Services,
    IReadOnlyList<Types.Task> Tasks,
    IReadOnlyList<Types.Node> Nodes,
    IReadOnlyDictionary<string, VolumeRecord> Records)
{
    public static async Task<VolumeMap> ReadAsync(DockerApi api, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(api);
        return new(
            await api.Services.ListAsync(cancellation),
            await api.Tasks.ListAsync(cancellation),
            await api.Nodes.ListAsync(cancellation),
            await MoveRecords.ReadAsync(api, cancellation));
    }

    /// <inheritdoc cref="MovePlan.Of"/>
    public MovePlan Plan(string volume, string? to, bool isSaved) => MovePlan.Of(volume, to, Services, Tasks, Nodes, isSaved, Records);

    /// <summary>The named volumes of a project's services.</summary>
    public IReadOnlyList<string> VolumesOf(string project) =>
        [.. Services.Where(service => service.Spec.Stack() == project).SelectMany(VolumeUse.Volumes)
            .Select(mount => mount.Source).Distinct().Order(StringComparer.Ordinal)];

    /// <returns>Null if no node is known to have it, or that node is gone.</returns>
    public Types.Node? NodeOf(string volume)
    {
        var id = Records.GetValueOrDefault(volume)?.NodeId
            ?? VolumeUse.Of(Services, Tasks, Nodes, Records).FirstOrDefault(use => use.Volume == volume)?.Node;
        return Nodes.FirstOrDefault(node => node.ID == id);
    }
}
