using System.Text.Json.Nodes;
using Skep.Client;
using Skep.Wrapper;
using Xunit;

namespace Skep.UnitTests.Wrapper;

/// <summary>What the comparison with Compose in lab/host-access cannot reach.</summary>
public sealed class OciConfigTests
{
    private readonly JsonNode _config = JsonNode.Parse("""
        {
          "process": { "apparmorProfile": "docker-default", "rlimits": [{ "hard": 18446744073709551615 }] },
          "annotations": { "skep.host": "{\"privileged\":true}" },
          "mounts": [{ "destination": "/dev/shm", "type": "bind", "source": "/srv/shm" }],
          "linux": { "sysctl": { "net.ipv4.ip_forward": "1" }, "namespaces": [{ "type": "pid" }, { "type": "ipc" }] }
        }
        """)!;

    [Fact]
    public void Only_the_sysctl_grants()
    {
        var before = _config.ToJsonString();
        Assert.Null(new OciConfig(_config, DeviceFiles.At).ApplyGrant());
        Assert.Equal(before, _config.ToJsonString());
    }

    [Theory]
    [InlineData("")]
    [InlineData("null")]
    [InlineData("{}")]
    [InlineData("""{"privileged":true,"later":true}""")]
    [InlineData("""{"namespaces":["mount"]}""")]
    [InlineData("""{"devices":[null]}""")]
    [InlineData("""{"devices":[{"source":"/dev/null"}]}""")]
    [InlineData("""{"deviceRules":["c 1:3"]}""")]
    [InlineData("""{"gpus":{"ids":null,"capabilities":""}}""")]
    public void A_grant_that_is_not_wholly_understood_is_refused(string grant) =>
        Assert.Contains("is invalid", Assert.Throws<CommandException>(() => Apply(grant)).Message);

    [Fact]
    public void Privileged_lifts_AppArmor_and_keeps_other_settings()
    {
        Apply("""{"privileged":true,"namespaces":["ipc"]}""");
        Assert.Equal("""{"apparmorProfile":"unconfined","rlimits":[{"hard":18446744073709551615}]}""", _config["process"]!.ToJsonString());
        Assert.Equal("""{"net.ipv4.ip_forward":"1"}""", _config["linux"]!["sysctl"]!.ToJsonString());
        Assert.Equal("/srv/shm", (string?)_config["mounts"]![0]!["source"]);
    }

    [Fact]
    public void A_remapped_user_would_have_fewer_rights_so_it_is_refused()
    {
        _config["linux"]!["namespaces"]![0]!["type"] = "user";
        Assert.Contains("userns-remap", Assert.Throws<CommandException>(() => Apply("""{"privileged":true}""")).Message);
    }

    [Fact]
    public void Only_device_files_are_devices()
    {
        Assert.Equal([("", "c", 1u, 3u)], DeviceFiles.At("/dev/null").Select(node => (node.Below, node.Type, node.Major, node.Minor)));
        Assert.Empty(DeviceFiles.At("/etc/passwd"));
        Assert.Empty(DeviceFiles.At("/dev/missing"));
    }

    private void Apply(string grant)
    {
        _config["linux"]!["sysctl"]!["skep.host"] = grant;
        new OciConfig(_config, _ => []).ApplyGrant();
    }
}
