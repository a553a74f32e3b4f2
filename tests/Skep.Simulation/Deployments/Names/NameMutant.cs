using Skep.Docker.Access;
using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Volumes;

namespace Skep.Simulation.Deployments.Names;

/// <summary>A bug in how the managers resolve a limited user's names. This base class injects none.</summary>
internal class NameMutant : VolumeMutant
{
    public static IReadOnlyDictionary<string, Func<Mutant>> Kinds { get; } = new Dictionary<string, Func<Mutant>>
    {
        ["TrustsConfigNames"] = () =>
            new Trusts(Invariant.AdminsFeed, request => request.Path.Split('/')[1] == "configs" && !IsRelease(request)),
        ["TrustsReleases"] = () => new Trusts(Invariant.AdminsFeed, IsRelease),
        ["TrustsSecretNames"] = () => new Trusts(Invariant.AdminsFeed, request => request.Path.Split('/')[1] == "secrets"),
        ["TrustsFeedingVolumes"] = () => new Trusts(Invariant.AdminsFeed, request => Mounts(request, "home_data")),
        ["TrustsIndirectFeeds"] = () => new Trusts(Invariant.AdminsFeed, request => Mounts(request, "home_plugins")),
        ["TrustsVolumeNames"] = () => new Trusts(Invariant.Private, request => Mounts(request, "home_media")),
        ["TrustsShareNames"] = () => new Trusts(Invariant.Private, request => Mounts(request, "home_share")),
        ["TrustsTemplates"] = () => new Trusts(Invariant.Private, request => request.Body.Contains(".Service.Labels")),
        ["TrustsSubnets"] = () => new Trusts(Invariant.Restartable, request => request.Path == "/networks/create"),
        ["TrustsEarlyVolumes"] = () => new Trusts(Invariant.AdminsFeed, request => Prepares(request, "home_data")),
        ["TrustsEarlyIndirectFeeds"] = () => new Trusts(Invariant.AdminsFeed, request => Prepares(request, "home_plugins")),
        ["TrustsShippedFolders"] = () => new Trusts(Invariant.AdminsFeed, request => Prepares(request, ".skep-files.")),
        ["TrustsTags"] = () => new Trusts(Invariant.AdminsFeed, request => request.Path == "/skep/registry"),
        ["TrustsNetworkNames"] = () => new Trusts(Invariant.AdminsFeed, request => Creates(request, "home_default")),
        ["TrustsEarlyMounts"] = () => new Trusts(Invariant.Private, request => Prepares(request, "home_v2_data")),
        ["TrustsEarlyNetworks"] = () => new Trusts(Invariant.Private, request => Creates(request, "home_v2_default")),
        [nameof(ForgetsVolumeOptions)] = () => new ForgetsVolumeOptions(),
    };

    private static bool IsRelease(ApiRequest request) => request.Body.Contains("\"home.release-", StringComparison.Ordinal);

    private static bool Mounts(ApiRequest request, string volume) =>
        request.Path == "/services/create" && request.Body.Contains($"\"{volume}\"", StringComparison.Ordinal)
        && !Prepares(request, volume);

    private static bool Prepares(ApiRequest request, string volume) =>
        request.Body.Contains("\"home_early", StringComparison.Ordinal) && request.Body.Contains(volume, StringComparison.Ordinal);

    private static bool Creates(ApiRequest request, string network) =>
        request.Path == "/networks/create" && request.Body.Contains($"\"{network}\"", StringComparison.Ordinal);

    /// <summary>The managers take such a request for an admin's.</summary>
    private sealed class Trusts(string breaks, Func<ApiRequest, bool> isMeant) : NameMutant
    {
        public override string Breaks => breaks;

        public override Task<ApiResponse> SendAsync(ApiRequest request, Func<ApiRequest, Task<ApiResponse>> next) =>
            next(isMeant(request) ? request with { Permit = Permit.All } : request);
    }

    /// <summary>Only the present specs say which volumes have options.</summary>
    private sealed class ForgetsVolumeOptions : NameMutant
    {
        public override string Breaks => Invariant.Private;

        public override async Task<ApiResponse> SendAsync(ApiRequest request, Func<ApiRequest, Task<ApiResponse>> next)
        {
            if (Mounts(request, "home_media"))
                await next(new("DELETE", "/configs/home_media.volume-options"));
            return await next(request);
        }
    }
}
