using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Google.Protobuf;
using Skep.Wire;

namespace Skep.State.Namespaces;

/// <summary>
/// The state as each namespace sees it: a cluster of its nodes and its objects, with their short names. Whoever reads such a state cannot find anything of others, so no reader has to
/// know of namespaces.
/// </summary>
/// <remarks>A state is made anew after a change, in O(objects of the cluster + tasks of the namespace). Only references are gathered under the store's lock.</remarks>
/// <param name="isForAll">Whether a network outside of the namespaces is seen in each of them.</param>
public sealed class NamespaceStates(StateStore store, Func<Network, bool> isForAll)
{
    private readonly ConcurrentDictionary<string, WeakReference<ClusterState>> _last = [];
    private readonly ConditionalWeakTable<object, object> _renamed = [];

    public StateStore Store => store;

    /// <summary>A state that never changes; null if there is no such namespace.</summary>
    public ClusterState? Of(string space)
    {
        if (_last.TryGetValue(space, out var weak) && weak.TryGetTarget(out var last) && last.Version == store.Read(state => state.Version))
            return last;
        if (store.Read(state => Gather(state, space)) is not { } part)
        {
            _last.TryRemove(space, out _);
            return null;
        }
        var made = new ClusterState { IsPart = true, BackupsOfPart = part.Backups };
        made.Restore(part.Version, part.Time);
        foreach (var record in part.Objects)
            made.TryRestore(Narrow(record));
        foreach (var spec in part.Specs)
            made.Services.Restore(Narrow(spec));
        foreach (var task in part.Tasks)
            made.Restore(task with { Spec = Narrow(task.Spec) });
        _last[space] = new(made);
        return made;
    }

    private Part? Gather(ClusterState state, string space)
    {
        if (!state.Namespaces.TryGetValue(space, out var itself))
            return null;
        var owner = state.NodeOwnerFor(space);
        var services = state.Services.Values.Where(service => Has(service.Spec.Annotations)).ToList();
        return new(
            state.Version,
            state.Time,
            [
                new() { Cluster = state.Cluster },
                new() { Namespace = itself },
                .. state.Managers.Values.Select(manager => new SnapshotRecord { Manager = manager }),
                .. state.Nodes.Values.Where(node => node.Owner == owner).Select(node => new SnapshotRecord { Node = node }),
                .. services.Select(service => new SnapshotRecord { Service = service }),
                .. state.Networks.Values
                    .Where(network => Has(network.Spec.Annotations) || isForAll(network) || (network.Spec.Ingress && network.Spec.Annotations.Namespace == owner))
                    .Select(network => new SnapshotRecord { Network = network }),
                .. state.Secrets.Values.Where(secret => Has(secret.Spec.Annotations)).Select(secret => new SnapshotRecord { Secret = secret }),
                .. state.Configs.Values.Where(config => Has(config.Spec.Annotations)).Select(config => new SnapshotRecord { Config = config }),
            ],
            [.. services.Select(service => state.TaskSpecOf(service.Id)!)],
            // The tasks of a removed service are still seen while they end.
            [.. state.Tasks.ByService.Where(tasks => Has(tasks.First().Spec.ServiceAnnotations)).SelectMany(tasks => tasks)],
            NamespaceBackups.Of(state, space));

        bool Has(Annotations? annotations) => annotations is not null && FullName.IsIn(annotations.Name, space);
    }

    private SnapshotRecord Narrow(SnapshotRecord record) => record switch
    {
        { Node: { } node } => new() { Node = Changed(node, copy => copy.Spec.Annotations?.Labels.Remove(FullName.Label)) },
        { Service: { } service } => new() { Service = Changed(service, Narrow) },
        { Network: { } network } => new() { Network = Changed(network, copy => InnerNames.Narrow(copy.Spec.Annotations)) },
        { Secret: { } secret } => new() { Secret = Changed(secret, copy => InnerNames.Narrow(copy.Spec.Annotations)) },
        { Config: { } config } => new() { Config = Changed(config, copy => InnerNames.Narrow(copy.Spec.Annotations)) },
        _ => record,
    };

    private static void Narrow(Service service)
    {
        InnerNames.Narrow(service.Spec.Annotations, service.Spec.Task);
        if (service.PreviousSpec is { } previous)
            InnerNames.Narrow(previous.Annotations, previous.Task);
    }

    private TaskSpecRecord Narrow(TaskSpecRecord spec) => (TaskSpecRecord)_renamed.GetValue(spec, static key =>
    {
        var whole = (TaskSpecRecord)key;
        var (annotations, task) = (whole.ServiceAnnotations.Clone(), whole.Spec.Clone());
        InnerNames.Narrow(annotations, task);
        return new TaskSpecRecord(whole.ServiceId, whole.Version, annotations, task, whole.JobIteration);
    });

    /// <summary>A changed copy, made once for as long as the original lives.</summary>
    private T Changed<T>(T original, Action<T> change) where T : class, IDeepCloneable<T> => (T)_renamed.GetValue(original, _ =>
    {
        var copy = original.Clone();
        change(copy);
        return copy;
    });

    private sealed record Part(ulong Version, DateTimeOffset Time, SnapshotRecord[] Objects, TaskSpecRecord[] Specs, TaskRecord[] Tasks, NamespaceBackups Backups);
}
