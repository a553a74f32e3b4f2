using Skep.Docker;
using Skep.Planning.Releases;

namespace Skep.Stacks.Records;

/// <summary>What a deployment reads of the cluster before it translates a project.</summary>
/// <param name="Volumes">The records of all volumes, by name.</param>
public sealed record ProjectRecords(
    IReadOnlyList<Types.Service> Services, ReleaseHistory Releases, IReadOnlyDictionary<string, VolumeRecord> Volumes)
{
    public static async Task<ProjectRecords> ReadAsync(DockerApi api, string project, CancellationToken cancellation) => new(
        await api.Services.ListAsync(cancellation, Filter.Stack(project)),
        await new ReleaseStore(api).ReadAsync(project, cancellation),
        await new VolumeRecordStore(api).ReadAllAsync(cancellation));
}
