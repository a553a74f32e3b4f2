using Skep.Planning.Specs;

namespace Skep.Volumes.Moving;

/// <summary>All that the managers know of where volumes are.</summary>
public sealed record VolumeMap(
    IReadOnlyList<Types.Service> Services,
    IReadOnlyList<Types.Task> Tasks,
    IReadOnlyList<Types.Node> Nodes,
    IReadOnlyDictionary<string, VolumeRecord> Records)
{
    /// <summary>By volume. See <see cref="VolumeLabels.Owner"/>.</summary>
    public IReadOnlyDictionary<string, string>? FormerOwners { get; init; }

    public VolumeOwners Owners => new(Services, FormerOwners);

    public static async Task<VolumeMap> ReadAsync(DockerApi api, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(api);
        return new(
            await api.Services.ListAsync(cancellation),
            await api.Tasks.ListAsync(cancellation),
            await api.Nodes.ListAsync(cancellation),
            await MoveRecords.ReadAsync(api, cancellation))
        {
            FormerOwners = await Saving.BackupRecord.OwnersAsync(api, cancellation),
        };
    }

    /// <inheritdoc cref="MovePlan.Of(VolumeMap, string, string?, bool, GroupScope, bool)"/>
    public MovePlan Plan(string volume, string? to, bool isSaved) => MovePlan.Of(this, volume, to, isSaved, GroupScope.Project);

    /// <inheritdoc cref="Plan"/>
    public MovePlan PlanBackup(string volume) => MovePlan.Of(this, volume, to: null, isSaved: false, GroupScope.Backup);

    /// <summary>The named volumes of a project's services, without those of other projects.</summary>
    public IReadOnlyList<string> VolumesOf(string project)
    {
        var owners = Owners;
        return [.. MountedBy(project).Where(volume => owners.IsHeldBy(volume, project))];
    }

    /// <summary>All named volumes of a project's services.</summary>
    public IReadOnlyList<string> MountedBy(string project) =>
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
