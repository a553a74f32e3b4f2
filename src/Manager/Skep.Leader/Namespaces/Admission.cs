using System.Globalization;
using Skep.Leader.Allocation;
using Skep.Leader.Control;
using Skep.Leader.Permissions;
using Skep.Leader.Priorities;
using Skep.State.Namespaces;

namespace Skep.Leader.Namespaces;

/// <summary>Keeps the rules of a namespace for each object that is written into it, whoever writes it.</summary>
public static class Admission
{
    /// <param name="present">Null for a new service.</param>
    /// <param name="used">What the namespace uses before this write; null for what it uses now.</param>
    internal static void Admit(ClusterState state, Wire.ServiceSpec? present, Wire.ServiceSpec spec, NamespaceUse? used = null)
    {
        UntrustedTasks.Admit(state, spec);
        if (state.NodeOwnerFor(spec.Annotations) is null && NetworkKinds.NeedsIngress(spec))
            throw Refusals.InvalidArgument(
                $"a service with the label {Wire.FullName.EverywhereLabel} cannot use the routing mesh: publish its "
                + "ports with mode=host");
        if (present is not null && state.NodeOwnerFor(present.Annotations) is null && state.NodeOwnerFor(spec.Annotations) is not null && state.Namespaces.Count > 0)
            throw Refusals.InvalidArgument(
                $"without the label {Wire.FullName.EverywhereLabel}, the service's tasks would stay on nodes of other "
                + "namespaces: remove the service, and create it again");
        if (!state.Namespaces.TryGetValue(spec.Annotations.Namespace, out var space))
            return;
        foreach (var attachment in NetworkKinds.Of(spec))
        {
            if (state.Networks.TryGetValue(attachment.Target, out var network) && network.Spec.Annotations.Namespace != space.Id && !NetworkKinds.IsPredefined(network))
                throw Refusals.NotFound("network", attachment.Target);
        }
        RequireAllowed(space, Claims.OfWrite(state, present, spec));
        RequirePriority(space, present, spec);
        if (space.Spec is not { Tasks: 0, NanoCpus: 0, MemoryBytes: 0 } && !NamespaceUse.IsEdge(spec))
            RequireRoom(state, space, present, spec, used ?? NamespaceUse.Of(state, space.Id));
    }

    internal static void Admit(ClusterState state, Wire.NetworkSpec spec)
    {
        if (!state.Namespaces.TryGetValue(spec.Annotations.Namespace, out var space))
            return;
        InnerNames.Widen(spec.Annotations);
        if (!space.Spec.OwnNodes && (spec.Ingress || Names.AreSame(Wire.FullName.Short(spec.Annotations.Name), "ingress")))
            throw Refusals.AlreadyExists($"namespace {space.Id} has no nodes of its own, "
                + "so it uses the cluster's ingress network and cannot create another");
        RequireAllowed(space, Claims.Of(state, spec));
    }

    /// <summary>Checks the labels of a config or secret, and gives its stack the full name.</summary>
    internal static void Admit(ClusterState state, Wire.Annotations? present, Wire.Annotations wanted)
    {
        if (state.Namespaces.TryGetValue(wanted.Namespace, out var space))
            RequireAllowed(space, Claims.OfWrite(state, present, wanted));
        InnerNames.Widen(wanted);
    }

    /// <returns>Null if the namespace allows it.</returns>
    public static string? RefusalOf(Wire.ClusterNamespace space, Claim claim) => PermissionTable.RowOf(claim.Impact) switch
    {
        { Namespace: Permission.No } => $"{claim.What} cannot be used in a namespace",
        { Namespace: Permission.IfAllowed, Allowance: var kind } when !space.Spec.Allow.Contains(kind) =>
            $"namespace {space.Id} does not allow {claim.What}. "
            + $"An admin can change that: skep namespace update {space.Id} --allow {kind}",
        _ => null,
    };

    private static void RequireAllowed(Wire.ClusterNamespace space, IEnumerable<Claim> claims)
    {
        if (claims.Select(claim => RefusalOf(space, claim)).FirstOrDefault(refusal => refusal is not null) is { } first)
            throw new ControlException(ControlError.PermissionDenied, first);
    }

    /// <summary>A service from before the cap was lowered may keep its label. The scheduler applies the cap to it.</summary>
    private static void RequirePriority(Wire.ClusterNamespace space, Wire.ServiceSpec? present, Wire.ServiceSpec spec)
    {
        var asked = ServicePriority.Of(spec.Annotations);
        if (asked > Math.Max(space.Spec.MaxPriority, ServicePriority.Of(present?.Annotations)))
        {
            throw new ControlException(ControlError.PermissionDenied,
                $"namespace {space.Id} allows priorities up to {space.Spec.MaxPriority}, and {spec.Annotations.Name} asks for {asked}. "
                + $"An admin can change that: skep namespace update {space.Id} --max-priority {asked}");
        }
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
                    + $"{of(now) / unit:0.###}, and the other services use {others / unit:0.###}. "
                    + $"Request less, or ask an admin to raise the quota"));
            }
        }
    }
}
