using System.Text.RegularExpressions;
using Skep.Leader.Volumes;
using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Volumes;
using Skep.State;
using Skep.Volumes.Helpers;

namespace Skep.Simulation.Deployments.Data;

/// <summary>A bug in how the data's history is kept. This base class injects none.</summary>
internal class DataMutant : VolumeMutant
{
    public static IReadOnlyDictionary<string, Func<Mutant>> Kinds { get; } = new Dictionary<string, Func<Mutant>>(StorageMutant.Kinds)
    {
        [nameof(TrustsRestoredRecords)] = () => new TrustsRestoredRecords(),
        ["HidesPlainContainers"] = () => new OfHelpers(Invariant.CurrentWrites,
            request => request is HelperRequest.ListWriters ? new HelperRequest.ListWriters("other") : request),
        ["DropsRetentionTags"] = () => new OfHelpers(Invariant.KeptByPolicy,
            request => request is HelperRequest.Upload upload ? upload with { Tags = upload.Tags with { Retention = null } } : request),
        ["StampsTheFuture"] = () => new OfHelpers(Invariant.NoOldBackup, request => request is HelperRequest.WriteStamp write
            ? write with { Stamp = write.Stamp with { Generation = write.Stamp.Generation + 100_000 } }
            : request),
        ["LeavesJobsDone"] = () => new OfWrites(Invariant.SchemaMatches, "\"TotalCompletions\":0", replacement: null),
        ["ForgetsFirstStarts"] = () => new OfWrites(Invariant.SchemaMatches, @"volume\.first-start", "volume.other"),
        ["DropsStartPeriods"] = () => new OfWrites(Invariant.NoFlag, @"""StartPeriod"":\d+", "\"StartPeriod\":0"),
    };

    public virtual void PrepareRestore(StateStore store) => RestoredRecords.Unconfirm(store, Cluster.Clock.Wall, Cluster.NewId);

    private sealed class TrustsRestoredRecords : DataMutant
    {
        public override string Breaks => Invariant.CurrentWrites;

        public override void PrepareRestore(StateStore store) => Cluster.Trace.Note("the records stay as they were saved");
    }

    private sealed class OfHelpers(string breaks, Func<HelperRequest, HelperRequest> change) : DataMutant
    {
        public override string Breaks => breaks;

        public override Task<object?> AskAsync(HelperRequest request, Func<HelperRequest, Task<object?>> next) => next(change(request));
    }

    /// <param name="replacement">Null to drop the writes that match.</param>
    private sealed class OfWrites(string breaks, string pattern, string? replacement) : DataMutant
    {
        public override string Breaks => breaks;

        public override Task<ApiResponse> SendAsync(ApiRequest request, Func<ApiRequest, Task<ApiResponse>> next) =>
            replacement is not null ? next(request with { Body = Regex.Replace(request.Body, pattern, replacement) })
            : Regex.IsMatch(request.Body, pattern) ? Task.FromResult(new ApiResponse(200, "{}"))
            : next(request);
    }
}
