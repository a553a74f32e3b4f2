using Skep.Planning.Projects;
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

    /// <inheritdoc cref="MovePlan.Of"/>
    public MovePlan PlanBackup(string volume) =>
        (this with { Services = WithoutBorrowers(Services) }).Plan(volume, to: null, isSaved: false) with { IsBackup = true };

    /// <summary>
    /// A backup neither stops nor waits for a service that only reads another project's volume. One with further volumes
    /// stays, because those are restored together with it.
    /// </summary>
    internal static List<Types.Service> WithoutBorrowers(IReadOnlyList<Types.Service> services)
    {
        var writers = services.Where(service => !VolumeLabels.IsSkeps(service.Spec.Labels) && !service.Spec.IsOneOff())
            .SelectMany(VolumeUse.Volumes, (service, mount) => (Project: service.Spec.Stack(), Mount: mount))
            .Where(use => !use.Mount.ReadOnly).ToLookup(use => use.Mount.Source, use => use.Project);
        bool Borrows(Types.Service service) => VolumeUse.Volumes(service).ToList() is [{ ReadOnly: true } mount]
            && writers.Contains(mount.Source) && !writers[mount.Source].Contains(service.Spec.Stack())
            && service.Spec.Labels?.Keys.Any(VolumeLabels.IsPolicy) != true;
        return [.. services.Where(service => !Borrows(service))];
    }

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
