using Google.Protobuf;
using Skep.Leader;
using Skep.Wire;
using Xunit;

namespace Skep.UnitTests.Leader.Namespaces;

/// <summary>What may be written into a namespace.</summary>
public sealed class AdmissionTests
{
    private readonly LoopHarness _cluster = Teams.Cluster();

    [Theory]
    [InlineData(Reach.HostMounts, """{"task":{"container":{"mounts":[{"type":"BIND","source":"/","target":"/h"}]}}}""")]
    [InlineData(Reach.HostMounts, """{"task":{"container":{"mounts":[{"type":"VOLUME","target":"/h","volumeOptions":{"driverConfig":{"options":{"o":"bind","device":"/"}}}}]}}}""")]
    [InlineData(Reach.Privileged, """{"task":{"container":{"capabilityAdd":["CAP_CHOWN","ALL"]}}}""")]
    [InlineData(Reach.Privileged, """{"task":{"container":{"privileges":{"seccomp":{"mode":"UNCONFINED"}}}}}""")]
    [InlineData(Reach.Privileged, """{"task":{"container":{"privileges":{"selinuxContext":{"disable":true}}}}}""")]
    [InlineData(Reach.HostNetwork, """{"task":{"networks":[{"target":"HOST"}]}}""")]
    [InlineData(Reach.HostNetwork, """{"task":{"logDriver":{"name":"syslog"}}}""")]
    [InlineData(Reach.HostNetwork, """{"endpoint":{"ports":[{"publishedPort":2377,"targetPort":80}]}}""")]
    public void Access_outside_the_namespace_must_be_allowed(string kind, string more)
    {
        var host = _cluster.State.Networks.Values.Single(network => network.Spec.Annotations.Name == "host").Id;
        var spec = Specs.Replicated("web@a", 1, spec => spec.MergeFrom(ServiceSpec.Parser.ParseJson(more.Replace("HOST", host, StringComparison.Ordinal))));
        _cluster.PutNamespace("a", rules => rules.Allow.Add(Reach.All.Except([kind])));
        Assert.EndsWith($"--allow {kind}", Refusal(() => _cluster.CreateService(spec)));
        _cluster.PutNamespace("a", rules => rules.Allow.Add(kind));
        var id = _cluster.CreateService(spec);

        _cluster.PutNamespace("a", rules => rules.Allow.Clear());
        _cluster.Scale(id, 2);
        Assert.EndsWith($"--allow {kind}", Refusal(() => _cluster.SetImage(id, "other:1")));
        var plain = Specs.Replicated("web@a", 1);
        _cluster.UpdateService(id, spec => (spec.Task, spec.Endpoint) = (plain.Task, null));
        var back = new UpdateServiceRequest { ServiceId = id, ServiceVersion = _cluster.State.Services[id].Meta.Version, Spec = plain, Rollback = UpdateServiceRequest.Types.Rollback.Previous };
        Assert.EndsWith($"--allow {kind}", Refusal(() => _cluster.Call<UpdateServiceResponse>(back)));
    }

    [Theory]
    [InlineData("pw", "pw")]
    [InlineData("pw@b", "pw")]
    [InlineData("pw@b", "pw@b")]
    public void The_id_of_a_foreign_secret_or_network_is_of_no_use(string foreign, string called)
    {
        var secret = _cluster.Call<CreateSecretResponse>(new CreateSecretRequest
        {
            Spec = new() { Annotations = new() { Name = foreign, Labels = { ["skep.former-version-of"] = "pw" } }, Data = ByteString.CopyFromUtf8("x") },
        }).Secret.Id;
        var network = _cluster.CreateNetwork(foreign);
        Assert.StartsWith("secret not found", Refusal(() => Create(spec => spec.Task.Container.Secrets.Add(new SecretReference { SecretId = secret, SecretName = called, File = new() { Name = "pw", Uid = "0", Gid = "0" } }))));
        Assert.EndsWith("not found", Refusal(() => Create(spec => spec.Task.Networks.Add(new NetworkAttachmentConfig { Target = network }))));
    }

    [Theory]
    [InlineData("data", "ns.a.data")]
    [InlineData("ns.b.data", "ns.a.ns.b.data")]
    [InlineData("{{.Task.Slot}}", "ns.a.{{.Task.Slot}}")]
    [InlineData("", "")]
    public void Volumes_are_those_of_the_namespace(string given, string mounted)
    {
        var id = Create(spec => spec.Task.Container.Mounts.Add(new Mount { Type = Mount.Types.Type.Volume, Source = given, Target = "/data" }));
        _cluster.Scale(id, 2);
        Assert.Equal(mounted, _cluster.State.Services[id].Spec.Task.Container.Mounts[0].Source);
    }

    [Theory]
    [InlineData("web@nowhere")]
    [InlineData("web@b@a")]
    [InlineData("web@A")]
    [InlineData("web@")]
    public void A_name_has_one_namespace_that_exists(string name) =>
        Assert.Equal("name must be valid as a DNS name component", Refusal(() => _cluster.CreateService(Specs.Replicated(name, 1))));

    [Fact]
    public void Labels_and_networks_that_concern_the_whole_cluster_are_refused()
    {
        Assert.Contains("cannot be used in a namespace", Refusal(() => Create(spec => spec.Annotations.Labels[FullName.EverywhereLabel] = "true")));
        Assert.EndsWith("--allow host-network", Refusal(() => _cluster.CreateNetwork("lan@a", "macvlan")));
    }

    [Fact]
    public void A_sysctl_of_the_host_needs_to_be_allowed_unless_it_is_unchanged()
    {
        static void Set(ServiceSpec spec) => spec.Task.Container.Sysctls["vm.swappiness"] = "1";
        Assert.EndsWith("--allow privileged", Refusal(() => Create(Set)));
        _cluster.PutNamespace("a", rules => rules.Allow.Add(Reach.Privileged));
        var id = Create(Set);
        _cluster.PutNamespace("a", rules => rules.Allow.Clear());
        _cluster.SetImage(id, "other:1");
    }

    [Fact]
    public void No_namespace_allows_a_grant_for_the_runtime_wrapper()
    {
        _cluster.PutNamespace("a", rules => rules.Allow.Add(Reach.All));
        Assert.Contains("cannot be used in a namespace", Refusal(() => Create(spec => spec.Task.Container.Sysctls["skep.host"] = "{}")));
    }

    [Fact]
    public void A_service_may_ask_for_backups_but_not_say_where_they_are()
    {
        foreach (var label in (string[])["skep.backup.volume", "skep.backup.repository", "skep.backup.sources", "skep.backups"])
            Assert.Contains("cannot be used in a namespace", Refusal(() => Create(spec => spec.Annotations.Labels[label] = "x")));
        Create(spec => spec.Annotations.Labels.Add(new Dictionary<string, string> { ["skep.backup"] = "daily", ["skep.backup.keep.daily"] = "3" }));
    }

    [Fact]
    public void Limits_hold_for_all_services_together()
    {
        var old = _cluster.CreateService(Specs.Replicated("old@a", 2));
        _cluster.PutNamespace("a", rules => (rules.Tasks, rules.NanoCpus, rules.MemoryBytes) = (8, 2_000_000_000, 1 << 30));
        Assert.Contains("--limit-cpu", Refusal(() => Create(_ => { })));
        Assert.Contains("--limit-cpu", Refusal(() => _cluster.Scale(old, 3)));
        _cluster.Scale(old, 1);
        var id = Create(spec => spec.Task.Resources = new() { Limits = new() { NanoCpus = 500_000_000, MemoryBytes = 256 << 20 } });
        _cluster.Scale(id, 4);
        Assert.Equal("namespace a has a quota of 2 CPUs: web@a requests 2.5, and the other services use 0. "
            + "Request less, or ask an admin to raise the quota", Refusal(() => _cluster.Scale(id, 5)));
        Assert.StartsWith("namespace a has a quota of 8 tasks", Refusal(() => _cluster.Scale(id, long.MaxValue)));
        Assert.StartsWith("namespace a has a quota of 1024 MiB", Refusal(() => _cluster.UpdateService(id, spec => spec.Task.Resources.Limits.MemoryBytes = 1L << 62)));
        Assert.StartsWith("namespace a has a quota of 2 CPUs", Refusal(() => _cluster.UpdateService(id, spec => (spec.Annotations.Labels["skep.scale.max"], spec.Annotations.Labels["skep.scale.cpu"]) = ("5", "70%"))));
        _cluster.PutNamespace("a", rules => rules.Tasks = 1);
        _cluster.Scale(id, 3);
    }

    [Fact]
    public void A_quota_counts_only_tasks_that_can_run_and_not_the_reverse_proxy()
    {
        _cluster.PutNamespace("a", rules => rules.Tasks = 2);
        _cluster.CreateService(Specs.Global("skep-edge_edge@a"));
        _cluster.CreateService(Specs.Global("agent@a", spec => spec.Task.Placement = new() { Constraints = { "node.id==a1" } }));
        var job = _cluster.CreateService(Specs.ReplicatedJob("migrate@a", 1, 1));
        _cluster.Settle();
        Assert.StartsWith("namespace a has a quota of 2 tasks", Refusal(() => Create(_ => { })));

        _cluster.Engines.End(Assert.Single(_cluster.TasksOf(job)).Id, TaskState.Complete);
        _cluster.Settle();
        Create(_ => { });
        Assert.StartsWith("namespace a has a quota of 2 tasks", Refusal(() => _cluster.SetImage(job, "next")));
    }

    private string Create(Action<ServiceSpec> change) => _cluster.CreateService(Specs.Replicated("web@a", 1, change));

    private static string Refusal(Action write) => Assert.Throws<ControlException>(write).Message;
}
