using System.Globalization;
using Skep.Leader.Allocation;
using Skep.Leader.Control;
using Skep.State.Namespaces;

namespace Skep.Leader.Namespaces;

/// <summary>Keeps the rules of a namespace for each object that is written into it, whoever writes it.</summary>
public static class Admission
{
    /// <summary>
    /// Skep's own services work for the whole cluster, and do what labels tell them. In a namespace there are only those labels of Skep's that concern the object itself; a new one is
    /// refused until it stands here.
    /// </summary>
    private static readonly string[] s_harmlessLabels =
    [
        "skep.deploy.version", "skep.deploy.time", "skep.former-version-of", "skep.volume.",
        Wire.AutomationLabels.Rebalance, Wire.AutomationLabels.Schedule, Wire.AutomationLabels.Scale, Docker.AffinityRule.Label,
        // Only the namespace's own edges read these.
        "skep.ports", "skep.edge.",
    ];

    /// <summary>The keys of x-backup. Other labels below skep.backup say where backups are.</summary>
    private static readonly string[] s_backupKeys = ["schedule", "keep", "stop", "before", "after", "timeout", "exclude", "verify", "check"];

    /// <param name="present">Null for a new service.</param>
    /// <param name="used">What the namespace uses before this write; null for what it uses now.</param>
    internal static void Admit(ClusterState state, Wire.ServiceSpec? present, Wire.ServiceSpec spec, NamespaceUse? used = null)
    {
        if (state.NodeOwnerFor(spec.Annotations) is null && NetworkKinds.NeedsIngress(spec))
            throw Refusals.InvalidArgument(
                $"a service with the label {Wire.FullName.EverywhereLabel} cannot use the routing mesh: publish its "
                + "ports with mode=host");
        if (present is not null && state.NodeOwnerFor(present.Annotations) is null && state.NodeOwnerFor(spec.Annotations) is not null && state.Namespaces.Count > 0)
            throw Refusals.InvalidArgument(
                $"without the label {Wire.FullName.EverywhereLabel}, its tasks would stay on nodes of other "
                + "namespaces: remove the service, and create it again");
        if (!state.Namespaces.TryGetValue(spec.Annotations.Namespace, out var space))
            return;
        Admit(spec.Annotations);
        foreach (var attachment in NetworkKinds.Of(spec))
        {
            if (state.Networks.TryGetValue(attachment.Target, out var network) && network.Spec.Annotations.Namespace != space.Id && !NetworkKinds.IsPredefined(network))
                throw Refusals.NotFound("network", attachment.Target);
        }
        // What ran before the rules became stricter can still be scaled and restarted.
        if (!Reaches.RunsTheSame(present, spec))
            RequireAllowed(space, Reaches.Of(state, spec));
        if (space.Spec is not { Tasks: 0, NanoCpus: 0, MemoryBytes: 0 } && !NamespaceUse.IsEdge(spec))
            RequireRoom(state, space, present, spec, used ?? NamespaceUse.Of(state, space.Id));
    }

    internal static void Admit(ClusterState state, Wire.NetworkSpec spec)
    {
        if (!state.Namespaces.TryGetValue(spec.Annotations.Namespace, out var space))
            return;
        Admit(spec.Annotations);
        if (!space.Spec.OwnNodes && (spec.Ingress || Names.AreSame(Wire.FullName.Short(spec.Annotations.Name), "ingress")))
            throw Refusals.AlreadyExists($"namespace {space.Id} shares the common nodes, and their ingress network");
        RequireAllowed(space, Reaches.Of(spec));
    }

    /// <summary>Checks the labels of an object, and gives its stack the full name.</summary>
    internal static void Admit(Wire.Annotations annotations)
    {
        if (annotations.Namespace.Length == 0)
            return;
        if (annotations.Labels.Keys.FirstOrDefault(IsForCluster) is { } label)
            throw new ControlException(ControlError.PermissionDenied,
                $"the label {label} affects the whole cluster, and cannot be used in a namespace");
        InnerNames.Widen(annotations);
    }

    /// <summary>Whether Skep's own services would act on a label for the whole cluster.</summary>
    public static bool IsForCluster(string label) =>
        label.StartsWith("skep.", StringComparison.OrdinalIgnoreCase) && !IsBackupPolicy(label)
            && !Array.Exists(s_harmlessLabels, harmless => label.StartsWith(harmless, StringComparison.Ordinal));

    private static bool IsBackupPolicy(string label) =>
        label == Docker.VolumeLabels.Policy || (label.Split('.') is ["skep", "backup", var key, ..] && s_backupKeys.Contains(key));

    private static void RequireAllowed(Wire.ClusterNamespace space, IEnumerable<Reaching> reaches)
    {
        if (reaches.FirstOrDefault(reach => !space.Spec.Allow.Contains(reach.Kind)) is ({ } kind, var what))
            throw new ControlException(ControlError.PermissionDenied, $"namespace {space.Id} does not allow {what}. An admin can change that: skep namespace update {space.Id} --allow {kind}");
    }

    private static void RequireRoom(
        ClusterState state, Wire.ClusterNamespace space, Wire.ServiceSpec? present, Wire.ServiceSpec spec, NamespaceUse all)
    {
        var (old, now) =
            (NamespaceUse.Of(state, space.Id, present is null ? [] : [present]), NamespaceUse.Of(state, space.Id, [spec]));
        RequireLimit(space.Spec.NanoCpus, limits => limits.NanoCpus, "CPUs", "--limit-cpu, or deploy.resources.limits.cpus");
        RequireLimit(space.Spec.MemoryBytes, limits => limits.MemoryBytes, "memory", "--limit-memory, or deploy.resources.limits.memory");
        Require(space.Spec.Tasks, use => use.Tasks, 1, "tasks");
        Require(space.Spec.NanoCpus, use => use.NanoCpus, 1e9, "CPUs");
        Require(space.Spec.MemoryBytes, use => use.MemoryBytes, 1 << 20, "MiB of memory");

        // A task without a limit could use all of its node. Those from before the namespace had one may become fewer.
        void RequireLimit(long most, Func<Wire.Resources, long> of, string what, string how)
        {
            bool Lacks(Wire.ServiceSpec service) => service.Task?.Resources?.Limits is not { } limits || of(limits) <= 0;
            if (most > 0 && Lacks(spec) && !(present is not null && Lacks(present) && now.Tasks <= old.Tasks))
                throw Refusals.InvalidArgument(
                    $"namespace {space.Id} has a quota for {what}, so each service needs a limit: {how}");
        }

        void Require(long most, Func<NamespaceUse, double> of, double unit, string what)
        {
            var others = of(all) - of(old);
            if (most > 0 && of(now) > of(old) && others + of(now) > most)
            {
                throw Refusals.FailedPrecondition(string.Create(CultureInfo.InvariantCulture,
                    $"namespace {space.Id} has a quota of {most / unit:0.###} {what}: {spec.Annotations.Name} requests "
                    + $"{of(now) / unit:0.###}, and the other services use {others / unit:0.###}"));
            }
        }
    }
}
