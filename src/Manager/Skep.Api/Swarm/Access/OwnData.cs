using Skep.Leader.Permissions;
using Skep.Routes;
using Skep.Wire;

namespace Skep.Api.Swarm.Access;

/// <summary>
/// Protects the configs and secrets in which Skep keeps keys, certificates and records. Most are mounted by no service,
/// so they look unused.
/// </summary>
internal static class OwnData
{
    /// <summary>The proxy's controller makes these and reads them by the API, so it cannot mount them.</summary>
    private static readonly string[] s_controllerKeys = [EdgeNames.Authority, EdgeNames.Account, EdgeNames.Letterbox];

    private static readonly string[] s_keyPrefixes =
    [
        .. s_controllerKeys, $"{EdgeNames.Stack}_key", "skep-images_key", UserList.ConfigName, UserList.KeyConfigName,
        "skep-backup_", "skep-volumes_backup-", "skep-volumes_key",
    ];

    /// <summary>Refuses, for every role, to remove what the managers or the proxy's controller use.</summary>
    public static ApiException? InUse(ClusterState state, RemoveConfigRequest request)
    {
        var target = state.Configs.GetValueOrDefault(request.ConfigId)?.Spec.Annotations;
        if (target is { Name: UserList.ConfigName or UserList.KeyConfigName } access)
            return new(400, $"config '{access.Name}' is in use by the managers, for TLS access. To remove a user: skep access revoke NAME");
        if (target is not { } config || !s_controllerKeys.Contains(FullName.Short(config.Name)))
            return null;
        return state.ServiceByName(EdgeNames.ControlOf(config.Namespace)) is null ? null : new(400,
            $"config '{config.Name}' is in use by the reverse proxy. To discard this key, first run: skep edge down");
    }

    /// <returns>Why a role below admin may not do this; null if it may.</returns>
    public static string? RefusalOf(ClusterState state, Write write, Permit permit)
    {
        if (write.IsOf<ConfigSpec>() && write.Name.EndsWith($".{VolumeOptionsRecord.Kind}", StringComparison.OrdinalIgnoreCase))
            return "only admins can write or remove the record of a volume's options";
        if (write.IsOf<ConfigSpec>() && WriterRecord.IsConfigName(FullName.Short(write.Name)))
            return "only admins can write or remove the record of what other users have written";
        if (write is not { Present: ConfigSpec or SecretSpec, Before: { } target })
            return null;
        if (IsKey(target))
            return "only admins can change or remove the keys and certificates of Skep's add-ons";
        if (write is not { Present: ConfigSpec, Wanted: null } || target.Label(RecordLabels.Kind) is not { } kind)
            return null;
        if (permit.Namespace.Length == 0 && OperatorGuard.IsSkeps(target))
            return "only admins can remove the configs that hold the state of Skep's own stacks";

        // Whoever deploys must remove records. skep holds their lease meanwhile, and docker config rm does not.
        bool IsLocked(string subject, string subjectKind)
        {
            var lease = FullName.Of(RecordLabels.NameOf(subject, $"{subjectKind}.{RecordLabels.Lease}"), target.Namespace);
            return state.Configs.Values.Any(config => config.Spec.Annotations.Name == lease);
        }
        if (kind == RecordLabels.Release && !IsLocked(target.Label(RecordLabels.Project) ?? "", "project"))
            return "only admins can remove a release directly. To keep fewer: skep deploy --keep-releases COUNT";
        return VolumeRecord.Parse(target.Labels) is { } record && !IsLocked(record.Volume, RecordLabels.Volume)
            ? $"only admins can remove a volume record directly. Use: skep volume forget {record.Volume}"
            : null;
    }

    private static bool IsKey(Annotations data) =>
        Array.Exists(s_keyPrefixes, prefix => data.Name.StartsWith(prefix, StringComparison.Ordinal))
        || (data.Name.StartsWith(EdgeNames.Stack, StringComparison.Ordinal) && KeptCertificate.Read(data.Labels) is not null);
}
