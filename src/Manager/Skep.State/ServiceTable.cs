namespace Skep.State;

/// <summary>All services, by id and by name, and the spec that new tasks of each service get.</summary>
public sealed class ServiceTable() : ObjectTable<Wire.Service>(
    service => service.Id, (old, now) => new ServiceChange(old, now), m => m.PutService?.Service, m => m.RemoveService?.Id, r => r.Service, service => new() { Service = service })
{
    private readonly VolumeIndex _idsByVolume = new();
    private readonly Dictionary<string, string> _idsByName = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<string, TaskSpecRecord> _taskSpecs = [];

    /// <summary>The services that may mount a volume. The caller must compare the names.</summary>
    public IEnumerable<Wire.Service> MayMount(string volume) =>
        _idsByVolume.MayName(volume)?.Select(id => this[id]) ?? Values.Where(service => service.Spec.Task?.Container?.Mounts.Count > 0);

    internal Wire.Service? ByName(string name) => _idsByName.TryGetValue(name, out var id) ? this[id] : null;

    internal TaskSpecRecord? TaskSpecOf(string id) => _taskSpecs.GetValueOrDefault(id);

    /// <summary>Adds a spec from a snapshot, which stores the specs apart from the services.</summary>
    internal void Restore(TaskSpecRecord spec) => _taskSpecs[spec.ServiceId] = spec;

    private protected override ObjectChange<Wire.Service> Complete(ObjectChange<Wire.Service> change)
    {
        if (change.New is not { } service)
            return change;
        // A rule that changes the spec leaves spec_version empty. Its value is this batch's version, which is known only here.
        service.SpecVersion ??= service.Meta.Version.Clone();
        // Scaling changes the service's spec but not the spec of its tasks. These keep the same record, so that "task.Spec is not TaskSpecOf(service)" is the whole
        // test for an outdated task.
        var spec = new TaskSpecRecord(service.Id, service.SpecVersion.Index, service.Spec.Annotations ?? new(), service.Spec.Task ?? new(), service.JobStatus?.JobIteration?.Index);
        return (ServiceChange)change with { Spec = TaskSpecOf(service.Id) is { } present && present.SameAs(spec) ? present : spec };
    }

    private protected override void Put(ObjectChange<Wire.Service> change)
    {
        base.Put(change);
        if (change.Old is { } old)
        {
            _idsByName.Remove(NameOf(old));
            _taskSpecs.Remove(old.Id);
            foreach (var volume in VolumesOf(old))
                _idsByVolume.Remove(volume, old.Id);
        }
        if (change.New is { } service)
        {
            _idsByName[NameOf(service)] = service.Id;
            foreach (var volume in VolumesOf(service))
                _idsByVolume.Add(volume, service.Id);
        }
        if (((ServiceChange)change).Spec is { } spec)
            Restore(spec);
    }

    private static IEnumerable<string> VolumesOf(Wire.Service service) =>
        service.Spec.Task?.Container?.Mounts is { Count: > 0 } mounts
            ? mounts.Where(mount => mount.Type == Wire.Mount.Types.Type.Volume).Select(mount => mount.Source)
            : [];

    private static string NameOf(Wire.Service service) => service.Spec.Annotations?.Name ?? "";
}
