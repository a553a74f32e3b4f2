using System.Runtime.Versioning;
using System.Text.Json.Nodes;
using Skep.Docker.Grants;

namespace Skep.Wrapper;

/// <summary>The folder from which a runtime creates a container.</summary>
[SupportedOSPlatform("linux")]
public static class Bundle
{
    /// <summary>Edits config.json in place, because containerd reads it again to find the processes to kill.</summary>
    /// <inheritdoc cref="OciConfig.ApplyGrant"/>
    public static HostGrant? ApplyGrant(string folder)
    {
        var path = Path.Combine(folder, "config.json");
        var config = JsonNode.Parse(File.ReadAllBytes(path))!;
        var hasCgroupV1 = !File.Exists("/sys/fs/cgroup/cgroup.controllers");
        var grant = new OciConfig(config, DeviceFiles.At) { HasCgroupV1 = hasCgroupV1 }.ApplyGrant();
        if (grant is not null)
            File.WriteAllText(path, config.ToJsonString());
        return grant;
    }
}
