using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Skep.Api.Hosting;
using Skep.Api.Swarm;
using Skep.Api.Swarm.Figures;
using Skep.Client;
using Skep.Leader.Certificates;
using Skep.Leader.Scheduling;
using Skep.State;
using Skep.UnitTests.State;
using Xunit;

namespace Skep.UnitTests.Api.Swarm;

public sealed class ClusterFiguresTests : IDisposable
{
    private static readonly DateTimeOffset Now = new(2026, 12, 18, 0, 0, 0, TimeSpan.Zero);

    private readonly StateStore _store = new();
    private readonly TaskCounter _counter;

    public ClusterFiguresTests() => _counter = new TaskCounter(_store);

    public void Dispose()
    {
        _counter.Dispose();
        _store.Dispose();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Counting_changes_gives_the_same_as_counting_all_tasks(int seed)
    {
        _counter.Count();
        foreach (var batch in Batches.RandomHistory(new Random(seed), 500))
            _store.Apply(batch);
        using var fresh = new TaskCounter(_store);
        Assert.Equivalent(fresh.Count().Tasks, _counter.Count().Tasks, strict: true);
        Assert.Equal(_store.Read(state => state.Tasks.Count), _counter.Count().Tasks.States.Values.Sum());

        _store.Reset(new ClusterState());
        Assert.Empty(_counter.Count().Tasks.States);
    }

    [Fact]
    public void Nodes_are_counted_by_role_state_and_availability()
    {
        Apply([.. Given.Cluster()]);
        Assert.Equal(
            new Dictionary<(string, string, string), int> { [("manager", "ready", "active")] = 1, [("worker", "ready", "active")] = 2 },
            Figures().Nodes);
    }

    [Fact]
    public void A_service_shows_its_failures_and_what_it_lacks()
    {
        Apply(Batches.Service("web", "box:1", replicas: 2), Batches.Service("whole", "box:1", replicas: 0), Batches.Tasks("web", 1, 2));
        Apply(Status("web-1", Wire.TaskState.Running), Status("web-2", Wire.TaskState.Running));
        Assert.Equal([("web", 2, 2, 0), ("whole", 0, 0, 0)], Services());

        Apply(Status("web-1", Wire.TaskState.Failed));
        Assert.Equal([("web", 2, 1, 1), ("whole", 0, 0, 0)], Services());
        Assert.Equal(1, Figures().Failures);

        // The node of web-2 was lost. The last that was heard of the task is that it runs.
        var shutdown = new Mutation { SetTaskDesiredState = new SetTaskDesiredState { TaskId = "web-2", DesiredState = Wire.TaskState.Shutdown } };
        Apply(shutdown);
        Assert.Equal([("web", 2, 0, 1), ("whole", 0, 0, 0)], Services());

        // A task that was told to end has not failed, whatever its exit code.
        Apply(Status("web-2", Wire.TaskState.Failed));
        Assert.Equal(1, Figures().Failures);
    }

    [Fact]
    public void Thousands_of_services_give_a_bounded_list_that_begins_with_trouble()
    {
        Apply([.. Enumerable.Range(0, 3000).Select(i => Batches.Service($"s{i}", "box:1", replicas: i == 2999 ? 1UL : 0))]);
        Assert.Equal(3000, Figures().AllServices.Count);
        Assert.InRange(Figures().Services.Count, 50, 500);
        Assert.Equal("s2999", Figures().Services[0].Name);
    }

    [Theory]
    [InlineData("", "turn")]
    [InlineData("no suitable node", "nodes")]
    [InlineData("no suitable node (1 node not available for new tasks)", "nodes")]
    [InlineData("no suitable node (insufficient resources on 12 nodes; missing plugin on 1 node)", "resources")]
    [InlineData("scheduling constraints not satisfied on 1 node", "constraints")]
    [InlineData("network x is not allocated", "network")]
    public void Waiting_tasks_are_counted_by_the_main_reason(string error, string reason)
    {
        Apply(Batches.Service("web", "box:1"), Batches.Tasks("web", 1, 2), Status("web-1", Wire.TaskState.Pending, error), Status("web-2", Wire.TaskState.Running, error));
        Assert.Equal([(reason, 1L)], Figures().Waiting.Where(waiting => waiting.Tasks > 0));
        Assert.Contains(reason, Obstacle.Reasons);
    }

    [Fact]
    public void Free_addresses_are_those_that_nobody_uses()
    {
        Apply([.. Given.Cluster(), Given.Network("net", "backend"), Batches.Service("web", "box:1"), Batches.Tasks("web", 1, 2)]);
        // Of 256 addresses, the first and the last one and the gateway's are never given to a task.
        Assert.Equal(new NetworkFigures("backend", 253, 0), Assert.Single(Figures().Networks));

        Apply([.. ((string[])["web-1", "web-2"]).Select((id, i) => new Mutation { AllocateTask = new AllocateTask { TaskId = id, Attachments = { new Attachment { NetworkId = "net", Addresses = { $"10.0.1.{i + 5}/24" } } } } })]);
        Assert.Equal(251, Assert.Single(Figures().Networks).Free);
        Apply(Status("web-1", Wire.TaskState.Failed));
        Assert.Equal(252, Assert.Single(Figures().Networks).Free);
    }

    [Theory]
    [InlineData(1, 0, 0)]
    [InlineData(3, 0, 1)]
    [InlineData(3, 1, 0)]
    [InlineData(5, 1, 1)]
    public void The_quorum_margin_is_how_many_managers_may_still_fail(int managers, int unreachable, int margin)
    {
        Apply([.. Enumerable.Range(1, managers).Select(i => new Mutation { PutManager = new PutManager { Manager = new Skep.State.Manager { Id = $"manager{i}", RaftId = (ulong)i, Unreachable = i > managers - unreachable } } })]);
        Assert.Equal(margin, Figures().QuorumMargin);
        Assert.Equal(-1, Figures(leader: "").QuorumMargin);
    }

    [Fact]
    public void A_certificate_that_is_about_to_end_is_counted()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        ByteString Certificate(int days)
        {
            using var certificate = new CertificateRequest("CN=node", key, HashAlgorithmName.SHA256).CreateSelfSigned(Now.AddDays(days - 90), Now.AddDays(days));
            Assert.Equal(new CertificateLife(certificate.NotBefore, certificate.NotAfter), CertificateLife.Of(ByteString.CopyFromUtf8(certificate.ExportCertificatePem())));
            return ByteString.CopyFromUtf8(certificate.ExportCertificatePem());
        }
        Apply([.. ((int[])[80, 10, 8, -1]).Select(days => new Mutation { PutNode = new PutNode { Node = new Wire.Node { Id = $"n{days}", Certificate = new Wire.Certificate { Certificate_ = Certificate(days) } } } })]);
        Assert.Equal(2, Figures().EndingCertificates(new CertificateLives(), Now));
        Assert.Null(CertificateLife.Of(ByteString.CopyFromUtf8("no certificate")));
        Assert.Null(CertificateLife.Of(ByteString.CopyFromUtf8("-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n")));
    }

    [Fact]
    public void The_first_end_of_credentials_is_told_for_each_registry()
    {
        Mutation Service(string name, string image, long? end)
        {
            var put = Batches.Service(name, image);
            put.PutService.Service.Spec.Task.Container.PullOptions = new() { RegistryAuth = new RegistryCredentials("r", "AWS", end is null ? "secret" : Base64($$"""{"expiration":{{end}}}""")).Header };
            return put;
        }
        Apply(Service("a", "r.example.com/a", 2000), Service("b", "r.example.com/b", 1000), Service("c", "other.example.com/c", 3000), Service("d", "silent.example.com/d", null), Batches.Service("e", "r.example.com/e"));
        var ends = new CredentialEnds();
        Assert.Equal([("r.example.com", 1000L), ("other.example.com", 3000L)], Ends());

        Apply(Service("b", "r.example.com/b", 4000));
        Assert.Equal([("r.example.com", 2000L), ("other.example.com", 3000L)], Ends());

        IEnumerable<(string, long)> Ends() => Figures().EndingCredentials(ends).Select(credentials => (credentials.Registry, credentials.End.ToUnixTimeSeconds()));
        static string Base64(string text) => Convert.ToBase64String(System.Text.Encoding.UTF8.GetBytes(text));
    }

    [Fact]
    public async Task Metrics_are_there_while_the_host_is_a_manager()
    {
        await using var host = await SwarmHost.StartAsync();
        using var exporter = new MetricsExporter();
        using var metrics = new ClusterMetrics(host, new(() => host, TimeProvider.System), () =>
            new CertificateLife(Now.AddDays(-1), Now), TimeProvider.System);
        await host.PostAsync("/services/create", Given.Service("web"), System.Net.HttpStatusCode.Created);
        var lines = exporter.Export().Split('\n');
        Assert.Contains("skep_cluster_nodes{role=\"worker\",state=\"ready\",availability=\"active\"} 2", lines);
        Assert.Contains("skep_service_tasks_wanted{service=\"web\"} 2", lines);
        Assert.Contains("skep_cluster_leads 1", lines);
        Assert.Contains($"skep_certificate_end_timestamp_seconds{{certificate=\"manager\"}} {Now.ToUnixTimeSeconds()}", lines);

        await using var outside = await SwarmHost.StartOutsideAsync();
        using var none = new ClusterMetrics(outside, new(() => outside, TimeProvider.System), () => null, TimeProvider.System);
        metrics.Dispose();
        Assert.DoesNotContain(exporter.Export().Split('\n'), line => line.StartsWith("skep_cluster_", StringComparison.Ordinal));
    }

    private static Mutation Status(string task, Wire.TaskState state, string error = "") =>
        new() { SetTaskStatus = new SetTaskStatus { TaskId = task, Status = new Wire.TaskStatus { State = state, Err = error } } };

    private void Apply(params Mutation[] mutations) => _store.Apply(Batches.Of(Now, mutations));

    private ClusterFigures Figures(string leader = "manager1") => new(_store, _counter, new SwarmStatus(LocalNodeState.Active, ManagerId: "manager1", LeaderId: leader));

    private IEnumerable<(string, long, long, long)> Services() => Figures().Services.Select(service => (service.Name, service.Wanted, service.Running, service.Failures));
}
