using System.Net;
using System.Text.Json.Nodes;
using Xunit;

namespace Skep.UnitTests.Api.Swarm;

/// <summary>Whatever stands in a body instead of what should, at whatever place: the caller is told, and never of an internal error.</summary>
public sealed class MalformedBodyTests
{
    private const string Instead = "@instead@";

    private static readonly string[] Values =
    [
        "null", "[]", "{}", "[null]", "{\"a\":null}", "[{}]", "\"\"", "\"x\"", "\"\\ud800\"", "\"\\u0000\"", "true", "-1", "0.5", "1e999", "18446744073709551616", "9223372036854775807",
        new string('[', 200) + new string(']', 200),
    ];

    private const string Service = """
        {"Name":"#","Labels":{"a":"b"},"TaskTemplate":{
          "ContainerSpec":{"Image":"a","Labels":{"a":"b"},"Command":["a"],"Args":["a"],"Hostname":"a","Env":["A=b"],"Dir":"/","User":"a","Groups":["a"],
            "Privileges":{"CredentialSpec":{"File":"a"},"SELinuxContext":{"Disable":false,"User":"a"},"Seccomp":{"Mode":"custom","Profile":"YQ=="},"AppArmor":{"Mode":"default"},"NoNewPrivileges":true},
            "Init":true,"StopSignal":"a","TTY":false,"ReadOnly":false,"StopGracePeriod":5,
            "Mounts":[{"Type":"volume","Source":"a","Target":"/a","ReadOnly":true,"BindOptions":{"Propagation":"private"},
              "VolumeOptions":{"NoCopy":true,"Labels":{"a":"b"},"DriverConfig":{"Name":"a","Options":{"a":"b"}}},"TmpfsOptions":{"SizeBytes":5,"Mode":5,"Options":[["a"]]}}],
            "Healthcheck":{"Test":["a"],"Interval":5000000,"Timeout":5000000,"Retries":5},"Hosts":["a"],"DNSConfig":{"Nameservers":["1.1.1.1"],"Search":["a"],"Options":["a"]},
            "Secrets":[{"File":{"Name":"a","UID":"0","GID":"0","Mode":292},"SecretID":"a","SecretName":"a"}],
            "Configs":[{"File":{"Name":"a","UID":"0","GID":"0","Mode":292},"ConfigID":"a","ConfigName":"a"}],
            "Isolation":"default","Sysctls":{"a":"b"},"CapabilityAdd":["a"],"CapabilityDrop":["a"],"Ulimits":[{"Name":"a","Hard":5,"Soft":5}],"OomScoreAdj":5},
          "Resources":{"Limits":{"NanoCPUs":5000000,"MemoryBytes":5000000,"Pids":5},"Reservations":{"NanoCPUs":5000000,"MemoryBytes":5000000,
            "GenericResources":[{"DiscreteResourceSpec":{"Kind":"a","Value":5}},{"NamedResourceSpec":{"Kind":"a","Value":"b"}}]},"SwapBytes":5,"MemorySwappiness":5},
          "RestartPolicy":{"Condition":"any","Delay":5,"MaxAttempts":5,"Window":5},
          "Placement":{"Constraints":["node.id==a"],"Preferences":[{"Spread":{"SpreadDescriptor":"node.labels.a"}}],"MaxReplicas":5,"Platforms":[{"Architecture":"a","OS":"b"}]},
          "Networks":[{"Target":"backend","Aliases":["a"],"DriverOpts":{"a":"b"}}],"LogDriver":{"Name":"a","Options":{"a":"b"}},"ForceUpdate":5,"Runtime":"container"},
        "Mode":{"Replicated":{"Replicas":0}},"UpdateConfig":{"Parallelism":5,"Delay":5,"FailureAction":"pause","Monitor":5,"MaxFailureRatio":0.5,"Order":"stop-first"},
        "RollbackConfig":{"Parallelism":5},"Networks":[{"Target":"backend"}],"EndpointSpec":{"Mode":"vip","Ports":[{"Name":"a","Protocol":"tcp","TargetPort":5,"PublishedPort":0,"PublishMode":"ingress"}]}}
        """;

    private const string Cluster = """
        {"Name":"default","Labels":{"a":"b"},"Orchestration":{"TaskHistoryRetentionLimit":5},"Raft":{"SnapshotInterval":5,"KeepOldSnapshots":5,"LogEntriesForSlowFollowers":5,"ElectionTick":10,"HeartbeatTick":1},
        "Dispatcher":{"HeartbeatPeriod":5000000000},"CAConfig":{"NodeCertExpiry":7776000000000000,"ExternalCAs":[{"Protocol":"cfssl","URL":"https://a","Options":{"a":"b"},"CACert":"a"}],
        "SigningCACert":"a","SigningCAKey":"a","ForceRotate":5},"TaskDefaults":{"LogDriver":{"Name":"a","Options":{"a":"b"}}},"EncryptionConfig":{"AutoLockManagers":true}}
        """;

    public static TheoryData<string, string> Bodies => new()
    {
        { "/services/create", Service },
        { "/v1.30/services/create", Service },
        { "/services/web/update?version=1", Service },
        { "/secrets/create", """{"Name":"#","Labels":{"a":"b"},"Data":"YQ==","Driver":{"Name":"a","Options":{"a":"b"}},"Templating":{"Name":"golang","Options":{"a":"b"}}}""" },
        { "/configs/create", """{"Name":"#","Labels":{"a":"b"},"Data":"YQ==","Templating":{"Name":"golang","Options":{"a":"b"}}}""" },
        {
            "/networks/create", """
            {"Name":"#","Driver":"overlay","Scope":"swarm","CheckDuplicate":true,"EnableIPv6":false,"IPAM":{"Driver":"default","Options":{"a":"b"},
            "Config":[{"Subnet":"10.9.0.0/24","IPRange":"10.9.0.0/25","Gateway":"10.9.0.1","AuxiliaryAddresses":{"a":"10.9.0.2"}}]},"Internal":false,"Attachable":true,"Ingress":false,
            "ConfigFrom":{"Network":""},"Options":{"a":"b"},"Labels":{"a":"b"}}
            """
        },
        { $"/nodes/{Given.Node2}/update?version=1", """{"Name":"#","Labels":{"a":"b"},"Role":"worker","Availability":"active"}""" },
        { "/swarm/update?version=1", Cluster },
        { "/swarm/init", $$"""{"ListenAddr":"0.0.0.0:2377","AdvertiseAddr":"10.0.0.1","DataPathPort":5000,"DefaultAddrPool":["10.0.0.0/8"],"SubnetSize":24,"Availability":"active","Spec":{{Cluster}} }""" },
        { "/swarm/join", """{"ListenAddr":"0.0.0.0:2377","AdvertiseAddr":"10.0.0.1","RemoteAddrs":["10.0.0.1"],"JoinToken":"a","Availability":"active"}""" },
        { "/swarm/unlock", """{"UnlockKey":"a"}""" },
    };

    [Theory]
    [MemberData(nameof(Bodies))]
    public async Task No_place_and_no_value_is_an_internal_error(string path, string body)
    {
        var isEntry = path is "/swarm/init" or "/swarm/join" or "/swarm/unlock";
        await using var host = isEntry ? await SwarmHost.StartOutsideAsync() : await SwarmHost.StartAsync(null, Given.Network("net1id", "backend"));
        if (!isEntry)
            await host.PostAsync("/services/create", Given.Service("web", 0), HttpStatusCode.Created);
        var count = 0;
        List<string> failures = [];
        foreach (var variant in Variants(JsonNode.Parse(body)!).Select(node => node.ToJsonString()).Append($"\"{Instead}\""))
        {
            foreach (var value in Values)
            {
                var json = variant.Replace($"\"{Instead}\"", value, StringComparison.Ordinal).Replace("\"#\"", $"\"n{++count}\"", StringComparison.Ordinal);
                var (code, answer) = await host.CallAsync("POST", path, json);
                // Stock's answer to a stale version and to who is in no swarm.
                if ((int)code >= 500 && code != HttpStatusCode.ServiceUnavailable && code != HttpStatusCode.NotImplemented && !answer.Contains("update out of sequence", StringComparison.Ordinal))
                    failures.Add($"{(int)code} {answer.Trim()} for {value[..Math.Min(30, value.Length)]} in {variant[Math.Max(0, variant.IndexOf(Instead, StringComparison.Ordinal) - 60)..]}"[..200]);
            }
        }
        Assert.True(failures.Count == 0, $"{failures.Count} of {count}:\n" + string.Join('\n', failures.Take(40)));
    }

    [Fact]
    public async Task Text_that_is_no_utf8_is_a_bad_request()
    {
        await using var host = await SwarmHost.StartAsync();
        foreach (var bytes in new byte[][] { [0xFF], [0xC0, 0x80], [0xED, 0xA0, 0x80] })
        {
            byte[] body = [.. "{\"Name\":\"a"u8, .. bytes, .. "\",\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"a\"}}}"u8];
            Assert.Equal(HttpStatusCode.BadRequest, (await host.CallAsync("POST", "/services/create", body)).Code);
        }
    }

    /// <summary>The same, each time with another part replaced.</summary>
    private static IEnumerable<JsonNode> Variants(JsonNode root)
    {
        foreach (var path in PathsIn(root, []).ToList())
        {
            var copy = root.DeepClone();
            var parent = copy;
            foreach (var step in path[..^1])
                parent = step is int index ? parent[index]! : parent[(string)step]!;
            if (path[^1] is int last)
                parent[last] = Instead;
            else
                parent[(string)path[^1]] = Instead;
            yield return copy;
        }
    }

    private static IEnumerable<object[]> PathsIn(JsonNode? node, object[] path)
    {
        IEnumerable<(object Step, JsonNode? Node)> children = node switch
        {
            JsonObject o => o.Select(p => ((object)p.Key, p.Value)),
            JsonArray a => a.Select((n, i) => ((object)i, n)),
            _ => [],
        };
        foreach (var (step, child) in children)
        {
            yield return [.. path, step];
            foreach (var deeper in PathsIn(child, [.. path, step]))
                yield return deeper;
        }
    }
}
