using System.Text.Json.Nodes;
using Skep.Docker.Grants;

namespace Skep.Wrapper;

/// <summary>Edits a container's OCI configuration as Docker would have written it for the granted options. Pure.</summary>
/// <param name="findDevices">See <see cref="DeviceFiles.At"/>.</param>
internal sealed class OciConfig(JsonNode config, Func<string, IReadOnlyList<DeviceNode>> findDevices)
{
    private const string SharedMemory = "/dev/shm";

    /// <summary>The entries of /dev that a privileged container does not get from the host.</summary>
    private static readonly string[] s_ownDevices = ["console", "pts", "shm", "fd", "mqueue", ".lxc", ".lxd-mounts", ".udev"];

    /// <summary>With cgroup v1, Docker runs privileged containers in the host's cgroup namespace.</summary>
    public bool HasCgroupV1 { get; init; }

    private JsonObject Linux => Section(config, "linux");

    private JsonObject Process => Section(config, "process");

    private JsonArray Mounts => List(config, "mounts");

    /// <returns>Null if the container has no grant.</returns>
    /// <exception cref="CommandException">The container cannot get all of its grant.</exception>
    public HostGrant? ApplyGrant()
    {
        if (Linux["sysctl"] is not JsonObject sysctls || (string?)sysctls[HostGrant.Sysctl] is not { } text)
            return null;
        var grant = HostGrant.Parse(text)
            ?? throw new CommandException($"the sysctl {HostGrant.Sysctl} is invalid, or needs a newer wrapper");
        var namespaces = List(Linux, "namespaces");
        if ((grant.Privileged || grant.Shares("pid")) && namespaces.Any(one => Text(one, "type") == "user"))
            throw new CommandException("privileged and pid do not work on an engine with userns-remap");
        sysctls.Remove(HostGrant.Sysctl);

        namespaces.RemoveAll(one => grant.Shares(Text(one, "type")));
        if (grant.Shares("uts"))
            config.AsObject().Remove("hostname");
        if (grant.Shares("ipc"))
            MountSharedMemory();
        foreach (var mapping in grant.Devices ?? [])
            Map(mapping);
        foreach (var rule in grant.DeviceRules ?? [])
            Allow(DeviceRule.Parse(rule)!);
        if (grant.Privileged)
            MakePrivileged();
        SetVariable("NVIDIA_VISIBLE_DEVICES", grant.Gpus?.Ids);
        SetVariable("NVIDIA_DRIVER_CAPABILITIES", grant.Gpus?.Capabilities);
        return grant;
    }

    private void Map(DeviceMapping mapping)
    {
        if (findDevices(mapping.Source) is not [_, ..] devices)
            throw new CommandException($"the device {mapping.Source} does not exist, or is not a device file");
        foreach (var device in devices)
        {
            Add(device, mapping.Target);
            Allow(new(device.Type, device.Major, device.Minor, mapping.Permissions));
        }
    }

    /// <summary>The task's spec has the capabilities.</summary>
    private void MakePrivileged()
    {
        foreach (var device in findDevices("/dev").Where(device => !s_ownDevices.Contains(device.Below.Split('/')[1])))
            Add(device, "/dev");
        Allow(new("a", DeviceRule.Any, DeviceRule.Any, DeviceMapping.AllPermissions));
        foreach (var restriction in (string[])["maskedPaths", "readonlyPaths", "seccomp"])
            Linux.Remove(restriction);
        if (HasCgroupV1)
            List(Linux, "namespaces").RemoveAll(one => Text(one, "type") == "cgroup");
        // Engines before Docker 25 ignore the spec's AppArmor setting.
        if (Process.ContainsKey("apparmorProfile"))
            Process["apparmorProfile"] = "unconfined";
        foreach (var mount in Mounts.Where(mount => Text(mount, "destination") == "/sys" || Text(mount, "type") == "cgroup"))
            List(mount!, "options").RemoveAll(option => (string?)option == "ro");
    }

    /// <summary>Replaces the engine's own mount there, but not one of the service.</summary>
    private void MountSharedMemory()
    {
        static bool IsEngines(string source) => source == "shm" || source.EndsWith("/mounts/shm", StringComparison.Ordinal);
        foreach (var mount in Mounts.Where(mount => Text(mount, "destination") == SharedMemory && IsEngines(Text(mount, "source"))))
            (mount!["type"], mount["source"], mount["options"]) = ("bind", SharedMemory, new JsonArray("rbind", "rprivate"));
    }

    /// <summary>The first device for a path wins.</summary>
    private void Add(DeviceNode device, string target)
    {
        var (devices, path) = (List(Linux, "devices"), target + device.Below);
        if (devices.Any(other => Text(other, "path") == path))
            return;
        devices.Add((JsonNode)new JsonObject
        {
            ["path"] = path,
            ["type"] = device.Type,
            ["major"] = device.Major,
            ["minor"] = device.Minor,
            ["fileMode"] = device.Mode,
            ["uid"] = device.Uid,
            ["gid"] = device.Gid,
        });
    }

    private void Allow(DeviceRule rule) => List(Section(Linux, "resources"), "devices").Add((JsonNode)new JsonObject
    {
        ["allow"] = true,
        ["type"] = rule.Type,
        ["major"] = rule.Major,
        ["minor"] = rule.Minor,
        ["access"] = rule.Permissions,
    });

    private void SetVariable(string name, string? value)
    {
        if (string.IsNullOrEmpty(value))
            return;
        var variables = List(Process, "env");
        variables.RemoveAll(variable => $"{variable}".StartsWith($"{name}=", StringComparison.Ordinal));
        variables.Add((JsonNode)$"{name}={value}");
    }

    private static string Text(JsonNode? owner, string name) => (string?)owner?[name] ?? "";

    private static JsonObject Section(JsonNode owner, string name) => (owner[name] ??= new JsonObject()).AsObject();

    private static JsonArray List(JsonNode owner, string name) => (owner[name] ??= new JsonArray()).AsArray();
}
