using Skep.Leader.Permissions;
using Skep.Wire;

namespace Skep.Api.Swarm.Access;

/// <summary>A deployer's project or a namespace, among the other services of the cluster.</summary>
/// <param name="state">That of the whole cluster.</param>
internal sealed class Tenant(ClusterState state, Permit permit)
{
    private readonly ProjectScope _scope = new(permit.Project, permit.Namespace);

    public ClusterState State => state;

    public Permit Permit => permit;

    public string Project => permit.Project;

    /// <summary>
    /// The present specs of its services. A previous spec may have what an admin has taken away. The preview of a
    /// deployment changes this list, write by write.
    /// </summary>
    public List<ServiceSpec> Services => field ??= [.. AllServices.Where(spec => Owns(spec.Annotations))];

    public List<ServiceSpec> Others => field ??= [.. AllServices.Where(spec => !Owns(spec.Annotations))];

    /// <summary>The services of the other projects in its namespace.</summary>
    public IEnumerable<ServiceSpec> Neighbors => Others.Where(spec => spec.Annotations.Namespace == permit.Namespace);

    /// <summary>The other projects of its namespace, also those that have only releases left.</summary>
    public List<string> OtherProjects => field ??=
    [
        .. Neighbors.Select(spec => spec.Annotations).Concat(state.Configs.Values.Select(config => config.Spec.Annotations))
            .Where(annotations => annotations.Namespace == permit.Namespace)
            .Select(ProjectScope.ProjectOf).OfType<string>().Except([Project]),
    ];

    private IEnumerable<ServiceSpec> AllServices => state.Services.Values.Select(service => service.Spec);

    /// <summary>The names of the project shop_v2 begin with shop_ too.</summary>
    private List<string> LongerProjects => field ??= OtherProjects.FindAll(other => HasPrefixOf(Project, other));

    /// <summary>The project shop may have declared a volume v2_data before there was a project shop_v2.</summary>
    private ILookup<string, string> DeclaredVolumes => field ??= (
        from spec in Services.Concat(Neighbors)
        let project = ProjectScope.ProjectOf(spec.Annotations)
        from use in MountsOf(spec)
        where project is not null && HasPrefixOf(project, use.Volume)
            && use.Mount.VolumeOptions?.Labels.GetValueOrDefault(DockerLabels.Stack) == project
        select (use.Volume, Project: project)).ToLookup(use => use.Volume, use => use.Project);

    public static string Short(Annotations annotations) => FullName.Short(annotations.Name);

    /// <summary>Managers and DNS ignore the case of names.</summary>
    public static bool HasPrefixOf(string project, string name) =>
        name.StartsWith($"{project}_", StringComparison.OrdinalIgnoreCase);

    public bool Owns(Annotations? annotations) =>
        Project.Length > 0 ? _scope.Owns(annotations) : annotations?.Namespace == permit.Namespace;

    public bool OwnsName(string name) =>
        name.StartsWith($"{Project}_", StringComparison.Ordinal) && !LongerProjects.Exists(other => HasPrefixOf(other, name));

    /// <summary>A template could complete any name that begins as it does.</summary>
    public bool OwnsVolume(string volume)
    {
        if (new VolumeName(volume) is not { HasTemplate: true, Beginning: var beginning })
            return DeclaredVolumes.Contains(volume) ? DeclaredVolumes[volume].Contains(Project) : OwnsName(volume);
        var foreign = DeclaredVolumes.Where(declared => !declared.Contains(Project)).Select(declared => declared.Key)
            .Concat(LongerProjects.Select(other => $"{other}_"));
        return OwnsName(beginning) && !foreign.Any(name => name.StartsWith(beginning, StringComparison.Ordinal));
    }

    /// <summary>The named volumes of a service, as its namespace calls them.</summary>
    public IEnumerable<(string Volume, Mount Mount)> MountsOf(ServiceSpec spec) =>
        VolumeName.In(spec).Select(use => (use.Name.Within(permit.Namespace).Text, use.Mount));

    public IEnumerable<string> VolumesOf(ServiceSpec spec) => MountsOf(spec).Select(use => use.Volume);

    /// <summary>
    /// The specs that show what an admin has granted. A one-off container outlives the deployment that takes something
    /// away from its service, so it grants nothing to others.
    /// </summary>
    public List<ServiceSpec> GrantsFor(ServiceSpec wanted) => Services.FindAll(spec =>
        spec.Annotations.Name == wanted.Annotations.Name || spec.Annotations.Label(RecordLabels.RunProject) is null);

    /// <summary>Its services after a write.</summary>
    public List<ServiceSpec> After(Write write) =>
    [
        .. Services.Where(spec => spec.Annotations.Name != write.Name),
        .. write.Wanted is ServiceSpec wanted ? [wanted] : (ServiceSpec[])[],
    ];

    public string Foreign(string what) => Project.Length > 0
        ? $"{what} does not belong to the project {Project}"
        : $"{what} does not belong to the namespace {permit.Namespace}";
}
