using Google.Protobuf;
using Skep.Docker;
using Skep.Docker.Access;
using Skep.Wire;

namespace Skep.Leader.Permissions;

/// <summary>
/// Finds the host access that a service gets through the names of its volumes: the options with which a volume was created,
/// and the host access of the services that read what it writes.
/// </summary>
/// <param name="state">It must not change while this is used.</param>
/// <param name="planned">For a preview: the specs that replace those of the state.</param>
public sealed class VolumeClaims(ClusterState state, IReadOnlyList<ServiceSpec>? planned = null)
{
    private readonly HashSet<string> _replaced = [.. planned?.Select(spec => spec.Annotations.Name) ?? []];

    public ClusterState State => state;

    private List<VolumeOptionsRecord> FormerOptions => field ??=
    [
        .. state.Configs.RecordsOf(VolumeOptionsRecord.Kind)
            .Select(config => VolumeOptionsRecord.Parse(config.Name, config.Labels)).OfType<VolumeOptionsRecord>(),
        .. state.Replicas.Keys.Select(id => new VolumeOptionsRecord(ReplicaLabels.EngineVolumeOf(id), IsShare: false)),
    ];

    /// <summary>The volumes that a spec creates with a driver or options. Skep's own services only repeat those of others.</summary>
    public static IEnumerable<VolumeOptionsRecord> OptionsIn(ServiceSpec? spec) =>
        from use in VolumeName.In(spec)
        let claim = ValueClaims.OfMount(use.Mount)
        where claim is not null && !VolumeLabels.IsSkeps(spec!.Annotations.Labels)
        select new VolumeOptionsRecord(use.Name.Text, IsShare: claim.Impact == Impact.PlainHostMount);

    /// <summary>Those of <see cref="Claims.Of(ClusterState, IMessage?)"/>, and those through volumes.</summary>
    /// <param name="writer">The host access that it may have itself is not passed on through a volume.</param>
    public IEnumerable<Claim> All(IMessage? spec, Permit writer) =>
        Claims.Of(state, spec).Concat(spec is ServiceSpec service ? ThroughVolumes(service, writer) : []);

    /// <inheritdoc cref="All" path="/param"/>
    public IEnumerable<Claim> ThroughVolumes(ServiceSpec spec, Permit writer) => OfOptions(spec).Concat(OfReaders(spec, writer));

    /// <summary>Whether this is host access that such a writer can never get.</summary>
    public static bool IsBeyond(Permit writer, Claim claim) =>
        claim.IsHostAccess && PermissionTable.RowOf(claim.Impact).For(writer) == Permission.No;

    /// <summary>Whether a service has host access that such a writer can never get, also through its volumes.</summary>
    public bool IsBeyond(Permit writer, ServiceSpec spec) =>
        (AccessBeyond(writer, spec) ?? OfReaders(spec, writer).FirstOrDefault()) is not null;

    /// <summary>Whether the spec itself has such access, so that an admin has written it.</summary>
    public bool IsAdmins(Permit writer, IMessage spec) => Claims.Of(state, spec).Any(claim => IsBeyond(writer, claim));

    /// <summary>Skep's own services are left out: they mount volumes only to copy them.</summary>
    public IEnumerable<ServiceSpec> UsersOf(VolumeName volume) =>
        state.Services.MayMount(volume.Text).Select(service => service.Spec)
            .Where(spec => !_replaced.Contains(spec.Annotations.Name)).Concat(planned ?? [])
            .Where(spec => !VolumeLabels.IsSkeps(spec.Annotations.Labels))
            .Where(spec => VolumeName.In(spec).Any(use => use.Name.Overlaps(volume)));

    /// <summary>The service, those that write to its volumes, those that write to theirs, and so on.</summary>
    public List<ServiceSpec> SourcesOf(ServiceSpec spec)
    {
        var (sources, seen) = (new List<ServiceSpec> { spec }, new HashSet<string> { spec.Annotations.Name });
        for (var next = 0; next < sources.Count; next++)
        {
            sources.AddRange(
                from use in VolumeName.In(sources[next])
                from user in UsersOf(use.Name)
                where WrittenBy(user).Any(use.Name.Overlaps) && seen.Add(user.Annotations.Name)
                select user);
        }
        return sources;
    }

    /// <summary>Without nocopy, the engine fills an empty volume from the image, also for a read-only mount.</summary>
    internal static bool Writes(Mount mount) => !mount.Readonly || mount.VolumeOptions?.Nocopy != true;

    private static IEnumerable<VolumeName> WrittenBy(ServiceSpec spec) =>
        VolumeName.In(spec).Where(use => Writes(use.Mount)).Select(use => use.Name);

    /// <summary>Outside its namespace, a team may feed only what a deployer may, whatever the namespace allows.</summary>
    private Claim? AccessBeyond(Permit writer, ServiceSpec spec) =>
        writer.Namespace.Length == 0 || writer.Namespace == spec.Annotations.Namespace
            ? Claims.Of(state, spec).Concat(OfOptions(spec)).FirstOrDefault(claim => IsBeyond(writer, claim))
            : AccessBeyond(ContentWriter.PermitOf(Permit.Deployer), spec) is { } claim ? claim with { Impact = Impact.OutsideAccess }
            : null;

    private IEnumerable<Claim> OfOptions(ServiceSpec spec) =>
        from use in VolumeName.In(spec)
        from record in UsersOf(use.Name).SelectMany(OptionsIn).Concat(FormerOptions).Distinct()
        where use.Name.Overlaps(new(record.Volume))
        select new Claim(
            record.IsShare ? Impact.PlainHostMount : Impact.HostMounts,
            $"the volume {use.Name} (which was created with {(record.IsShare ? "NFS or CIFS options" : "a driver or options")})",
            $"{use.Mount.Readonly} {use.Mount.VolumeOptions?.Nocopy == true} {use.Mount.VolumeOptions?.Subpath}");

    private IEnumerable<Claim> OfReaders(ServiceSpec spec, Permit writer)
    {
        var seen = new HashSet<string> { spec.Annotations.Name };
        foreach (var volume in WrittenBy(spec))
        {
            // A reader without host access may pass the data on through its own volumes.
            for (var unread = new Queue<VolumeName>([volume]); unread.TryDequeue(out var next);)
            {
                foreach (var reader in UsersOf(next).Where(reader => seen.Add(reader.Annotations.Name)))
                {
                    if (AccessBeyond(writer, reader) is { } access)
                    {
                        var name = Control.Names.Sees(spec.Annotations, reader.Annotations) ? reader.Annotations.Name : "a service";
                        yield return new(access.Impact, $"the volume {volume} (whose files reach {name}, which has host access; "
                            + "a read-only mount with nocopy is allowed)");
                    }
                    foreach (var further in WrittenBy(reader))
                        unread.Enqueue(further);
                }
            }
        }
    }
}
