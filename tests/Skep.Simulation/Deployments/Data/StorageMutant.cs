using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Volumes;
using Skep.Volumes.Helpers;

namespace Skep.Simulation.Deployments.Data;

/// <summary>A bug in how Skep remembers the storage that a service has left. This base class injects none.</summary>
internal class StorageMutant : VolumeMutant
{
    public static IReadOnlyDictionary<string, Func<Mutant>> Kinds { get; } = new Dictionary<string, Func<Mutant>>
    {
        [nameof(RollsBackAnywhere)] = () => new RollsBackAnywhere(),
        ["ForgetsDepartures"] = () => new WithoutLabel(Invariant.CurrentWrites, "volume.left"),
        ["ForgetsGlobalDepartures"] = () => new WithoutLabel(Invariant.CurrentWrites, "volume.left", (_, cluster) =>
            cluster.State.Services.Values.Any(service => service.Spec.Global is not null)),
        ["ForgetsTeamDepartures"] = () => new WithoutLabel(Invariant.CurrentWrites, "volume.left", (request, _) =>
            request.Permit.Namespace.Length > 0 && request.Body.Contains("_storage-", StringComparison.Ordinal)),
        ["ForgetsOldCopies"] = () => new WithoutLabel(Invariant.CurrentCopy, "volume.old-copies"),
        ["ForgetsOldCopiesOfTeams"] = () => new WithoutLabel(Invariant.CurrentCopy, "volume.old-copies", (request, _) =>
            request.Body.Contains(".storage@", StringComparison.Ordinal)),
        ["ForgetsFormerHosts"] = () => new WithoutLabel(Invariant.CurrentCopy, "volume.old-copies", (request, _) =>
            !request.Body.Contains("volume.source", StringComparison.Ordinal)),
        [nameof(TellsSpellingsApart)] = () => new TellsSpellingsApart(),
        ["ForgetsMovedCopies"] = () => new WithoutLabel(Invariant.NoFlag, "volume.moved"),
        ["HidesVolumeDepartures"] = () => new OfDisks(
            Invariant.CurrentWrites, disk => WithoutDepartures(disk, StorageFile.Volumes.Contains)),
        ["HidesOtherDepartures"] = () => new OfDisks(
            Invariant.CurrentWrites, disk => WithoutDepartures(disk, name => !StorageFile.Volumes.Contains(name))),
        ["HidesNewWrites"] = () => new OfDisks(Invariant.CurrentWrites, disk => ChangedAt(disk, DateTimeOffset.MinValue)),
        ["InventsNewWrites"] = () => new OfDisks(Invariant.NoFlag, disk => ChangedAt(disk, DateTimeOffset.MaxValue)),
    };

    /// <summary>What a rollback abandons, although the user has named nothing.</summary>
    public virtual IReadOnlyList<string> AbandonedByRollback => [];

    /// <summary>Writes the same path in another way.</summary>
    public virtual string Respell(string path) => $"{path}/";

    private static DiskReport WithoutDepartures(DiskReport disk, Func<string, bool> isHidden) => disk with
    {
        Stamps = disk.Stamps!.ToDictionary(one => one.Key, one => isHidden(one.Key) ? one.Value with { Left = null } : one.Value),
    };

    private static DiskReport ChangedAt(DiskReport disk, DateTimeOffset time) =>
        disk with { Volumes = [.. disk.Volumes.Select(volume => volume with { Changed = time })] };

    /// <summary>A rollback is checked only between local volumes.</summary>
    private sealed class RollsBackAnywhere : StorageMutant
    {
        public override string Breaks => Invariant.CurrentWrites;

        public override IReadOnlyList<string> AbandonedByRollback => [.. StorageFile.All.Except(StorageFile.Volumes)];
    }

    /// <summary>The other spelling is one that Skep cannot know.</summary>
    private sealed class TellsSpellingsApart : StorageMutant
    {
        private const string Root = "/root-again";

        public override string Breaks => Invariant.CurrentWrites;

        public override string Respell(string path)
        {
            foreach (var host in Cluster.Hosts)
                host.Links[Root] = "";
            return Root + path;
        }
    }

    /// <param name="applies">Null for all requests.</param>
    private sealed class WithoutLabel(string breaks, string label, Func<ApiRequest, SimulatedCluster, bool>? applies = null) : StorageMutant
    {
        public override string Breaks => breaks;

        public override Task<ApiResponse> SendAsync(ApiRequest request, Func<ApiRequest, Task<ApiResponse>> next) =>
            next(applies?.Invoke(request, Cluster) == false
                ? request
                : request with { Body = request.Body.Replace(label, "volume.other", StringComparison.Ordinal) });
    }

    private sealed class OfDisks(string breaks, Func<DiskReport, DiskReport> change) : StorageMutant
    {
        public override string Breaks => breaks;

        public override async Task<object?> AskAsync(HelperRequest request, Func<HelperRequest, Task<object?>> next)
        {
            var reply = await next(request);
            return reply is DiskReport disk ? change(disk) : reply;
        }
    }
}
