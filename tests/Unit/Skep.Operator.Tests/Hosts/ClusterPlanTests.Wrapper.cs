using Skep.Client;
using Skep.Docker.Grants;
using Skep.Hosts;
using Skep.Hosts.Wrapper;
using Xunit;

namespace Skep.UnitTests.Hosts;

public sealed partial class ClusterPlanTests
{
    private const string WrapperTag = "0.4.0-0123456789ab";

    private static readonly WrapperFacts Working = new(WrapperState.Working) { Tag = WrapperTag };

    private static readonly ClusterSpec OptedIn =
        ClusterFile.Parse("hosts: [{ssh: m1, role: manager, availability: active}, {ssh: w1, host-access: true}]", "f", _ => null) with
        {
            SystemImage = new([new("image.tar", WrapperTag, "amd64")]),
        };

    [Fact]
    public void Only_hosts_that_opt_in_get_the_wrapper_and_then_its_labels()
    {
        Assert.Equal("w1", Assert.IsType<HostChange.InstallWrapper>(OnlyChange(WithWrapper(null))).Host.Target.Host);
        var output = "wrapper.settings=e30=\nwrapper.devices=/dev/null /dev/tty1 /dev/dri/card0 /dev/ttyUSB0\nwrapper.gpus=0";
        var change = OnlyChange(WithWrapper(Working with { Labels = HostFacts.Parse(new(output)).Wrapper!.Labels }));
        Assert.Equal("record the devices GPU 0, /dev/dri, /dev/ttyUSB0", change.Text);
        Assert.Equal(["true", "0", "/dev/dri", "/dev/dri/card0", "/dev/ttyUSB0"], ((HostChange.UpdateNode)change).Labels.Values);
    }

    [Theory]
    [InlineData("0.4.0-ba9876543210", true)]
    [InlineData("0.5.0-ba9876543210", false)]
    public void Another_build_replaces_the_wrapper_unless_it_is_older(string present, bool isReplaced) => Assert.Equal(
        isReplaced, ClusterPlan.Changes(OptedIn, WithWrapper(Working with { Tag = present }))[0] is HostChange.InstallWrapper);

    [Fact]
    public void The_wrapper_waits_for_managers_that_guard_it()
    {
        Assert.Contains("skepd 0.3.0 on m1", Assert.IsType<HostChange.Stuck>(OnlyChange(WithWrapper(null, "0.3.0"))).Reason);
        var upgrade = ClusterPlan.Changes(OptedIn with { SkepVersion = "0.4.0" }, WithWrapper(null, "0.3.0"));
        Assert.IsType<HostChange.UpgradeSkepd>(upgrade[0]);
        var seen = WithWrapper(null);
        Assert.Contains("m1 is unknown", OnlyChange(seen with { Hosts = seen.Hosts.Skip(1).ToDictionary() }).Text);
    }

    [Fact]
    public void Grants_from_before_the_first_wrapper_need_an_approval()
    {
        var seen = WithWrapper(null) with { GrantedServices = [new() { Name = "planted" }] };
        Assert.Contains("planted", Assert.IsType<HostChange.Stuck>(OnlyChange(seen)).Reason);
        Assert.IsType<HostChange.InstallWrapper>(OnlyChange(Labelled(seen, [HostLabel.Wrapper])));
    }

    [Fact]
    public void A_downgrade_is_refused_while_a_wrapper_grants()
    {
        var older = Spec("m1", "w1") with { SkepVersion = "0.3.0" };
        Assert.Contains("skepd 0.3.0", Assert.Throws<CommandException>(() => ClusterPlan.Changes(older, WithWrapper(Working))).Message);
        Assert.Contains(ClusterPlan.Changes(older, WithWrapper(new(WrapperState.Disabled))), change => change is HostChange.UpgradeSkepd);
    }

    [Fact]
    public void An_old_copy_of_the_file_does_not_turn_host_access_off_unasked()
    {
        var spec = Spec("m1", "w1");
        Assert.True(ClusterPlan.IsLoss(spec, ClusterPlan.Changes(spec, WithWrapper(Working))[0]));
        Assert.Throws<CommandException>(() => ClusterPlan.Changes(spec, WithWrapper(Working with { Services = ["home_app"] })));
    }

    [Fact]
    public void A_missing_GPU_stops_its_task_only_after_a_question_and_a_failed_driver_does_not()
    {
        var service = new Skep.Docker.Types.ServiceSpec { Name = "llm", TaskTemplate = new() { ContainerSpec = new() } };
        new HostGrant { Gpus = new("all", "") }.AddTo(service.TaskTemplate.ContainerSpec);
        Observation Seen(bool hasFailed) => Labelled(
            WithWrapper(Working with { Services = ["llm"], AreGpusUnknown = hasFailed }) with { GrantedServices = [service] },
            HostLabel.NeededBy(service));
        Assert.Empty(ClusterPlan.Changes(OptedIn, Seen(hasFailed: true)));
        var change = OnlyChange(Seen(hasFailed: false));
        Assert.Equal("forget the missing devices GPU 0, which stops llm there", change.Text);
        Assert.True(ClusterPlan.IsLoss(OptedIn, change));
    }

    [Fact]
    public void Another_default_runtime_is_wrapped_with_its_arguments_and_restored()
    {
        const string Before = """{"default-runtime":"crun","runtimes":{"crun":{"path":"/opt/c run","runtimeArgs":["--debug"]}}}""";
        var settings = EngineFile.Parse($"\uFEFF{Before}");
        WrapperSettings.Enable(settings, used: []);
        WrapperSettings.Enable(settings, used: ["runc", "skep-runc"]);
        Assert.Equal(["skep-crun", "skep-runc"], WrapperSettings.NamesIn(settings));
        Assert.EndsWith("exec '/opt/c run' --debug \"$@\"\n", WrapperSettings.ScriptFor(settings, WrapperSettings.DefaultIn(settings)));
        Assert.Null(WrapperSettings.ScriptFor(settings, "skep-io.containerd.kata.v2"));
        WrapperSettings.Disable(settings);
        WrapperSettings.Remove(settings);
        Assert.Equal(Before, settings.ToJsonString());
    }

    private static Observation Labelled(Observation seen, IEnumerable<HostLabel> labels)
    {
        var all = seen.Nodes[1].Labels.Concat(labels.ToDictionary(label => label.Name, label => label.Value));
        return seen with { Nodes = [seen.Nodes[0], seen.Nodes[1] with { Labels = all.ToDictionary() }] };
    }

    private static HostChange OnlyChange(Observation seen) => Assert.Single(ClusterPlan.Changes(OptedIn, seen));

    private static Observation WithWrapper(WrapperFacts? wrapper, string skepd = "0.4.0") => Cluster(OptedIn) with
    {
        Hosts = Cluster(OptedIn).Hosts.ToDictionary(
            host => host.Key,
            host => host.Key.Host == "m1" ? host.Value with { SkepVersion = skepd } : host.Value with { Wrapper = wrapper }),
    };
}
