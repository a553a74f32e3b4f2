using System.Text.Json;
using Skep.Docker.Types;

namespace Skep.Docker.Grants;

/// <summary>
/// The access to its host that a container gets from the runtime wrapper. It travels as a sysctl: engines pass those on
/// unchecked, no image can set one, and runc refuses the container if no wrapper has removed it.
/// </summary>
public sealed record HostGrant
{
    public const string Sysctl = "skep.host";

    public bool Privileged { get; init; }

    /// <summary>The host's namespaces that the container uses: pid, ipc, uts and cgroup.</summary>
    public IReadOnlyList<string>? Namespaces { get; init; }

    public IReadOnlyList<DeviceMapping>? Devices { get; init; }

    /// <summary>See <see cref="DeviceRule"/>.</summary>
    public IReadOnlyList<string>? DeviceRules { get; init; }

    /// <summary>Null unless NVIDIA's runtime creates the container.</summary>
    public GpuRequest? Gpus { get; init; }

    /// <summary>Whether only admins may set a sysctl. runc also accepts slashes for dots.</summary>
    public static bool IsReserved(string sysctl) => sysctl.Replace('/', '.').StartsWith("skep.", StringComparison.Ordinal);

    public static bool IsIn(ServiceSpec? spec) => spec?.TaskTemplate.ContainerSpec?.Sysctls?.ContainsKey(Sysctl) == true;

    /// <returns>Null if the container has none, or one that the wrapper would refuse.</returns>
    public static HostGrant? Of(ContainerSpec? container) =>
        container?.Sysctls?.GetValueOrDefault(Sysctl) is { } text ? Parse(text) : null;

    /// <returns>Null if it is malformed, or has a field of a later version.</returns>
    public static HostGrant? Parse(string text)
    {
        try
        {
            var grant = JsonSerializer.Deserialize(text, GrantJson.Default.HostGrant);
            return grant?.IsValid() == true ? grant : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Takes a container's grant away, with the rights that <see cref="AddTo"/> gave a privileged one.</summary>
    public static void RemoveFrom(ContainerSpec container)
    {
        if (Of(container) is { Privileged: true })
            (container.CapabilityAdd, container.Privileges) = (null, null);
        container.Sysctls?.Remove(Sysctl);
    }

    /// <summary>An exec and a health check get their capabilities and labels from the spec, and not from the wrapper.</summary>
    public void AddTo(ContainerSpec container)
    {
        (container.Sysctls ??= [])[Sysctl] = JsonSerializer.Serialize(this, GrantJson.Default.HostGrant);
        if (Privileged || Shares("pid") || Shares("ipc"))
            (container.Privileges ??= new()).SELinuxContext = new() { Disable = true };
        if (Privileged)
        {
            (container.CapabilityAdd, container.CapabilityDrop) = (["ALL"], null);
            container.Privileges!.AppArmor = new() { Mode = "disabled" };
        }
        // Docker starts its init only as process 1.
        if (Shares("pid"))
            container.Init = false;
    }

    public bool Shares(string kind) => Namespaces?.Contains(kind) == true;

    /// <summary>What it grants, as the keys and values of a Compose file.</summary>
    public IEnumerable<(string Key, string Value)> Settings()
    {
        if (Privileged)
            yield return ("privileged", "true");
        foreach (var kind in Namespaces ?? [])
            yield return (kind, "host");
        if (Devices is [_, ..])
            yield return ("devices", string.Join(", ", Devices));
        if (DeviceRules is [_, ..])
            yield return ("device_cgroup_rules", string.Join(", ", DeviceRules));
        if (Gpus is not null)
            yield return Gpus.Ids.Length == 0 ? ("runtime", "nvidia") : ("gpus", Gpus.ToString());
    }

    public override string ToString() => string.Join("; ", Settings().Select(setting => $"{setting.Key}: {setting.Value}"));

    private bool IsValid() => Settings().Any()
        && (Namespaces ?? []).All(kind => kind is "pid" or "ipc" or "uts" or "cgroup")
        && (Devices ?? []).All(device => device?.IsValid() == true)
        && (DeviceRules ?? []).All(rule => DeviceRule.Parse(rule ?? "") is not null);
}

/// <param name="Source">A device of the host, a folder of devices, or a link to either.</param>
/// <param name="Permissions">Some of r, w and m: read, write and mknod.</param>
public sealed record DeviceMapping(string Source, string Target, string Permissions)
{
    public const string AllPermissions = "rwm";

    public bool IsValid() => Source.StartsWith('/') && Target.StartsWith('/') && !(Source + Target).Any(char.IsControl)
        && Permissions.Length is > 0 and <= 3 && Permissions.All(AllPermissions.Contains);

    public override string ToString() =>
        Permissions != AllPermissions ? $"{Source}:{Target}:{Permissions}" : Source == Target ? Source : $"{Source}:{Target}";
}

/// <param name="Ids">NVIDIA_VISIBLE_DEVICES: all, or indexes and UUIDs. Empty keeps the container's own variable.</param>
/// <param name="Capabilities">NVIDIA_DRIVER_CAPABILITIES. Empty keeps the container's own variable.</param>
public sealed record GpuRequest(string Ids, string Capabilities)
{
    public const string All = "all";

    public override string ToString() => Capabilities.Length > 0 ? $"{Ids} ({Capabilities})" : Ids;
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault,
    UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(HostGrant))]
internal sealed partial class GrantJson : JsonSerializerContext;
