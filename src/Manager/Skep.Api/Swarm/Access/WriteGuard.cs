using Google.Protobuf;
using Skep.Api.Access;
using Skep.History;
using Skep.Leader.Namespaces;
using Skep.Leader.Scheduling;
using Skep.Wire;

namespace Skep.Api.Swarm.Access;

/// <summary>Keeps a write within what its sender may change. The rules of a namespace itself are the leader's to keep.</summary>
internal static class WriteGuard
{
    /// <summary>How the names of Skep's own stacks begin. Their services hold keys of the whole cluster.</summary>
    private const string OwnStacks = "skep-";

    /// <summary>Gives the object of a request its full name, and a node the label that its namespace does not see.</summary>
    public static void Widen(ClusterState state, IMessage request, Permit permit)
    {
        var space = permit.Namespace;
        // In a namespace that shares the common nodes, an admin means their ingress network.
        if (request is CreateNetworkRequest { Spec.Ingress: true } && permit.Role == Role.Admin)
            space = state.NodeOwnerFor(space);
        if (AnnotationsOf(request) is { } annotations)
            annotations.Name = FullName.Of(annotations.Name, space);
        if (request is UpdateNodeRequest update && state.Nodes.GetValueOrDefault(update.NodeId)?.Spec.Annotations?.Labels.GetValueOrDefault(FullName.Label) is { } label)
            update.Spec.Annotations.Labels.TryAdd(FullName.Label, label);
    }

    /// <param name="state">That of the whole cluster.</param>
    /// <returns>Null if the write is allowed.</returns>
    public static ApiException? RefusalOf(ClusterState state, IMessage request, Asker asker) => request switch
    {
        _ when asker.Permit.Role == Role.Admin => null,
        _ when OwnData.RefusalOf(state, request, asker.Permit) is { } refusal => refusal,
        RemoveNetworkRequest remove when asker.Permit.Namespace is { Length: > 0 } space && state.Networks.GetValueOrDefault(remove.NetworkId)?.Spec is { Ingress: true } network && network.Annotations.Namespace != space
            => "the ingress network belongs to the common nodes",
        UpdateNodeRequest update => OfNode(state, update, asker.Permit.Namespace),
        _ when NotesIn(AnnotationsOf(request)).Except(NotesIn(state.Services.GetValueOrDefault((request as UpdateServiceRequest)?.ServiceId ?? "")?.Spec.Annotations)).FirstOrDefault() is { Key: { } note }
            => $"the label {note} is reserved for skep volume",
        _ when asker.Permit.Project.Length > 0 => new ProjectGuard(state, asker.Permit).RefusalOf(request),
        _ when asker.Permit.Namespace.Length > 0 =>
            ChangesEdge(state, request) ? "only admins can change or remove a namespace's reverse proxy" : null,
        _ => OfOperator(state, request),
    } is { } why ? Rights.Refusal(asker, why) : null;

    private static bool ChangesEdge(ClusterState state, IMessage request)
    {
        var name = request switch
        {
            CreateServiceRequest create => create.Spec.Annotations.Name,
            UpdateServiceRequest update => state.Services.GetValueOrDefault(update.ServiceId)?.Spec.Annotations.Name,
            RemoveServiceRequest remove => state.Services.GetValueOrDefault(remove.ServiceId)?.Spec.Annotations.Name,
            _ => null,
        };
        return name is not null && FullName.Short(name) == NamespaceUse.EdgeService;
    }

    private static string? OfNode(ClusterState state, UpdateNodeRequest update, string space)
    {
        if (!state.Nodes.TryGetValue(update.NodeId, out var node))
            return null;
        if (space.Length > 0 && node.Owner != space)
            return "users of a namespace cannot change the common nodes";
        if (state.Managers.Values.Any(manager => manager.IsMember && manager.HostNodeId == node.Id) != (update.Spec.DesiredRole == NodeRole.Manager))
            return "only admins can promote and demote nodes";
        return Array.Find([FullName.Label, NodeRoles.ExchangeLabel, DockerLabels.Host], name => node.Spec.Annotations?.Labels.GetValueOrDefault(name) != update.Spec.Annotations.Labels.GetValueOrDefault(name)) is { } label
            ? $"only admins can change the label {label}"
            : null;
    }

    /// <summary>An operator of the whole cluster gets no further secrets, and no way to the hosts, which have all of them.</summary>
    private static string? OfOperator(ClusterState state, IMessage request) => request switch
    {
        CreateServiceRequest create => OfService(state, null, create.Spec),
        UpdateServiceRequest { Rollback: UpdateServiceRequest.Types.Rollback.Previous } back => OfRollback(state, state.Services.GetValueOrDefault(back.ServiceId)),
        UpdateServiceRequest update => OfService(state, state.Services.GetValueOrDefault(update.ServiceId)?.Spec, update.Spec),
        UpdateSecretRequest update when OwnData.OnlyPauses(state, update) => null,
        UpdateSecretRequest update when state.Secrets.TryGetValue(update.SecretId, out var secret) && StackOf(secret.Spec.Annotations) != StackOf(update.Spec.Annotations) =>
            "only admins can move a secret to another stack",
        _ => AnnotationsOf(request) is { } annotations && IsSkeps(annotations)
            ? "only admins can change or use Skep's own objects" : null,
    };

    /// <summary>A rollback leads to what has run before, but gives back nothing that only an admin could give.</summary>
    private static string? OfRollback(ClusterState state, Service? service) => service?.PreviousSpec is not { } previous ? null
        : Reaches.Of(state, previous).Except(Reaches.Of(state, service.Spec)).FirstOrDefault() is { What: { } what }
            ? $"only admins can roll a service back to {what}"
        : IsSkeps(previous.Annotations) ? null : OfSecrets(state, service.Spec, previous);

    private static string? OfService(ClusterState state, ServiceSpec? present, ServiceSpec spec)
    {
        if (Reaches.RunsTheSame(present, spec))
            return null;
        if (IsSkeps(spec.Annotations) || UsesSkeps(state, spec.Task?.Container))
            return "only admins can change or use Skep's own objects";
        return Reaches.Of(state, spec).FirstOrDefault() is { What: { } what }
            ? $"only admins can create or change a service with {what}" : OfSecrets(state, present, spec);
    }

    private static string? OfSecrets(ClusterState state, ServiceSpec? present, ServiceSpec spec)
    {
        return SecretsOf(spec).Except(SecretsOf(present)).Select(state.Secrets.GetValueOrDefault).FirstOrDefault(secret => secret is not null && !IsFor(secret)) is { } foreign
            ? $"only admins can use the secret {foreign.Spec.Annotations.Name} in this service"
            : null;

        bool IsFor(Secret secret) => !IsSkeps(secret.Spec.Annotations) && secret.Spec.Annotations.Namespace == spec.Annotations.Namespace
            && (StackOf(secret.Spec.Annotations) is { } stack ? stack == StackOf(spec.Annotations)
                : state.Services.Values.Where(other => SecretsOf(other.Spec).Contains(secret.Id)).All(other => IsSibling(other.Spec)));

        // The operator could read the secret through such a service anyway.
        bool IsSibling(ServiceSpec other) =>
            StackOf(other.Annotations) is { } stack && stack == StackOf(spec.Annotations) && !Reaches.Of(state, other).Any();
    }

    /// <remarks>A template at the beginning of a volume's name could make any name of it.</remarks>
    private static bool UsesSkeps(ClusterState state, ContainerSpec? container) => container is not null
        && (container.Configs.Any(use => state.Configs.TryGetValue(use.ConfigId, out var config) && IsSkeps(config.Spec.Annotations))
            || container.Mounts.Any(mount => mount.Source.StartsWith(OwnStacks, StringComparison.Ordinal) || (mount.Source.Split("{{") is [var beginning, _, ..] && OwnStacks.StartsWith(beginning.TrimEnd(), StringComparison.Ordinal))));

    /// <summary>The labels by which skep volume, in the hands of an admin, knows what it has begun and where backups are.</summary>
    private static IEnumerable<KeyValuePair<string, string>> NotesIn(Annotations? annotations) =>
        (annotations?.Labels ?? []).Where(label => label.Key is VolumeLabels.Pause or VolumeLabels.Restoring or VolumeLabels.Backup);

    private static IEnumerable<string> SecretsOf(ServiceSpec? spec) => (spec?.Task?.Container?.Secrets ?? []).Select(secret => secret.SecretId);

    private static string? StackOf(Annotations annotations) => annotations.Labels.GetValueOrDefault(DockerLabels.Stack);

    public static bool IsSkeps(Annotations annotations) =>
        annotations.Name.StartsWith(OwnStacks, StringComparison.OrdinalIgnoreCase) || StackOf(annotations)?.StartsWith(OwnStacks, StringComparison.Ordinal) == true;

    private static Annotations? AnnotationsOf(IMessage request) => request switch
    {
        CreateServiceRequest create => create.Spec.Annotations,
        UpdateServiceRequest update => update.Spec.Annotations,
        CreateNetworkRequest create => create.Spec.Annotations,
        CreateSecretRequest create => create.Spec.Annotations,
        UpdateSecretRequest update => update.Spec.Annotations,
        CreateConfigRequest create => create.Spec.Annotations,
        UpdateConfigRequest update => update.Spec.Annotations,
        _ => null,
    };
}
