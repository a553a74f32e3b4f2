using System.Net.Http.Headers;
using System.Text;
using System.Text.Json.Nodes;

namespace Skep.UnitTests.Fuzz;

/// <summary>Requests of the Docker API as clients make them, each changed in some places by chance.</summary>
/// <param name="random">The chance.</param>
/// <param name="ids">Of objects that there are.</param>
/// <param name="versionOf">Their versions, without which no update is looked at further.</param>
internal sealed class ApiRequests(Random random, IReadOnlyList<string> ids, Func<string, ulong> versionOf)
{
    private const string ServiceSpec = """
        {"Name":"web","Labels":{"a":"b"},"TaskTemplate":{"ContainerSpec":{"Image":"box:1","Args":["sleep","1d"],"Command":["sh"],"Env":["A=b"],"Hostname":"{{.Node.Hostname}}","Dir":"/","User":"0","Groups":["g"],"Labels":{"c":"d"},
        "Mounts":[{"Type":"volume","Source":"v","Target":"/v","VolumeOptions":{"DriverConfig":{"Name":"local"}}},{"Type":"tmpfs","Target":"/t","TmpfsOptions":{"SizeBytes":1000,"Mode":511}},{"Type":"bind","Source":"/","Target":"/h","BindOptions":{"Propagation":"rprivate"}}],
        "StopGracePeriod":1000000000,"Healthcheck":{"Test":["CMD","true"],"Interval":1000000000,"Retries":3},"Hosts":["10.0.0.1 a"],"DNSConfig":{"Nameservers":["10.0.0.1"],"Search":["x"]},"Secrets":[{"SecretID":"s","SecretName":"s","File":{"Name":"f","UID":"0","GID":"0","Mode":292}}],
        "Configs":[{"ConfigID":"c","ConfigName":"c","File":{"Name":"f","UID":"0","GID":"0","Mode":292}}],"Privileges":{"CredentialSpec":{"File":"x"},"SELinuxContext":{"Disable":true}},"Isolation":"default","Sysctls":{"net.core.somaxconn":"1"},"CapabilityAdd":["CAP_NET_RAW"],"Ulimits":[{"Name":"nofile","Soft":1,"Hard":2}],"Init":true,"ReadOnly":true,"TTY":true},
        "Resources":{"Limits":{"NanoCPUs":1000000000,"MemoryBytes":1000000,"Pids":5},"Reservations":{"NanoCPUs":1,"GenericResources":[{"DiscreteResourceSpec":{"Kind":"gpu","Value":1}},{"NamedResourceSpec":{"Kind":"gpu","Value":"a"}}]}},
        "RestartPolicy":{"Condition":"any","Delay":1000000000,"MaxAttempts":3,"Window":5},"Placement":{"Constraints":["node.role==worker"],"Preferences":[{"Spread":{"SpreadDescriptor":"node.labels.zone"}}],"MaxReplicas":2,"Platforms":[{"Architecture":"amd64","OS":"linux"}]},
        "Networks":[{"Target":"n","Aliases":["a"],"DriverOpts":{"x":"y"}}],"LogDriver":{"Name":"json-file","Options":{"a":"b"}},"ForceUpdate":1,"Runtime":"container"},
        "Mode":{"Replicated":{"Replicas":2}},"UpdateConfig":{"Parallelism":1,"Delay":1,"FailureAction":"pause","Monitor":5,"MaxFailureRatio":0.5,"Order":"start-first"},"RollbackConfig":{"Parallelism":1},
        "EndpointSpec":{"Mode":"vip","Ports":[{"Protocol":"tcp","TargetPort":80,"PublishedPort":8080,"PublishMode":"ingress"}]}}
        """;

    private const string Network = """
        {"Name":"net","CheckDuplicate":true,"Driver":"overlay","Scope":"swarm","Attachable":true,"Ingress":false,"Internal":false,"EnableIPv6":false,"IPAM":{"Driver":"default","Config":[{"Subnet":"10.9.0.0/24","Gateway":"10.9.0.1","IPRange":"10.9.0.0/25"}],"Options":{"a":"b"}},"Options":{"encrypted":""},"Labels":{"a":"b"}}
        """;

    private const string Cluster = """
        {"Name":"default","Labels":{"a":"b"},"Orchestration":{"TaskHistoryRetentionLimit":5},"Raft":{"SnapshotInterval":10000,"KeepOldSnapshots":0,"LogEntriesForSlowFollowers":500,"ElectionTick":10,"HeartbeatTick":1},"Dispatcher":{"HeartbeatPeriod":5000000000},
        "CAConfig":{"NodeCertExpiry":7776000000000000,"ExternalCAs":[{"Protocol":"cfssl","URL":"https://a","Options":{"a":"b"},"CACert":"x"}],"SigningCACert":"x","SigningCAKey":"y","ForceRotate":0},"EncryptionConfig":{"AutoLockManagers":false},"TaskDefaults":{"LogDriver":{"Name":"json-file"}}}
        """;

    private const string Data = """{"Name":"data","Labels":{"a":"b"},"Data":"aGVsbG8=","Driver":{"Name":"x","Options":{"a":"b"}},"Templating":{"Name":"golang"}}""";

    private const string Init = $$"""{"ListenAddr":"0.0.0.0:2377","AdvertiseAddr":"10.0.0.1","DataPathAddr":"10.0.0.1","DataPathPort":4789,"DefaultAddrPool":["10.0.0.0/8"],"SubnetSize":24,"ForceNewCluster":true,"AutoLockManagers":true,"Availability":"active","Spec":{{Cluster}}}""";

    private const string Filters = """{"name":["web"],"id":["a"],"label":["a=b"],"mode":["replicated"],"role":["manager"],"node":["alpha"],"service":["web"],"desired-state":["running"],"scope":["swarm"],"type":["service"],"until":["1h"],"dangling":["true"],"driver":["overlay"]}""";

    private static readonly (string Method, string Path, string? Json)[] All =
    [
        ("POST", "/services/create", ServiceSpec), ("POST", "/services/create", WithoutReferences()), ("POST", "/services/create", WithoutReferences()), ("POST", "/services/{id}/update?version=1", WithoutReferences()), ("POST", "/services/{id}/update?version=1&rollback=previous", ServiceSpec),
        ("GET", "/services?status=true", null), ("GET", "/services/{id}?insertDefaults=true", null), ("DELETE", "/services/{id}", null), ("GET", "/services/{id}/logs?stdout=1&tail=1", null),
        ("POST", "/networks/create", Network), ("POST", "/networks/create", Network), ("GET", "/networks", null), ("GET", "/networks/{id}?scope=swarm&verbose=true", null), ("DELETE", "/networks/{id}", null), ("POST", "/networks/prune", null),
        ("POST", "/secrets/create", Data), ("POST", "/secrets/{id}/update?version=1", Data), ("GET", "/secrets", null), ("GET", "/secrets/{id}", null), ("DELETE", "/secrets/{id}", null),
        ("POST", "/configs/create", Data), ("POST", "/configs/{id}/update?version=1", Data), ("GET", "/configs", null), ("GET", "/configs/{id}", null), ("DELETE", "/configs/{id}", null),
        ("GET", "/nodes", null), ("GET", "/nodes/{id}", null), ("DELETE", "/nodes/{id}?force=1", null), ("POST", "/nodes/{id}/update?version=1", """{"Name":"n","Labels":{"a":"b"},"Role":"worker","Availability":"active"}"""),
        ("GET", "/tasks", null), ("GET", "/tasks/{id}", null), ("GET", "/tasks/{id}/logs?stderr=1", null), ("GET", "/events?since=1&until=2", null), ("GET", "/info", null), ("GET", "/_ping", null),
        ("GET", "/swarm", null), ("POST", "/swarm/update?version=1&rotateWorkerToken=true", Cluster), ("POST", "/swarm/init", Init), ("GET", "/swarm/unlockkey", null), ("POST", "/swarm/unlock", """{"UnlockKey":"SWMKEY-1-x"}"""),
        ("POST", "/swarm/join", """{"ListenAddr":"0.0.0.0:2377","AdvertiseAddr":"10.0.0.1","RemoteAddrs":["10.0.0.1:2377"],"JoinToken":"SWMTKN-1-a-b","Availability":"active"}"""), ("POST", "/swarm/leave?force=true", null),
    ];

    /// <summary>One that can be taken as it is.</summary>
    private static string WithoutReferences()
    {
        var spec = JsonNode.Parse(ServiceSpec)!;
        var task = spec["TaskTemplate"]!.AsObject();
        task.Remove("Networks");
        task["ContainerSpec"]!.AsObject().Remove("Secrets");
        task["ContainerSpec"]!.AsObject().Remove("Configs");
        return spec.ToJsonString();
    }

    private static readonly string[] Versions = ["", "/v1.24", "/v1.40", "/v1.41", "/v1.44", "/v9.99", "/v1.x", "/v1.41/v1.41"];

    private static readonly string[] OddTexts = ["", " ", "\0", "../..", "a/b", "x\ny", "😀", "ééé", "{{.Node.ID}}", "{{", "-1", "18446744073709551616", "1e999", "NaN", "null", "%2e%2e", "10.0.0.0/33", "fd00::/8", "[::1]:1", new('a', 300)];

    public HttpRequestMessage Next()
    {
        var (method, path, json) = All[random.Next(All.Length)];
        var id = ids[random.Next(ids.Count)];
        if (random.Next(8) != 0)
            path = path.Replace("version=1", $"version={versionOf(path.StartsWith("/swarm", StringComparison.Ordinal) ? "cluster" : id)}", StringComparison.Ordinal);
        path = path.Replace("{id}", Uri.EscapeDataString(random.Next(8) == 0 ? OddText() : id), StringComparison.Ordinal);
        if (random.Next(4) == 0)
            path += $"{(path.Contains('?', StringComparison.Ordinal) ? '&' : '?')}filters={Uri.EscapeDataString(Changed(Filters))}";
        if (random.Next(8) == 0)
            path = path.Replace("=1", "=" + Uri.EscapeDataString(OddText()), StringComparison.Ordinal);
        var request = new HttpRequestMessage(HttpMethod.Parse(random.Next(30) == 0 ? "PUT" : method), Versions[random.Next(3) == 0 ? random.Next(Versions.Length) : 3] + path);
        if (json is null && random.Next(10) != 0)
            return request;
        request.Content = new ByteArrayContent(Body(json ?? "{}"));
        request.Content.Headers.ContentType = random.Next(20) == 0 ? null : new MediaTypeHeaderValue("application/json");
        return request;
    }

    private byte[] Body(string json)
    {
        // Names differ, or all but the first would be there already.
        var bytes = Encoding.UTF8.GetBytes(Changed(json).Replace("\"Name\":\"web\"", $"\"Name\":\"web{random.Next(40)}\"", StringComparison.Ordinal));
        switch (random.Next(25))
        {
            case 0: return bytes[..random.Next(bytes.Length)];
            case 1: bytes[random.Next(bytes.Length)] = (byte)random.Next(256); return bytes;
            case 2: return Encoding.ASCII.GetBytes(new string('[', 100_000));
            case 3: return Encoding.ASCII.GetBytes(Encoding.ASCII.GetString(bytes).Replace("\"web\"", "\"\\ud800\"", StringComparison.Ordinal));
            default: return bytes;
        }
    }

    /// <summary>The same with none to a few values replaced or gone: most of it still makes sense, so that all the code behind is reached.</summary>
    private string Changed(string json)
    {
        JsonNode? root = JsonNode.Parse(json);
        for (var changes = random.Next(4); changes > 0 && root is not null; changes--)
        {
            var places = new List<(JsonNode Parent, object Key)>();
            Collect(root, places);
            if (places.Count == 0 || random.Next(60) == 0)
            {
                root = OddValue();
                continue;
            }
            var (parent, key) = places[random.Next(places.Count)];
            switch (parent)
            {
                case JsonObject parts when random.Next(4) == 0: parts.Remove((string)key); break;
                case JsonObject parts: parts[(string)key] = OddValue(); break;
                case JsonArray list when random.Next(4) == 0: list.Add(OddValue()); break;
                case JsonArray list: list[(int)key] = OddValue(); break;
            }
        }
        return root?.ToJsonString() ?? "null";
    }

    private static void Collect(JsonNode node, List<(JsonNode, object)> places)
    {
        if (node is JsonObject parts)
        {
            foreach (var (name, value) in parts)
            {
                places.Add((node, name));
                if (value is not null)
                    Collect(value, places);
            }
        }
        else if (node is JsonArray list)
        {
            for (var i = 0; i < list.Count; i++)
            {
                places.Add((node, i));
                if (list[i] is { } value)
                    Collect(value, places);
            }
        }
    }

    private JsonNode? OddValue() => random.Next(12) switch
    {
        0 or 1 => null,
        2 => new JsonArray(),
        3 => new JsonArray(null, OddValue()),
        4 => new JsonObject { [OddText()] = OddValue() },
        5 => new JsonObject { ["a"] = null },
        6 => random.Next(2) == 0,
        7 => random.Next(3) switch { 0 => long.MaxValue, 1 => ulong.MaxValue, _ => long.MinValue },
        8 => JsonNode.Parse(random.Next(2) == 0 ? "1e400" : "-0.5"),
        9 => random.Next(-2, 70_000),
        10 => ids[random.Next(ids.Count)],
        _ => OddText(),
    };

    private string OddText() => OddTexts[random.Next(OddTexts.Length)];
}
