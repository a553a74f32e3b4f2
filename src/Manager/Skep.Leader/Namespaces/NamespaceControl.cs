using Skep.Leader.Allocation;
using Skep.Leader.Control;

namespace Skep.Leader.Namespaces;

/// <summary>skep namespace create, update, rm.</summary>
internal static class NamespaceControl
{
    private const int MostNamespaces = 1000;
    private const int MostNamed = 5;

    public static Wire.ClusterNamespace Put(Turn turn, Wire.PutNamespaceRequest request)
    {
        var (name, spec) = (request.Name, request.Spec ?? throw Refusals.InvalidArgument());
        Validate(name, spec);
        var present = turn.State.Namespaces.GetValueOrDefault(name);
        if (request.Version is not null)
            Refusals.ThrowIfOutOfSequence(request.Version, (present ?? throw Refusals.NotFound("namespace", name)).Meta);
        else if (present is not null)
            throw Refusals.AlreadyExists($"namespace {name} already exists");
        else if (turn.State.Namespaces.Count >= MostNamespaces)
            throw Refusals.FailedPrecondition($"the cluster has reached its limit of {MostNamespaces} namespaces");
        // Its services have their addresses and ports in one routing mesh.
        if (present is not null && present.Spec.OwnNodes != spec.OwnNodes)
            RequireNone($"namespace {name} cannot change between its own nodes and the common ones", Running(turn.State, name).Concat(Nodes(turn.State, name)));
        turn.Emit(new Mutation { PutNamespace = new() { Namespace = new() { Id = name, Spec = spec.Clone() } } });
        if (!spec.OwnNodes)
            RemoveIngress(turn, name);
        else if (present is not { Spec.OwnNodes: true })
            DefaultNetworks.CreateIngress(turn, name);
        return turn.State.Namespaces[name];
    }

    /// <summary>
    /// Removes a namespace that holds nothing. Its nodes become common ones, and its records and certificates go with
    /// it.
    /// </summary>
    public static Wire.ClusterNamespace Remove(Turn turn, Wire.RemoveNamespaceRequest request)
    {
        var (state, name) = (turn.State, request.Name);
        var present = state.Namespaces.GetValueOrDefault(name) ?? throw Refusals.NotFound("namespace", name);
        var configs = state.Configs.Values.Where(config => Wire.FullName.IsIn(config.Spec.Annotations.Name, name))
            .ToLookup(config => config.Spec.Annotations.Labels.ContainsKey(Docker.RecordLabels.Kind)
                || IsOfEdge(config.Spec.Annotations));
        var secrets = state.Secrets.Values.Where(secret => Wire.FullName.IsIn(secret.Spec.Annotations.Name, name))
            .ToLookup(secret => IsOfEdge(secret.Spec.Annotations));
        var (records, others) = (configs[true], configs[false]);
        RequireNone($"namespace {name} cannot be removed", Running(state, name)
            .Concat(Named("network", state.Networks.Values.Where(network => !network.Spec.Ingress).Select(network => network.Spec.Annotations), name))
            .Concat(Named("secret", secrets[false].Select(secret => secret.Spec.Annotations), name))
            .Concat(Named("config", others.Select(config => config.Spec.Annotations), name)));
        foreach (var id in records.Select(config => config.Id).Order(StringComparer.Ordinal))
            turn.Emit(new Mutation { RemoveConfig = new() { Id = id } });
        foreach (var id in secrets[true].Select(secret => secret.Id).Order(StringComparer.Ordinal))
            turn.Emit(new Mutation { RemoveSecret = new() { Id = id } });
        // They would admit nodes to the next namespace of this name.
        var tokens = state.Tokens.Values.Where(token => token.Spec.Namespace == name);
        foreach (var id in tokens.Select(token => token.Id).Order(StringComparer.Ordinal))
            TokenControl.Revoke(turn, new() { Name = id });
        turn.Emit(new Mutation { RemoveNamespace = new() { Id = name } });
        RemoveIngress(turn, name);
        return present;

        // The reverse proxy's key and certificates outlive its stack.
        static bool IsOfEdge(Wire.Annotations annotations) => annotations.Name.StartsWith("skep-edge_", StringComparison.Ordinal);
    }

    private static void Validate(string name, Wire.NamespaceSpec spec)
    {
        if (!Docker.Access.NamespaceName.IsValid(name))
            throw Refusals.InvalidArgument(
                "a namespace name must have up to 24 lowercase letters, digits and inner dashes, and cannot be 'common'");
        if (spec.NanoCpus < 0 || spec.MemoryBytes < 0 || spec.Tasks < 0)
            throw Refusals.InvalidArgument("a namespace's limits cannot be negative");
        if (spec.MaxPriority is < 0 or > Docker.PriorityLabel.Max)
            throw Refusals.InvalidArgument($"a namespace's highest priority must be from 0 to {Docker.PriorityLabel.Max}");
        if (spec.Allow.Except(Wire.Reach.All).Any() || spec.Allow.Count > Wire.Reach.All.Count)
            throw Refusals.InvalidArgument($"a namespace can allow only {string.Join(", ", Wire.Reach.All)}");
    }

    private static void RemoveIngress(Turn turn, string space)
    {
        if (NetworkKinds.IngressOf(turn.State, space) is { } ingress)
            turn.Emit(new Mutation { RemoveNetwork = new() { Id = ingress.Id } });
    }

    private static IEnumerable<string> Running(ClusterState state, string space) => Named("service", state.Services.Values.Select(service => service.Spec.Annotations), space).Concat(
        Named("stopping tasks of", state.Tasks.ByService.Where(tasks => !state.Services.ContainsKey(tasks.First().ServiceId) && tasks.Any(task => !task.IsTerminal)).Select(tasks => tasks.First().Spec.ServiceAnnotations), space));

    private static IEnumerable<string> Nodes(ClusterState state, string space) =>
        state.Nodes.Values.Where(node => node.Owner == space).Select(node => $"node {node.Description?.Hostname ?? node.Id}");

    private static IEnumerable<string> Named(string kind, IEnumerable<Wire.Annotations> all, string space) =>
        all.Where(one => Wire.FullName.IsIn(one.Name, space)).Select(one => $"{kind} {one.Name}").Order(StringComparer.Ordinal);

    private static void RequireNone(string refusal, IEnumerable<string> objects)
    {
        if (objects.ToList() is { Count: > 0 } left)
            throw Refusals.FailedPrecondition($"{refusal} while it has {string.Join(", ", left.Take(MostNamed))}{(left.Count > MostNamed ? $" and {left.Count - MostNamed} more" : "")}");
    }
}
