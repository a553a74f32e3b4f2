using System.Text.Json;
using Skep.Compose.Model;
using Skep.Docker.Grants;

namespace Skep.Compose;

/// <summary>Translates the keys that Swarm has no field for into a <see cref="HostGrant"/>.</summary>
internal static class GrantTranslation
{
    /// <summary>Begins a GPU's name in the Container Device Interface.</summary>
    private const string CdiGpu = "nvidia.com/gpu=";

    private const int MaxGpus = 64;

    private static readonly string[] s_driverCapabilities = ["compute", "compat32", "graphics", "utility", "video", "display"];

    /// <returns>Null if the service needs none.</returns>
    public static HostGrant? Of(ServiceContext context)
    {
        var service = context.Service;
        foreach (var name in service.Sysctls?.Keys.Where(HostGrant.IsReserved) ?? [])
            context.Refuse("sysctls", $"{name} is reserved for Skep. Use keys such as devices and privileged");
        foreach (var rule in service.DeviceCgroupRules?.Where(rule => DeviceRule.Parse(rule) is null) ?? [])
            context.Refuse("device_cgroup_rules", $"'{rule}' is not a device rule. Write it like 'c 189:* rwm'");
        var byIsGpu = (service.Devices ?? []).Select(MappingOf).ToLookup(device => IsCdiGpu(device.Source));
        foreach (var device in byIsGpu[false].Where(device => !device.IsValid() || device.Source.Contains('*')))
            context.Refuse("devices", $"'{device}' is not a device mapping. "
                + "Write PATH[:PATH[:rwm]] without wildcards, or nvidia.com/gpu=ID");

        var grant = new HostGrant
        {
            Privileged = service.Privileged,
            Namespaces = NullIfEmpty(NamespacesOf(context)),
            Devices = NullIfEmpty(byIsGpu[false]),
            DeviceRules = NullIfEmpty(service.DeviceCgroupRules ?? []),
            Gpus = GpusOf(context, byIsGpu[true].Select(device => device.Source)),
        };
        return grant.Settings().Any() ? grant : null;
    }

    private static IEnumerable<string> NamespacesOf(ServiceContext context)
    {
        var service = context.Service;
        (string, string?)[] modes = [("pid", service.Pid), ("ipc", service.Ipc), ("uts", service.Uts), ("cgroup", service.Cgroup)];
        foreach (var (key, mode) in modes)
        {
            if (mode == "host")
                yield return key;
            else if (mode is not (null or "" or "private" or "shareable"))
                context.Refuse(key, $"'{mode}' is not supported in a cluster. Use '{key}: host', or remove the key");
        }
        if (service is { Uts: "host", Hostname.Length: > 0 })
            context.Refuse("hostname", "with 'uts: host', the container has its host's name. Remove one of the two keys");
    }

    /// <summary>Older versions of Compose print the short syntax.</summary>
    private static DeviceMapping MappingOf(JsonElement device)
    {
        string Field(string name) => device.TryGetProperty(name, out var value) ? $"{value}" : "";
        var parts = device.ValueKind == JsonValueKind.Object
            ? [Field("source"), Field("target"), Field("permissions")]
            : $"{device}".Split(':', 3);
        string Part(int index, string otherwise) => parts.ElementAtOrDefault(index) is [_, ..] part ? part : otherwise;
        return new(parts[0].TrimEnd('/'), Part(1, parts[0]).TrimEnd('/'), Part(2, DeviceMapping.AllPermissions));
    }

    private static GpuRequest? GpusOf(ServiceContext context, IEnumerable<string> cdiNames)
    {
        var service = context.Service;
        if (service.Runtime is not (null or "" or "nvidia"))
            context.Refuse("runtime", "only nvidia is supported. Remove the key, and set default-runtime in the node's daemon.json");
        var (shared, reserved) = (service.Gpus ?? [], service.Deploy?.Resources?.Reservations?.Devices ?? []);
        List<string> names =
        [
            .. cdiNames,
            .. shared.SelectMany(request => NamesOf(request, context, "gpus")),
            .. reserved.SelectMany(request => NamesOf(request, context, "deploy.resources.reservations.devices")),
        ];
        if (names.Count == 0)
            return service.Runtime == "nvidia" ? new(Ids: "", Capabilities: "") : null;

        var ids = names.Select(name => IsCdiGpu(name) ? name[CdiGpu.Length..] : name).Distinct().ToList();
        // A CDI device comes with all of the driver's libraries.
        var capabilities = names.Exists(IsCdiGpu)
            ? [GpuRequest.All]
            : shared.Concat(reserved).SelectMany(request => request.Capabilities ?? []).Intersect(s_driverCapabilities);
        return new(ids.Contains(GpuRequest.All) ? GpuRequest.All : string.Join(',', ids), string.Join(',', capabilities));
    }

    private static IEnumerable<string> NamesOf(DeviceRequest request, ServiceContext context, string key)
    {
        var isNvidia = request.Driver == "cdi" ? request.DeviceIds?.All(IsCdiGpu) == true : request.Driver is null or "" or "nvidia";
        if (!isNvidia || request.Capabilities?.Except([.. s_driverCapabilities, "gpu", "nvidia"]).Any() == true)
            context.Refuse(key, "only NVIDIA GPUs and their capabilities can be requested here. List others under devices, as /dev/dri");
        else if (request.Count > MaxGpus)
            context.Refuse(key, $"a service can have {MaxGpus} GPUs at most. Use count: all");
        else if (request.DeviceIds is [_, ..] ids)
            return ids;
        else if (request.Count == 0)
            context.Warn(key, "the count is 0 or missing, so the service gets no GPU. To use them, set count: all");
        else
            return request.Count < 0 ? [GpuRequest.All] : Enumerable.Range(0, (int)request.Count).Select(index => $"{index}");
        return [];
    }

    private static bool IsCdiGpu(string name) => name.StartsWith(CdiGpu, StringComparison.Ordinal);

    private static List<T>? NullIfEmpty<T>(IEnumerable<T> items) => items.ToList() is [_, ..] list ? list : null;
}
