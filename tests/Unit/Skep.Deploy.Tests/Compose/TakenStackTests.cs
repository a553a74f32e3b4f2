using System.Text.Json;
using Skep.Compose;
using Skep.Compose.Model;
using Skep.Docker;
using Skep.Docker.Json;
using Skep.Docker.Types;
using Skep.Planning;
using Xunit;

namespace Skep.UnitTests.Compose;

/// <summary>A stack that docker stack deploy made becomes a project's, and its tasks go on.</summary>
public sealed class TakenStackTests : IProjectFiles
{
    /// <summary>What a manager says of a service of docker stack deploy: its defaults are filled in.</summary>
    private const string Made = """
        { "Name": "shop_web", "Labels": { "com.docker.stack.image": "web:1", "com.docker.stack.namespace": "shop" }, "Mode": { "Replicated": { "Replicas": 2 } },
          "EndpointSpec": { "Mode": "vip", "Ports": [{ "Protocol": "tcp", "TargetPort": 80, "PublishedPort": 8080, "PublishMode": "ingress" }] },
          "TaskTemplate": { "ForceUpdate": 0, "Runtime": "container", "Placement": { "Platforms": [{ "OS": "linux" }] }, "Resources": { "Limits": { "MemoryBytes": 67108864 } },
            "Networks": [{ "Target": "n1", "Aliases": ["web"] }], "RestartPolicy": { "Condition": "any", "Delay": 5000000000, "MaxAttempts": 0 },
            "ContainerSpec": { "Image": "web:1@sha256:00", "Args": ["sleep", "1d"], "Env": ["A=1", "B=2"], "Isolation": "default", "DNSConfig": {}, "StopGracePeriod": 10000000000,
              "Labels": { "com.docker.stack.namespace": "shop", "team": "a" }, "Healthcheck": { "Test": ["CMD", "true"], "Interval": 5000000000 },
              "Privileges": { "CredentialSpec": null, "NoNewPrivileges": false, "SELinuxContext": null },
              "Mounts": [{ "Type": "volume", "Source": "shop_data", "Target": "/data", "VolumeOptions": { "Labels": { "com.docker.stack.namespace": "shop" } } }, { "Type": "bind", "Source": "/etc/localtime", "Target": "/etc/localtime", "ReadOnly": true }],
              "Configs": [{ "ConfigID": "c1", "ConfigName": "shop_site", "File": { "Name": "site", "UID": "0", "GID": "0", "Mode": 292 } }],
              "Secrets": [{ "SecretID": "s1", "SecretName": "shop_key", "File": { "Name": "key", "UID": "0", "GID": "0", "Mode": 292 } }] } } }
        """;

    private const string Wanted = """
        { "name": "shop", "services": { "web": { "image": "web:1", "command": ["sleep", "1d"], "environment": { "B": "2", "A": "1" }, "labels": { "team": "a" }, "deploy": { "replicas": 2, "resources": { "limits": { "memory": "67108864" } } },
            "healthcheck": { "test": ["CMD", "true"], "interval": "5s" }, "ports": [{ "mode": "ingress", "target": 80, "published": "8080", "protocol": "tcp" }], "networks": { "default": null },
            "volumes": [{ "type": "volume", "source": "data", "target": "/data", "volume": {} }, { "type": "bind", "source": "/etc/localtime", "target": "/etc/localtime", "read_only": true, "bind": { "create_host_path": true } }],
            "configs": [{ "source": "site" }], "secrets": [{ "source": "key" }] } },
          "networks": { "default": { "name": "shop_default", "ipam": {} } }, "volumes": { "data": { "name": "shop_data" } },
          "configs": { "site": { "name": "shop_site", "content": "a" } }, "secrets": { "key": { "name": "shop_key", "environment": "KEY" } } }
        """;

    public string Folder => "/srv/shop";

    public ProjectPath? Look(string path, IReadOnlyCollection<string> skipped) => null;

    public bool IsBeside(string path) => false;

    public string? Variable(string name) => "k";

    [Fact]
    public void What_means_the_same_keeps_its_tasks_and_where_they_are()
    {
        var step = Plan(Wanted);
        Assert.False(step.RestartsTasks);
        Assert.True(step.IsChange);
        Assert.Equal("w2", step.Node?.Hostname);
        Assert.Equal("shop_site", step.Spec.TaskTemplate.ContainerSpec!.Configs![0].ConfigName);
    }

    [Theory]
    [InlineData("\"A\": \"1\"", "\"A\": \"2\"")]
    [InlineData("\"content\": \"a\"", "\"content\": \"b\"")]
    [InlineData("\"8080\"", "\"8081\"")]
    public void What_means_something_else_gets_new_ones(string before, string after) => Assert.True(Plan(Wanted.Replace(before, after, StringComparison.Ordinal)).RestartsTasks);

    private ServiceStep Plan(string project)
    {
        var same = Translation.Of(Project.Parse(Wanted), this);
        var present = new Docker.Types.Service { ID = "web", Spec = JsonSerializer.Deserialize(Made, GoJson.TypeOf<ServiceSpec>())! };
        var task = new Docker.Types.Task
        {
            ServiceID = "web",
            NodeID = "w2",
            Spec = present.Spec.TaskTemplate,
            DesiredState = TaskState.Running,
            Status = new() { State = TaskState.Running },
        };
        static Node Worker(string name) => new()
        {
            ID = name,
            Description = new() { Hostname = name },
            Spec = new() { Availability = "active" },
            Status = new() { State = NodeState.Ready },
        };
        var state = new ProjectState { Running = new Dictionary<string, ServiceSpec> { [present.Spec.Name] = present.Spec } };
        return Assert.Single(Planner.Plan(Translation.Of(Project.Parse(project), this, state), new()
        {
            Services = [present],
            Configs = new HashSet<string> { "shop_site" },
            Secrets = new HashSet<string> { "shop_key" },
            Networks = [new() { Id = "n1", Name = "shop_default" }],
            Nodes = [Worker("w1"), Worker("w2")],
            Tasks = new[] { task }.ToLookup(one => one.ServiceID),
            FormerFiles = new Dictionary<string, string> { [same.Configs[0].Name] = "shop_site", [same.Secrets[0].Name] = "shop_key" },
        }, new()).Services);
    }
}
