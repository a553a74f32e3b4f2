using System.Collections;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Skep.Leader.Allocation;
using Skep.Wire;

namespace Skep.Leader.Permissions;

/// <summary>Looks up every field of a spec in <see cref="PermissionTable"/>.</summary>
public static class Claims
{
    /// <param name="spec">That of a service, network, config or secret, or a part of one.</param>
    public static IEnumerable<Claim> Of(ClusterState state, IMessage? spec) =>
        from field in spec?.Descriptor.Fields.InDeclarationOrder() ?? []
        from value in ValuesOf(spec!, field)
        from claim in Of(state, spec!, $"{field.ContainingType.Name}.{field.Name}", value)
        select claim;

    public static IEnumerable<Claim> HostAccessOf(ClusterState state, IMessage spec) =>
        Of(state, spec).Where(claim => claim.IsHostAccess);

    /// <summary>
    /// What a write needs permission for. An unchanged value passes. But host access counts again with any change
    /// but those of <see cref="RunsTheSame"/>, because it could run the writer's code. So does a volume's template.
    /// </summary>
    /// <param name="present">Null for a new object.</param>
    public static IEnumerable<Claim> OfWrite(ClusterState state, IMessage? present, IMessage wanted) =>
        OfWrite(spec => Of(state, spec), present, wanted);

    /// <inheritdoc cref="OfWrite(ClusterState, IMessage?, IMessage)"/>
    public static IEnumerable<Claim> OfWrite(Func<IMessage?, IEnumerable<Claim>> claimsOf, IMessage? present, IMessage wanted)
    {
        var keepsHostAccess = wanted is not ServiceSpec service || RunsTheSame(present as ServiceSpec, service);
        return claimsOf(wanted).Except(
            claimsOf(present).Where(claim => keepsHostAccess || !(claim.IsHostAccess || claim.Impact == Impact.VolumeTemplate)));
    }

    /// <summary>
    /// Whether an update leaves alone what runs, where, and how it is reached. It may scale or restart the service, and
    /// change its resources and its restart, update and rollback policies.
    /// </summary>
    public static bool RunsTheSame(ServiceSpec? present, ServiceSpec wanted) =>
        present is not null && HasSameContainer(present, wanted)
        && WithoutStamps(present.Annotations).Equals(WithoutStamps(wanted.Annotations))
        && NetworkKinds.Of(present).Equals(NetworkKinds.Of(wanted))
        && Equals(present.Task?.LogDriver, wanted.Task?.LogDriver)
        && (present.Task?.Placement?.Constraints ?? []).Equals(wanted.Task?.Placement?.Constraints ?? [])
        && (present.Endpoint?.Ports ?? []).Equals(wanted.Endpoint?.Ports ?? []);

    internal static bool HasSameContainer(ServiceSpec? present, ServiceSpec wanted)
    {
        if (present is null)
            return false;
        var (old, now) = (present.Task?.Container?.Clone(), wanted.Task?.Container?.Clone());
        // The docker command fills these in when it updates a service.
        foreach (var container in new[] { old, now }.OfType<ContainerSpec>())
            (container.PullOptions, container.StopGracePeriod, container.DnsConfig) =
                (null, null, container.DnsConfig ?? new());
        return Equals(old, now);
    }

    /// <summary>skep also writes these labels when it only scales or restarts.</summary>
    private static Annotations WithoutStamps(Annotations annotations)
    {
        var copy = annotations.Clone();
        copy.Labels.Remove(Docker.DockerLabels.Deployed);
        copy.Labels.Remove(Docker.DockerLabels.DeployVersion);
        return copy;
    }

    private static IEnumerable<Claim> Of(ClusterState state, IMessage owner, string field, object value)
    {
        var rule = PermissionTable.Fields.GetValueOrDefault(field) ?? new(field, Impact.Unclassified);
        if (rule.Impact is not (Impact.None or Impact.Reference))
        {
            var text = (value is IMessage message ? message.ToByteString() : value as ByteString)?.ToBase64() ?? $"{value}";
            // The docker command sends empty security options.
            return text.Length == 0 && rule.Impact != Impact.Unclassified
                ? []
                : [new(rule.Impact, rule.What ?? $"the field {field}", text)];
        }
        var inner = value is IMessage nested and not Google.Protobuf.WellKnownTypes.Duration ? Of(state, nested) : [];
        return rule.ClaimOf?.Invoke(state, owner, value) is { } claim ? inner.Prepend(claim) : inner;
    }

    private static IEnumerable<object> ValuesOf(IMessage spec, FieldDescriptor field) => field.Accessor.GetValue(spec) switch
    {
        IDictionary map => map.Keys.Cast<object>().Select(key => new MapEntry($"{key}", $"{map[key]}")),
        IList list => list.Cast<object>(),
        var value when field.HasPresence => field.Accessor.HasValue(spec) ? [value] : [],
        "" or false or 0 or 0U or 0L or 0UL or 0F or ByteString { IsEmpty: true } => [],
        Enum choice when choice.ToString("D") == "0" => [],
        var value => [value],
    };
}
