using Skep.Docker;
using Skep.Docker.Grants;
using Skep.Planning;
using Skep.Planning.Specs;
using Skep.Planning.Volumes;
using Skep.UnitTests.Compose;
using Xunit;

namespace Skep.UnitTests.Planning;

/// <summary>From the Compose keys for host access to a plan.</summary>
public sealed class GrantTests : PlanFixture
{
    private const string Stick = """ "devices": ["/dev/ttyUSB0"] """;
    private const string Data = """, "volumes": [{ "type": "volume", "source": "data", "target": "/data" }]""";

    [Theory]
    [InlineData(""" "privileged": false, "ipc": "shareable", "devices": [] """, null)]
    [InlineData(""" "privileged": true, "pid": "host" """, "privileged: true; pid: host")]
    [InlineData(""" "devices": ["/dev/snd/", "/dev/a:/dev/b:r"] """, "devices: /dev/snd, /dev/a:/dev/b:r")]
    [InlineData(""" "devices": [{ "source": "/dev/a", "target": "/dev/b" }] """, "devices: /dev/a:/dev/b")]
    [InlineData(""" "devices": ["nvidia.com/gpu=1"] """, "gpus: 1 (all)")]
    [InlineData(""" "gpus": [{ "count": 2, "capabilities": ["gpu", "video"] }] """, "gpus: 0,1 (video)")]
    [InlineData(""" "gpus": [{ "count": -1 }, { "device_ids": ["1"] }] """, "gpus: all")]
    [InlineData(""" "gpus": [{}] """, null)]
    [InlineData(""" "runtime": "nvidia" """, "runtime: nvidia")]
    public void Keys_become_a_grant(string keys, string? grant)
    {
        var project = Translate(keys);
        Assert.DoesNotContain(project.Findings, finding => finding.IsRefusal);
        Assert.Equal(grant, HostGrant.Of(project.Services[0].Spec.TaskTemplate.ContainerSpec)?.ToString());
        Assert.Equal(grant is null ? "start-first" : "stop-first", project.Services[0].Spec.UpdateConfig!.Order);
    }

    [Theory]
    [InlineData("sysctls", """{ "skep.host": "{}" }""")]
    [InlineData("pid", "\"service:db\"")]
    [InlineData("devices", """["ttyUSB0"]""")]
    [InlineData("devices", """["/dev/a:/dev/b:x"]""")]
    [InlineData("device_cgroup_rules", """["c 1:3"]""")]
    [InlineData("gpus", """[{ "driver": "amd", "count": 1 }]""")]
    [InlineData("gpus", """[{ "count": 99999999999 }]""")]
    public void Other_values_are_refused(string key, string value) =>
        Assert.Equal($"services.app.{key}", Assert.Single(Translate($"\"{key}\": {value}").Findings, finding => finding.IsRefusal).Place);

    [Fact]
    public void The_stored_form_of_a_grant_stays_the_same()
    {
        var spec = Translate($$"""
            {{Stick}}, "privileged": true, "uts": "host", "device_cgroup_rules": ["c 1:* r"], "gpus": [{ "count": -1 }]
            """).Services[0].Spec;
        Assert.Equal("""
            {"privileged":true,"namespaces":["uts"],"devices":[{"source":"/dev/ttyUSB0","target":"/dev/ttyUSB0","permissions":"rwm"}],
            "deviceRules":["c 1:* r"],"gpus":{"ids":"all","capabilities":""}}
            """.ReplaceLineEndings(""), spec.TaskTemplate.ContainerSpec!.Sysctls!["skep.host"]);
        Assert.Equal(["==true", ".dev.ttyUSB0==/dev/ttyUSB0", ".gpu.0==0"],
            spec.Constraints().Select(constraint => constraint.Replace("node.labels.skep.host-access", "")));
    }

    [Theory]
    [InlineData("")]
    [InlineData(Data)]
    public void The_only_refusal_names_what_is_missing(string more)
    {
        var project = Translate(Stick + more);
        Assert.Contains("Add the line 'host-access: true'", Refusal(Plan(project)));
        Label(1, HostLabel.Wrapper);
        Assert.Contains("needs the device /dev/ttyUSB0, which is missing on w2", Refusal(Plan(project)));
        Label(1, HostLabel.OfDevice("/dev/ttyUSB0")!);
        Assert.Contains("grant   shop_app  devices: /dev/ttyUSB0", PlanText.Lines(Plan(project)));
        Assert.Equal(["n2"], Nodes.Where(Plan(project).Services[0].Spec.Fits).Select(node => node.ID));
    }

    [Fact]
    public void A_plan_shows_a_grant_that_is_added_or_removed_and_what_an_old_engine_lacks()
    {
        Label(0, HostLabel.Wrapper);
        Nodes[0].Description.Engine.EngineVersion = "20.10.24";
        Apply(Plan(Translate("\"uts\": \"host\"")));
        var lines = PlanText.Lines(Plan(Translate("\"privileged\": true"))).Select(line => line.Trim()).ToList();
        Assert.Contains("privileged: none -> true", lines);
        Assert.Contains("uts: host -> none", lines);
        Assert.Contains(lines, line => line.Contains("AppArmor"));
    }

    [Fact]
    public void A_renamed_service_frees_its_device_first()
    {
        Label(0, HostLabel.Wrapper, HostLabel.OfDevice("/dev/ttyUSB0")!);
        Apply(Plan(Translate(Stick)));
        var step = Plan(Translate(Stick, "renamed")).Services[0];
        Assert.Equal("shop_app", Assert.Single(step.RemovesFirst).Spec.Name);
        Assert.Equal("the device /dev/ttyUSB0", VolumeHandover.BusySource(step, services: [], Tasks, Cluster));
        Tasks[0].Status.State = TaskState.Shutdown;
        Assert.Null(VolumeHandover.BusySource(step, services: [], Tasks, Cluster));
    }

    [Fact]
    public void Data_must_move_to_a_device_on_another_node()
    {
        Label(0, HostLabel.Wrapper, HostLabel.OfDevice("/dev/ttyUSB0")!);
        Apply(Plan(Translate(Stick + Data)));
        Nodes[0].Spec.Labels!.Clear();
        Label(1, HostLabel.Wrapper, HostLabel.OfDevice("/dev/ttyUSB0")!);
        Assert.EndsWith("skep volume move shop_data w2", Refusal(Plan(Translate(Stick + Data))));
    }

    [Fact]
    public void Any_device_name_makes_a_constraint_that_only_its_nodes_meet()
    {
        var random = new Random(1);
        for (var round = 0; round < 500; round++)
        {
            var label = HostLabel.OfDevice($"/dev/{random.GetString("aZ0/:.,=!@ \\\"ü+-", random.Next(1, 12))}")!;
            var constraints = Constraint.Parse([label.Constraint]);
            Assert.True(Constraint.Match(constraints, NodeTraits.Of(Worker("n", "w", (label.Name, label.Value)))), label.Constraint);
            Assert.False(Constraint.Match(constraints, NodeTraits.Of(Worker("n", "w"))), label.Constraint);
            Assert.Equal(ObstacleKind.HostAccess, NodeObstacle.Parse(NodeObstacle.Of(constraints).Text)[0].Kind);
        }
    }

    private static Deployment Translate(string keys, string name = "app") => new FakeProject()
        .Translate($$""" "{{name}}": { "image": "app:1", {{keys}} }""", """, "volumes": { "data": { "name": "shop_data" } }""");

    private void Label(int node, params HostLabel[] labels) =>
        Array.ForEach(labels, label => Nodes[node].Spec.Labels![label.Name] = label.Value);
}
