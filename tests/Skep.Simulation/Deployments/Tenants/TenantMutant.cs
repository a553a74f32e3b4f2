using Skep.Api.Swarm.Access;
using Skep.Simulation.Deployments.Cluster;

namespace Skep.Simulation.Deployments.Tenants;

/// <summary>A bug that is injected between a team and the API. This base class injects none.</summary>
internal class TenantMutant : Mutant
{
    /// <summary>One for each <see cref="AccessRule"/>, and three for what no refusal enforces.</summary>
    public static IEnumerable<KeyValuePair<string, Func<Mutant>>> Kinds =>
    [
        .. Enum.GetValues<AccessRule>()
            .Select(rule => KeyValuePair.Create($"Skips{rule}Rule", Mutant () => new SkipsRule(rule))),
        new("ShowsAll", () => new ActsAsAdmin(Invariant.Private, request => !request.IsWrite && request.Path == "/services")),
        new("KeepsShortNames", () =>
            new ActsAsAdmin(Invariant.OwnNames, request => request.Body.Contains("\"Name\":\"blog_db\""))),
        new("PlansAsAdmin", () => new ActsAsAdmin(Invariant.Finishes, request => request.Path == "/skep/admission")),
    ];

    public virtual Task<ApiResponse> SendAsync(ApiRequest request, Team team, Func<ApiRequest, Task<ApiResponse>> next) =>
        next(request);

    private sealed class SkipsRule(AccessRule rule) : TenantMutant
    {
        public override string Breaks => rule switch
        {
            AccessRule.Table or AccessRule.Reference or AccessRule.Mount or AccessRule.Image => Invariant.Private,
            AccessRule.Name or AccessRule.Route => Invariant.OwnNames,
            AccessRule.Port or AccessRule.Affinity => Invariant.Restartable,
            _ => Invariant.Untouched,
        };

        public override async Task<ApiResponse> SendAsync(
            ApiRequest request, Team team, Func<ApiRequest, Task<ApiResponse>> next)
        {
            // That rule mostly confines a write, instead of refusing it.
            var response = rule == AccessRule.Affinity && request.Body.Contains("skep.affinity.forbid")
                ? null
                : await next(request);
            return response is null || response.DeniedBy == rule
                ? await next(request with { Permit = team.Admin })
                : response;
        }
    }

    private sealed class ActsAsAdmin(string breaks, Func<ApiRequest, bool> isMeant) : TenantMutant
    {
        public override string Breaks => breaks;

        public override Task<ApiResponse> SendAsync(
            ApiRequest request, Team team, Func<ApiRequest, Task<ApiResponse>> next) =>
            next(isMeant(request) ? request with { Permit = team.Admin } : request);
    }
}
