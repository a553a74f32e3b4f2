using Skep.Planning.Specs;

namespace Skep.Volumes;

/// <summary>
/// Decides which project owns each volume. Only the owner's policy prunes its backups, and only the owner's commands
/// replace its data without naming it. Reading a volume never makes a project its owner.
/// </summary>
/// <param name="remembered">By volume: the owner in its backup record, which outlasts skep down.</param>
public sealed class VolumeOwners(IReadOnlyList<Types.Service> services, IReadOnlyDictionary<string, string>? remembered = null)
{
    private readonly ILookup<string, Use> _uses = services
        .SelectMany(VolumeUse.Volumes, (service, mount) => new Use(service, mount)).ToLookup(use => use.Mount.Source);

    /// <summary>Services without a stack count as one project, whose name is empty.</summary>
    public static string ProjectOf(Types.Service service) => service.Spec.Stack() ?? "";

    /// <summary>For messages.</summary>
    public static string Describe(string? owner) =>
        owner is null ? "has no clear owner" : owner.Length == 0 ? "belongs to no project" : $"belongs to the project {owner}";

    /// <returns>Null if that is unclear.</returns>
    public string? Of(string volume)
    {
        var former = remembered?.GetValueOrDefault(volume);
        var writers = _uses[volume].Where(use => !use.Mount.ReadOnly).ToList();
        // The strongest claims come first. A project that declares the volume of a removed one has been renamed.
        IEnumerable<Use>[] claims =
        [
            _uses[volume].Where(use => use.IsDeclared && IsNamedAfter(volume, use.Project)),
            _uses[volume].Where(use => use.Project == former),
            writers.Where(use => use.IsDeclared),
            writers.Where(_ => former is null),
        ];
        return claims.Select(claim => claim.Select(use => use.Project).Distinct().ToList()).FirstOrDefault(found => found.Count > 0) switch
        {
            null => writers.Count == 0 ? former : null,
            [var only] => only,
            var several => several.Find(project => project == former),
        };
    }

    public bool IsUsed(string volume) => _uses.Contains(volume);

    /// <summary>Whether a volume is backed up with a project: its owner, or without one, each that may be.</summary>
    public bool IsHeldBy(string volume, string project) => Of(volume) is { } owner ? owner == project
        : _uses[volume].Any(use => use.Project == project && !use.Mount.ReadOnly) || _uses[volume].All(use => use.Project == project);

    /// <summary>Whether a service's x-backup applies to a volume. Another project's applies only if the owner has none.</summary>
    internal bool FollowsPolicyOf(string volume, Types.Service service) =>
        HasPolicy(service) && (IsHeldBy(volume, ProjectOf(service)) || !HoldersOf(volume).Any(HasPolicy));

    /// <summary>Whether a service only reads another project's volume, so that its backup need not stop the service.</summary>
    internal bool IsOnlyRead(Types.Mount mount, Types.Service service) => mount.ReadOnly && HoldersOf(mount.Source).Any()
        && !IsHeldBy(mount.Source, ProjectOf(service)) && !FollowsPolicyOf(mount.Source, service);

    /// <summary>The same, with the services as they are now.</summary>
    internal VolumeOwners With(IReadOnlyList<Types.Service> present) => new(present, remembered);

    private static bool HasPolicy(Types.Service service) => service.Spec.Labels?.Keys.Any(VolumeLabels.IsPolicy) == true;

    private static bool IsNamedAfter(string volume, string project) =>
        (NamespaceVolumes.Split(volume)?.Volume ?? volume).StartsWith($"{project.Split('@')[0]}_", StringComparison.Ordinal);

    private IEnumerable<Types.Service> HoldersOf(string volume) =>
        _uses[volume].Where(use => IsHeldBy(volume, use.Project)).Select(use => use.Service);

    private sealed record Use(Types.Service Service, Types.Mount Mount)
    {
        public string Project => ProjectOf(Service);

        /// <summary>The mount of an external volume has no such label, because it must not create anything.</summary>
        public bool IsDeclared => Mount.VolumeOptions?.Labels?.ContainsKey(DockerLabels.Stack) == true;
    }
}
