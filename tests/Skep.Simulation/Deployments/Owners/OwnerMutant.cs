using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Volumes;
using Skep.State;
using Skep.Volumes.Helpers;
using Skep.Volumes.Saving;

namespace Skep.Simulation.Deployments.Owners;

/// <summary>A bug in who owns a volume, or in what a snapshot says of itself. This base class injects none.</summary>
internal class OwnerMutant : VolumeMutant
{
    public static IReadOnlyDictionary<string, Func<Mutant>> Kinds { get; } = new Dictionary<string, Func<Mutant>>
    {
        [nameof(MergesProjects)] = () => new MergesProjects(),
        [nameof(IgnoresNamedVolumes)] = () => new IgnoresNamedVolumes(),
        [nameof(HidesPresentSize)] = () => new HidesPresentSize(),
        [nameof(TestsWithoutContents)] = () => new TestsWithoutContents(),
        [nameof(ShowsVolumesWithAnyUser)] = () => new ShowsVolumesWithAnyUser(),
        ["DropsOwnerTags"] = () => new OfTags(Invariant.KeptByPolicy, tags => tags with { Owner = null, Release = null, Retention = null }),
        ["DropsExclusions"] = () => OfContents(contents => contents with { Excluded = [] }),
        ["DropsCompanions"] = () => OfContents(contents => contents with { SavedWith = [] }),
        ["DropsMigrations"] = () => OfContents(contents => contents with { Migrations = [] }),
    };

    /// <summary>The last one that was typed.</summary>
    public string Command { get; set; } = "";

    public virtual IReadOnlyList<string> NamedVolumes(IReadOnlyList<string> volumes) => volumes;

    /// <param name="state">A copy, which it may change.</param>
    public virtual ClusterState ForStatus(ClusterState state) => state;

    private static OfTags OfContents(Func<SnapshotContents, SnapshotContents> change) =>
        new(Invariant.TrueSnapshot, tags => tags with { Contents = change(tags.Contents!) });

    /// <summary>Mounting a volume counts as owning it.</summary>
    private sealed class MergesProjects : OwnerMutant
    {
        public override string Breaks => Invariant.OwnData;

        public override async Task<ApiResponse> SendAsync(ApiRequest request, Func<ApiRequest, Task<ApiResponse>> next)
        {
            var response = await next(request);
            const string Stack = $"\"{Docker.DockerLabels.Stack}\":";
            return request.Path != "/services" ? response
                : response with { Body = response.Body.Replace($"{Stack}\"own\"", $"{Stack}\"idx\"", StringComparison.Ordinal) };
        }
    }

    private sealed class IgnoresNamedVolumes : OwnerMutant
    {
        public override string Breaks => Invariant.OwnData;

        public override IReadOnlyList<string> NamedVolumes(IReadOnlyList<string> volumes) => [];
    }

    private sealed class HidesPresentSize : OwnerMutant
    {
        public override string Breaks => Invariant.TrueSnapshot;

        public override async Task<object?> AskAsync(HelperRequest request, Func<HelperRequest, Task<object?>> next)
        {
            var reply = await next(request);
            return reply is DiskReport disk
                ? disk with { Volumes = [.. disk.Volumes.Select(volume => volume with { Bytes = 10 })] } : reply;
        }
    }

    /// <summary>A restore test does not read what a snapshot excludes.</summary>
    private sealed class TestsWithoutContents : OwnerMutant
    {
        public override string Breaks => Invariant.TrueSnapshot;

        public override async Task<object?> AskAsync(HelperRequest request, Func<HelperRequest, Task<object?>> next)
        {
            var reply = await next(request);
            return reply is RepositoryReport report && Command.StartsWith("volume verify", StringComparison.Ordinal)
                ? report with { Snapshots = [.. report.Snapshots.Select(one => one with { Tags = one.Tags with { Contents = null } })] }
                : reply;
        }
    }

    /// <summary>The status does not know the owner's name, so the first writer gets the volume.</summary>
    private sealed class ShowsVolumesWithAnyUser : OwnerMutant
    {
        public override string Breaks => Invariant.OwnStatus;

        public override ClusterState ForStatus(ClusterState state)
        {
            var service = state.ServiceByName("own_db")!.Clone();
            service.Spec.Annotations.Labels[Docker.DockerLabels.Stack] = "unknown";
            state.Apply(new Mutation { PutService = new() { Service = service } }, changes: []);
            return state;
        }
    }

    private sealed class OfTags(string breaks, Func<SnapshotTags, SnapshotTags> change) : OwnerMutant
    {
        public override string Breaks => breaks;

        public override Task<object?> AskAsync(HelperRequest request, Func<HelperRequest, Task<object?>> next) =>
            next(request is HelperRequest.Upload upload ? upload with { Tags = change(upload.Tags) } : request);
    }
}
