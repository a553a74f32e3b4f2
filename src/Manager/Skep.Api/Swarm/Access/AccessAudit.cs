using Skep.Leader.Namespaces;
using Skep.Leader.Permissions;
using Skep.Wire;

namespace Skep.Api.Swarm.Access;

/// <summary>
/// Finds what is deployed, but would now be refused to its project's deployer or its namespace. It leaves out what no
/// release has let them write, such as host access, because an admin has chosen that.
/// </summary>
internal static class AccessAudit
{
    /// <param name="hasDeployers">False if nobody can log in as one.</param>
    /// <returns>The reasons, by the service's full name.</returns>
    public static Dictionary<string, string> Of(ClusterState state, bool hasDeployers) => Of(state, new(state), hasDeployers);

    private static Dictionary<string, string> Of(ClusterState state, VolumeClaims volumes, bool hasDeployers) => (
        from service in state.Services.Values
        let annotations = service.Spec.Annotations
        where !OperatorGuard.IsSkeps(annotations)
        group service.Spec by PermitOf(annotations, hasDeployers) into services
        where services.Key is not null
        let tenant = new Tenant(state, services.Key)
        let project = tenant.Project.Length > 0 ? new ProjectGuard(tenant) : null
        from spec in services
        let shared = new NodeRules(tenant).DenialsOf(spec).Concat(project?.Audit(spec) ?? []).Select(denial => denial.Text)
        let reasons = ClaimsOf(tenant, spec).Concat(ThroughVolumes(tenant, volumes, spec)).Concat(shared).Distinct().ToList()
        where reasons.Count > 0
        select (spec.Annotations.Name, string.Join("; ", reasons))).ToDictionary();

    private static Permit? PermitOf(Annotations service, bool hasDeployers) =>
        (hasDeployers ? Permit.OfDeployer(ProjectScope.ProjectOf(service), service.Namespace) : null)
        ?? (service.Namespace.Length > 0 ? Permit.Of(role: null, service.Namespace) : null);

    private static IEnumerable<string> ClaimsOf(Tenant tenant, ServiceSpec spec) =>
        from claim in Claims.Of(tenant.State, spec)
        where claim.Impact is Impact.Unclassified or Impact.Kernel or Impact.ManagerNetwork or Impact.AllProjects
            || (claim.Impact == Impact.VolumeTemplate && tenant.Project.Length > 0)
        where !tenant.State.Namespaces.TryGetValue(tenant.Permit.Namespace, out var space)
            || Admission.RefusalOf(space, claim) is not null
        select $"it has {claim.What}";

    /// <summary>A service with host access of its own was never its deployer's to change.</summary>
    private static IEnumerable<string> ThroughVolumes(Tenant tenant, VolumeClaims volumes, ServiceSpec spec) =>
        from claim in volumes.ThroughVolumes(spec, tenant.Permit)
        where VolumeClaims.IsBeyond(tenant.Permit, claim)
        where !Claims.Of(tenant.State, spec).Any(own => VolumeClaims.IsBeyond(tenant.Permit, own))
        select $"it has {claim.What}";
}
