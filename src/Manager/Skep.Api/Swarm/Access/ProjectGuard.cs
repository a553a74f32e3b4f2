using Skep.Leader.Allocation;
using Skep.Leader.Permissions;
using Skep.Leader.Priorities;
using Skep.Routes;
using Skep.Wire;

namespace Skep.Api.Swarm.Access;

/// <summary>
/// Keeps a deployer's writes within its project. It may use something of another project only while one of its services
/// does, which an admin must have deployed.
/// </summary>
internal sealed class ProjectGuard(Tenant tenant)
{
    private static readonly string[] s_projectLabels = [DockerLabels.Stack, RecordLabels.RunProject, RecordLabels.Project];

    private readonly VolumeRules _volumes = new(tenant);
    private readonly NameRules _names = new(tenant);
    private readonly RecordRules _records = new(tenant);

    /// <summary>Changes the wanted spec so that it does not affect other projects, where that beats a refusal.</summary>
    /// <returns>Warnings for the client.</returns>
    public List<string> Confine(Write write)
    {
        if (write.Wanted is ConfigSpec config)
            _records.MarkBorrowed(config.Annotations);
        if (write.Wanted is not ServiceSpec spec)
            return [];
        // Only rules that bind other projects already may go on doing so.
        var binding = write.Before.Label(AffinityRule.ScopeLabel) is null ? AffinityRule.Of(write.Before?.Labels) : [];
        if (AffinityRule.Of(spec.Annotations.Labels).Except(binding).Any())
            spec.Annotations.Labels[AffinityRule.ScopeLabel] = "project";
        return _names.ConfineShortName(write.Present as ServiceSpec, spec);
    }

    /// <returns>Null if the object is the project's, before and after.</returns>
    public Denial? OfOwner(Write write)
    {
        if (write.After is { } after && Array.Find(s_projectLabels, label => NamesOtherProject(write, label)) is { } foreign)
            return new(AccessRule.Ownership,
                $"{tenant.Foreign(Tenant.Short(after))}: its label {foreign} names another project");
        if (write.IsOf<ConfigSpec>() && (RecordRules.IsRecord(write.Before) || RecordRules.IsRecord(write.After)))
            return _records.DenialOf(write);
        if (write.Before is { } stored && !tenant.Owns(stored))
            return new(AccessRule.Ownership, tenant.Foreign(Tenant.Short(stored)));
        if (write.After is not { } wanted)
            return null;
        var hasOwnName = wanted.Name == write.Before?.Name || tenant.OwnsName(Tenant.Short(wanted));
        return tenant.Owns(wanted) && hasOwnName && wanted.Label(RecordLabels.Kind) is null ? null : new(AccessRule.Ownership,
            $"{tenant.Foreign(Tenant.Short(wanted))}, whose objects have the label {DockerLabels.Stack}={tenant.Project}, "
            + $"and names that begin with {tenant.Project}_");
    }

    /// <summary>A deployer's own earlier spec is no grant, so it only scales and restarts a service with such a volume.</summary>
    public Denial? OfTaken(Write write) =>
        write.Wanted is ServiceSpec spec && !Claims.RunsTheSame(write.Present as ServiceSpec, spec)
            ? _volumes.Taken(spec).FirstOrDefault()
            : null;

    /// <summary>What a write of the project's own service would newly do to other projects.</summary>
    public IEnumerable<Denial> OfService(Write write)
    {
        var after = tenant.After(write);
        if (write.Wanted is ServiceSpec spec)
        {
            var grants = tenant.GrantsFor(spec);
            var added = ReferencesOf(spec).Except(grants.SelectMany(ReferencesOf))
                .Concat(_volumes.WiderMounts(grants, spec))
                .Concat(_volumes.ForeignBackups(after).Except(_volumes.ForeignBackups(tenant.Services)))
                .Concat(_names.DenialsOf(spec, grants))
                .Concat(AffinityOf(spec).Except(grants.SelectMany(AffinityOf)))
                .Concat(PriorityOf(spec, grants));
            foreach (var denial in added)
                yield return denial;
        }
        if (new RouteClaims(Routed(tenant.Neighbors)).Conflict(Routed(tenant.Services), Routed(after)) is { } conflict)
            yield return new(AccessRule.Route, conflict);
    }

    /// <summary>What a deployed service does to other projects, beyond using their objects.</summary>
    public IEnumerable<Denial> Audit(ServiceSpec spec) =>
        [.. _volumes.Audit(spec), .. _volumes.Taken(spec), .. _names.DenialsOf(spec, grants: []), .. AffinityOf(spec)];

    private static List<RoutedService> Routed(IEnumerable<ServiceSpec> services) =>
        [.. services.Select(spec => RoutedService.Of(Tenant.Short(spec.Annotations), spec.Annotations.Labels))
            .OfType<RoutedService>()];

    private bool NamesOtherProject(Write write, string label) => write.After!.Labels.TryGetValue(label, out var value)
        && value != tenant.Project && value != FullName.Of(tenant.Project, tenant.Permit.Namespace)
        && value != write.Before?.Labels.GetValueOrDefault(label);

    private IEnumerable<Denial> AffinityOf(ServiceSpec spec) =>
        from rule in spec.Annotations.Label(AffinityRule.ScopeLabel) is null ? AffinityRule.Of(spec.Annotations.Labels) : []
        let target = rule.NamesIn(tenant.Project)
            .Select(name => tenant.State.ServiceByName(FullName.Of(name, tenant.Permit.Namespace)))
            .FirstOrDefault(service => service is not null)
        where target is not null && !tenant.Owns(target.Spec.Annotations)
        select new Denial(AccessRule.Affinity, $"the affinity rule {rule} would constrain another project's tasks");

    /// <summary>A project's cap is the highest priority that an admin has given one of its services.</summary>
    private static IEnumerable<Denial> PriorityOf(ServiceSpec spec, List<ServiceSpec> grants)
    {
        var cap = grants.Select(grant => ServicePriority.Of(grant.Annotations)).Append(0).Max();
        if (ServicePriority.Of(spec.Annotations) is var asked && asked > cap)
            yield return new(AccessRule.Priority, $"the priority {asked} is above the project's cap of {cap}");
    }

    private IEnumerable<Denial> ReferencesOf(ServiceSpec spec)
    {
        var (state, container) = (tenant.State, spec.Task?.Container ?? new());
        var secrets = container.Secrets
            .Select(use =>
                (Kind: "secret", Id: use.SecretId, state.Secrets.GetValueOrDefault(use.SecretId)?.Spec.Annotations));
        var configs = container.Configs
            .Select(use =>
                (Kind: "config", Id: use.ConfigId, state.Configs.GetValueOrDefault(use.ConfigId)?.Spec.Annotations));
        var networks = NetworkKinds.Of(spec)
            .Select(use => (Kind: "network", Id: use.Target, state.Networks.GetValueOrDefault(use.Target)?.Spec.Annotations))
            .Where(use => !IsProxyNetwork(use.Annotations));
        return secrets.Concat(configs).Concat(networks).Where(use => !tenant.Owns(use.Annotations))
            .Select(use => (What: $"the {use.Kind} {FullName.Short(use.Annotations?.Name ?? use.Id)}", use.Id))
            .Concat(tenant.VolumesOf(spec).Where(volume => !tenant.OwnsVolume(volume))
                .Select(volume => (What: $"the volume {volume}", Id: "")))
            .Select(use => new Denial(AccessRule.Reference, tenant.Foreign(use.What), use.Id));
    }

    private bool IsProxyNetwork(Annotations? network) => network?.Namespace == tenant.Permit.Namespace
        && (Tenant.Short(network) == EdgeNames.Network || Tenant.Short(network) == EdgeNames.NetworkOf(tenant.Project));
}
