using Skep.Leader.Namespaces;
using Skep.Leader.Permissions;
using Skep.Wire;

namespace Skep.Api.Swarm.Access;

/// <summary>
/// Finds what is deployed, but would now be refused to its project's deployer, to an operator or to its namespace. It leaves
/// out what no release has let them write, such as host access, because an admin has chosen that.
/// </summary>
internal static class AccessAudit
{
    /// <param name="servesRoles">False if nobody can log in as a deployer or an operator.</param>
    /// <returns>The reasons, by the service's full name.</returns>
    public static Dictionary<string, string> Of(ClusterState state, bool servesRoles) => Of(state, new(state), servesRoles);

    private static Dictionary<string, string> Of(ClusterState state, VolumeClaims volumes, bool servesRoles) => (
        from service in state.Services.Values
        let annotations = service.Spec.Annotations
        where !OperatorGuard.IsSkeps(annotations)
        group service.Spec by PermitOf(annotations, servesRoles) into services
        let tenant = services.Key is null ? null : new Tenant(state, services.Key)
        let project = tenant?.Project.Length > 0 ? new ProjectGuard(tenant) : null
        from spec in services
        let ofOperator = servesRoles && spec.Annotations.Namespace.Length == 0
            ? ThroughNames(volumes, ContentWriter.PermitOf(ContentWriter.Operator), spec)
            : []
        let reasons = (tenant is null ? [] : OfTenant(tenant, project, volumes, spec)).Concat(ofOperator)
            .Concat(ContentOrigins.Audit(volumes, spec).Select(reason => $"it {reason}")).Distinct().ToList()
        where reasons.Count > 0
        select (spec.Annotations.Name, string.Join("; ", reasons))).ToDictionary();

    private static Permit? PermitOf(Annotations service, bool servesRoles) =>
        (servesRoles ? Permit.OfDeployer(ProjectScope.ProjectOf(service), service.Namespace) : null)
        ?? (service.Namespace.Length > 0 ? Permit.Of(role: null, service.Namespace) : null);

    private static IEnumerable<string> OfTenant(Tenant tenant, ProjectGuard? project, VolumeClaims volumes, ServiceSpec spec) =>
    [
        .. ClaimsOf(tenant, spec), .. ThroughNames(volumes, tenant.Permit, spec),
        .. new NodeRules(tenant).DenialsOf(spec).Concat(project?.Audit(spec) ?? []).Select(denial => denial.Text),
    ];

    private static IEnumerable<string> ClaimsOf(Tenant tenant, ServiceSpec spec) =>
        from claim in Claims.Of(tenant.State, spec)
        where claim.Impact is Impact.Unclassified or Impact.Kernel or Impact.ManagerNetwork or Impact.AllProjects
        where !tenant.State.Namespaces.TryGetValue(tenant.Permit.Namespace, out var space)
            || Admission.RefusalOf(space, claim) is not null
        select $"it has {claim.What}";

    /// <summary>A service with host access of its own was never a limited user's to change.</summary>
    private static IEnumerable<string> ThroughNames(VolumeClaims volumes, Permit writer, ServiceSpec spec) =>
        from claim in volumes.IsAdmins(writer, spec) ? [] : volumes.All(spec, writer)
        where claim.IsHostAccess || claim.Impact == Impact.VolumeTemplate
        where PermissionTable.RowOf(claim.Impact).For(writer) == Permission.No
        select $"it has {claim.What}";
}
