using Skep.Planning.Nodes;
using Skep.Simulation.Deployments.Cluster;

namespace Skep.Simulation.Deployments.Nodes;

/// <summary>A bug that is injected between a node command and the API. This base class injects none.</summary>
internal class NodeMutant : Mutant
{
    public virtual Task<ApiResponse> SendAsync(ApiRequest request, NodeCommand command, Func<ApiRequest, Task<ApiResponse>> next) =>
        next(request);

    private static ApiResponse Replace(ApiResponse response, string text, string replacement) =>
        response with { Body = response.Body.Replace(text, replacement, StringComparison.Ordinal) };

    /// <summary>No service is made to wait for its node.</summary>
    public sealed class DropsWaits : NodeMutant
    {
        public override string Breaks => Invariant.SameCopy;

        public override Task<ApiResponse> SendAsync(ApiRequest request, NodeCommand command, Func<ApiRequest, Task<ApiResponse>> next) =>
            request.Body.Contains("node.id == ", StringComparison.Ordinal) ? Task.FromResult(new ApiResponse(200, "{}")) : next(request);
    }

    /// <summary>Hosts deny that they have volumes.</summary>
    public sealed class HidesDisks : NodeMutant
    {
        public override string Breaks => Invariant.KeptDisk;

        public override void Attach(SimulatedCluster cluster) => cluster.DeniesVolumes = true;
    }

    /// <summary>A dry run takes every node for drained already.</summary>
    public sealed class HidesActiveManager : NodeMutant
    {
        public override string Breaks => Invariant.ListedDrain;

        public override async Task<ApiResponse> SendAsync(ApiRequest request, NodeCommand command, Func<ApiRequest, Task<ApiResponse>> next) =>
            Replace(await next(request), "\"Availability\":\"active\"", $"\"Availability\":\"{(command.IsDryRun ? "drain" : "active")}\"");
    }

    /// <summary>The list of services shows none as start-first.</summary>
    public sealed class HidesUpdateOrder : NodeMutant
    {
        public override string Breaks => Invariant.StartFirst;

        public override async Task<ApiResponse> SendAsync(ApiRequest request, NodeCommand command, Func<ApiRequest, Task<ApiResponse>> next) =>
            Replace(await next(request), "start-first", request.Path == "/services" ? "stop-first" : "start-first");
    }

    /// <summary>Services with a temporary constraint are not found again.</summary>
    public sealed class KeepsConstraints : NodeMutant
    {
        public override string Breaks => Invariant.NoLeftovers;

        public override Task<ApiResponse> SendAsync(ApiRequest request, NodeCommand command, Func<ApiRequest, Task<ApiResponse>> next) =>
            request.Target.Contains(TemporaryPlacement.Label, StringComparison.Ordinal) ? Task.FromResult(new ApiResponse(200, "[]")) : next(request);
    }
}
