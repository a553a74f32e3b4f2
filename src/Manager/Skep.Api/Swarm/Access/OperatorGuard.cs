using Skep.Leader.Permissions;
using Skep.Wire;

namespace Skep.Api.Swarm.Access;

/// <summary>An operator of the whole cluster gets no further secrets, and none of Skep's own objects.</summary>
internal static class OperatorGuard
{
    /// <summary>How the names of Skep's own stacks begin. Their services hold keys of the whole cluster.</summary>
    private const string OwnStacks = "skep-";

    private const string SkepsOwn = "only admins can change or use Skep's own objects";

    /// <returns>Null if the write is allowed.</returns>
    public static string? RefusalOf(ClusterState state, Write write) => write switch
    {
        { Wanted: ServiceSpec previous, IsRollback: true } =>
            IsSkeps(previous.Annotations) ? null : OfSecrets(state, (ServiceSpec?)write.Present, previous),
        { Wanted: ServiceSpec spec } => OfService(state, (ServiceSpec?)write.Present, spec),
        { Present: SecretSpec present, Wanted: SecretSpec wanted } when OnlyPauses(present, wanted) => null,
        { Present: SecretSpec present } when FollowedRepository.Of(present.Annotations) is { } followed =>
            $"only admins can change or end GitOps. To pause it: skep deploy --pause {followed.Name}",
        { Present: SecretSpec present, After: { } after } when StackOf(present.Annotations) != StackOf(after) =>
            "only admins can move a secret to another stack",
        _ => write.After is { } annotations && IsSkeps(annotations) ? SkepsOwn : null,
    };

    /// <summary>Whether the update changes nothing of a GitOps repository but its pause.</summary>
    private static bool OnlyPauses(SecretSpec present, SecretSpec wanted)
    {
        static HashSet<KeyValuePair<string, string>> OtherLabels(SecretSpec secret) =>
            [.. secret.Annotations.Labels.Where(label => label.Key != FollowedRepository.PausedLabel)];

        return FollowedRepository.Of(present.Annotations) is not null
            && wanted.Data.IsEmpty && OtherLabels(present).SetEquals(OtherLabels(wanted));
    }

    private static string? OfService(ClusterState state, ServiceSpec? present, ServiceSpec spec)
    {
        if (Claims.RunsTheSame(present, spec))
            return null;
        return IsSkeps(spec.Annotations) || UsesSkeps(state, spec.Task?.Container)
            ? SkepsOwn
            : OfSecrets(state, present, spec);
    }

    private static string? OfSecrets(ClusterState state, ServiceSpec? present, ServiceSpec spec)
    {
        return SecretsOf(spec).Except(SecretsOf(present)).Select(state.Secrets.GetValueOrDefault)
            .FirstOrDefault(secret => secret is not null && !IsFor(secret)) is { } foreign
            ? $"only admins can use the secret {foreign.Spec.Annotations.Name} in this service"
            : null;

        bool IsFor(Secret secret) =>
            !IsSkeps(secret.Spec.Annotations) && secret.Spec.Annotations.Namespace == spec.Annotations.Namespace
            && (StackOf(secret.Spec.Annotations) is { } stack ? stack == StackOf(spec.Annotations)
                : state.Services.Values.Where(other => SecretsOf(other.Spec).Contains(secret.Id)).All(other =>
                    IsSibling(other.Spec)));

        // The operator could read the secret through such a service anyway.
        bool IsSibling(ServiceSpec other) =>
            StackOf(other.Annotations) is { } stack && stack == StackOf(spec.Annotations)
                && !Claims.HostAccessOf(state, other).Any();
    }

    private static bool UsesSkeps(ClusterState state, ContainerSpec? container)
    {
        bool IsSkepsConfig(ConfigReference use) =>
            state.Configs.TryGetValue(use.ConfigId, out var config) && IsSkeps(config.Spec.Annotations);

        // A template at the beginning of a volume's name could make any name of it.
        static bool IsSkepsVolume(Mount mount) => mount.Source.StartsWith(OwnStacks, StringComparison.Ordinal)
            || (mount.Source.Split("{{") is [var beginning, _, ..]
                && OwnStacks.StartsWith(beginning.TrimEnd(), StringComparison.Ordinal));

        return container is not null && (container.Configs.Any(IsSkepsConfig) || container.Mounts.Any(IsSkepsVolume));
    }

    private static IEnumerable<string> SecretsOf(ServiceSpec? spec) =>
        (spec?.Task?.Container?.Secrets ?? []).Select(secret => secret.SecretId);

    private static string? StackOf(Annotations annotations) => annotations.Labels.GetValueOrDefault(DockerLabels.Stack);

    public static bool IsSkeps(Annotations annotations) =>
        annotations.Name.StartsWith(OwnStacks, StringComparison.OrdinalIgnoreCase)
            || StackOf(annotations)?.StartsWith(OwnStacks, StringComparison.Ordinal) == true;
}
