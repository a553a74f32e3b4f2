using Skep.Simulation.Deployments.Cluster;
using Skep.Volumes.Helpers;

namespace Skep.Simulation.Deployments.Volumes;

/// <summary>A bug that is injected between a volume command and the API or a helper. This base class injects none.</summary>
internal class VolumeMutant : Mutant
{
    public virtual Task<ApiResponse> SendAsync(ApiRequest request, Func<ApiRequest, Task<ApiResponse>> next) => next(request);

    public virtual Task<object?> AskAsync(HelperRequest request, Func<HelperRequest, Task<object?>> next) => next(request);

    /// <summary>Data is replaced without a kept copy.</summary>
    public sealed class KeepsNothing : VolumeMutant
    {
        public override string Breaks => Invariant.KeptWrites;

        public override Task<object?> AskAsync(HelperRequest request, Func<HelperRequest, Task<object?>> next) =>
            next(request is HelperRequest.Keep keep ? keep with { Name = null } : request);
    }

    /// <summary>Each backup seems to continue the one before.</summary>
    public sealed class DropsSeries : VolumeMutant
    {
        public override string Breaks => Invariant.KeptSnapshot;

        public override Task<object?> AskAsync(HelperRequest request, Func<HelperRequest, Task<object?>> next) =>
            next(request is HelperRequest.Upload upload ? upload with { Tags = upload.Tags with { Series = "" } } : request);
    }

    /// <summary>A move copies nothing while its services are stopped.</summary>
    public sealed class SkipsLastPass : VolumeMutant
    {
        public override string Breaks => Invariant.SameData;

        public override Task<object?> AskAsync(HelperRequest request, Func<HelperRequest, Task<object?>> next) =>
            request is HelperRequest.Receive { IsLast: true }
                ? Task.FromResult<object?>(new Skep.Volumes.Copying.PassResult(0, 0, 0)) : next(request);
    }

    /// <summary>A host that has rejoined denies that it has volumes.</summary>
    public sealed class HidesRejoinedData : VolumeMutant
    {
        public override string Breaks => Invariant.SafeAdvice;

        public override void Attach(SimulatedCluster cluster) => cluster.DeniesVolumes = true;
    }

    /// <summary>The labels of a pause are never found again.</summary>
    public sealed class HidesPauses : VolumeMutant
    {
        public override string Breaks => Invariant.RunsAgain;

        public override async Task<ApiResponse> SendAsync(ApiRequest request, Func<ApiRequest, Task<ApiResponse>> next)
        {
            var response = await next(request);
            return request.Path == "/services" ? response with { Body = response.Body.Replace("skep.volume.pause", "other", StringComparison.Ordinal) } : response;
        }
    }
}
