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
public sealed class VolumeClaims(ClusterState state)
{
    private Index<ServiceSpec> Users => field ??= new(
        from service in state.Services.Values
        where !VolumeLabels.IsSkeps(service.Spec.Annotations.Labels)
        from use in VolumeName.In(service.Spec)
        select (use.Name, service.Spec));

    private Index<VolumeOptionsRecord> Options => field ??= new(
        state.Services.Values.SelectMany(service => OptionsIn(service.Spec))
            .Concat(state.Configs.Values.Select(config => config.Spec.Annotations)
                .Select(config => VolumeOptionsRecord.Parse(config.Name, config.Labels)).OfType<VolumeOptionsRecord>())
            .Select(record => (new VolumeName(record.Volume), record)));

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

    /// <summary>Without nocopy, the engine fills an empty volume from the image, also for a read-only mount.</summary>
    private static IEnumerable<VolumeName> WrittenBy(ServiceSpec spec) =>
        VolumeName.In(spec).Where(use => !use.Mount.Readonly || use.Mount.VolumeOptions?.Nocopy != true).Select(use => use.Name);

    private IEnumerable<Claim> OfOptions(ServiceSpec spec) =>
        from use in VolumeName.In(spec)
        from record in Options.Of(use.Name).Distinct()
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
                foreach (var reader in Users.Of(next).Where(reader => seen.Add(reader.Annotations.Name)))
                {
                    if (Claims.Of(state, reader).Concat(OfOptions(reader)).FirstOrDefault(claim => IsBeyond(writer, claim)) is { } access)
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

    private sealed class Index<T>(IEnumerable<(VolumeName Name, T Value)> entries)
    {
        /// <summary>The few with templates are under null.</summary>
        private readonly ILookup<string?, (VolumeName Name, T Value)> _entries =
            entries.ToLookup(entry => entry.Name.HasTemplate ? null : entry.Name.Text);

        public IEnumerable<T> Of(VolumeName name) =>
            (name.HasTemplate ? _entries.SelectMany(group => group) : _entries[name.Text].Concat(_entries[null]))
                .Where(entry => entry.Name.Overlaps(name)).Select(entry => entry.Value);
    }
}
