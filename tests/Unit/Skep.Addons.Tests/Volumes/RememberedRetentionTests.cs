using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Time.Testing;
using Skep.Client;
using Skep.Docker.Json;
using Skep.Stacks.Engine;
using Skep.Volumes;
using Skep.Volumes.Helpers;
using Skep.Volumes.Moving;
using Skep.Volumes.Restoring;
using Skep.Volumes.Saving;
using Skep.Volumes.Scheduling;
using Skep.Volumes.Storage;
using Xunit;
using Types = Skep.Docker.Types;

namespace Skep.UnitTests.Volumes;

/// <summary>Backups of one volume, while deployments and rollbacks change the labels of its service.</summary>
public sealed class RememberedRetentionTests : IDisposable
{
    private readonly FakeManager _manager = new();
    private readonly FakeHelper _helper = new();
    private readonly List<string> _output = [];
    private readonly VolumeContext _context;

    public RememberedRetentionTests() => _context = new(
        new DeployContext(DockerApi.Connect(_manager, "manager"), new FakeTimeProvider(), new LineProgress(_output.Add)),
        host: null, _ => throw new NotSupportedException());

    public void Dispose() => _context.Api.Dispose();

    /// <summary>All snapshots are of one day, so the default retention keeps three.</summary>
    [Theory]
    [InlineData("keep=all", "", 12)]
    [InlineData("keep=all", "schedule=daily", 12)]
    [InlineData("keep=5", "", 5)]
    [InlineData("keep.last=5,keep.yearly=2", "schedule=daily", 5)]
    [InlineData("keep=1", "", 1)]
    [InlineData("keep=1", "schedule=daily", 3)]
    [InlineData("keep=all", "keep=2", 2)]
    [InlineData("schedule=daily", "schedule=daily", 3)]
    public async Task The_last_retention_holds_until_a_service_states_another(string before, string after, int kept)
    {
        Deploy("db", before, "data");
        await BackUpAsync(times: 6);
        Deploy("db", after, "data");
        await BackUpAsync(times: 6);
        Assert.Equal(kept, _helper.Snapshots.Count);
    }

    /// <summary>Otherwise retention would remove that upload, whose data no later snapshot has.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_restore_starts_a_new_series_if_a_killed_backup_has_uploaded_since_its_plan(bool hasUploaded)
    {
        Deploy("db", "keep=1", "data");
        await BackUpAsync(times: 1);
        var node = new Types.Node { ID = "n1", Description = new() { Hostname = "h1" } };
        var record = (await BackupRecord.ListAsync(_context.Api, TestContext.Current.CancellationToken))["data"];
        var source = new RestoreSource.Backup(BackupLocation.Of(record), _helper.Snapshots[0]);
        var sources = new Dictionary<string, RestoreSource> { ["data"] = source };
        if (hasUploaded)
            _helper.Snapshots.Add(_helper.Snapshots[0] with { Id = "unrecorded" });

        await using var helper = new Helper(_context, node, _helper);
        var place = new MovePlan(node, node, [VolumeUse.Plain("data")], [], []) { Users = [.. _manager.Services.Values] };
        var run = new RestoreRun(_context, new(place, sources), helper);
        await run.CheckAsync(replaces: true, taken: 0, TestContext.Current.CancellationToken);
        await run.PrepareAsync(TestContext.Current.CancellationToken);
        await run.SwapAsync();
        await BackUpAsync(times: 1);

        Assert.Equal(hasUploaded ? ["unrecorded", "2"] : ["2"], _helper.Snapshots.Select(snapshot => snapshot.Id));
    }

    [Fact]
    public async Task Nothing_is_removed_while_no_retention_is_known()
    {
        Deploy("db", "", "data");
        await BackUpAsync(times: 6);
        Assert.Equal(6, _helper.Snapshots.Count);
        Assert.Contains(_output, line => line.Contains("data has no retention", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("")]
    [InlineData("last=1 fortnightly=9")]
    public async Task Nothing_is_removed_for_a_retention_that_cannot_be_read(string remembered)
    {
        _manager.Secret["Spec"]!["Labels"]!["skep.backup.retention"] = remembered;
        Deploy("db", "schedule=daily", "data");
        await BackUpAsync(times: 6);
        Assert.Equal(6, _helper.Snapshots.Count);
    }

    [Theory]
    [InlineData("keep=all")]
    [InlineData("")]
    public async Task The_retention_of_another_volume_removes_nothing(string before)
    {
        Deploy("worker", "keep=1", "queue");
        Deploy("db", before, "data", "queue");
        await BackUpAsync(times: 3);
        Deploy("db", "", "data", "queue");
        await BackUpAsync(times: 3);
        Assert.Equal(6, _helper.Snapshots.Count);
    }

    [Fact]
    public async Task Nothing_is_removed_while_two_projects_may_own_the_volume()
    {
        foreach (var project in (string[])["one", "two"])
        {
            Deploy(project, "keep=1", "data");
            _manager.Services[project].Spec.Labels![Docker.DockerLabels.Stack] = project;
        }
        await BackUpAsync(times: 4);
        Assert.Equal(4, _helper.Snapshots.Count);
        Assert.Contains(_output, line => line.Contains("data has no clear owner", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("verify=never", false)]
    [InlineData("verify=weekly", true)]
    public async Task Turning_restore_tests_off_ends_their_alarm(string policy, bool remains)
    {
        var labels = _manager.Secret["Spec"]!["Labels"]!;
        labels["skep.backup.verify-failure"] = $"{_context.Now:O} it exits";
        Deploy("db", policy, "data");
        await BackUpAsync(times: 1);
        Assert.Equal(remains, _manager.Secret["Spec"]!["Labels"]!["skep.backup.verify-failure"] is not null);
    }

    [Fact]
    public async Task The_scheduler_remembers_a_retention_before_any_backup()
    {
        Deploy("db", "keep=all,schedule=never", "data");
        using var stop = new CancellationTokenSource();
        var storage = new ClusterStorage(BackupStorage.At("s3:host/bucket", []), "origin", "key");
        var scheduler = new BackupScheduler(_context, storage).RunAsync(stop.Token);
        await Eventually.TrueAsync(() => _manager.Updates > 0);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => scheduler);

        Deploy("db", "schedule=daily", "data");
        await BackUpAsync(times: 6);
        Assert.Equal(6, _helper.Snapshots.Count);
    }

    private void Deploy(string name, string backup, params string[] volumes) => _manager.Services[name] = new()
    {
        ID = name,
        Spec = new()
        {
            Name = name,
            Labels = backup.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(key => key.Split('='))
                .ToDictionary(key => $"skep.backup.{key[0]}", key => key[1]),
            TaskTemplate = new()
            {
                ContainerSpec = new() { Mounts = [.. volumes.Select(VolumeUse.Plain)] },
            },
        },
    };

    private async Task BackUpAsync(int times)
    {
        var node = new Types.Node { ID = "n1", Description = new() { Hostname = "h1" } };
        var plan = new MovePlan(node, node, [VolumeUse.Plain("data")], [], []) { Users = [.. _manager.Services.Values] };
        for (var count = 0; count < times; count++)
        {
            var run = await BackupRun.CreateAsync(_context, new(plan, []), stops: false, isForced: false, default);
            await using var helper = new Helper(_context, node, _helper);
            await run.CheckAsync(helper, default);
            await run.UploadAsync(_context.Now, saved: ["data"], default);
            await run.RecordAsync(_context.Now, pause: null, default);
            Assert.Null((await run.FinishAsync(default)).Error);
        }
    }

    /// <summary>Has services, and the volume's backup record as release 0.3.0 writes it.</summary>
    private sealed class FakeManager : HttpMessageHandler
    {
        public Dictionary<string, Types.Service> Services { get; } = [];

        public JsonNode Secret { get; } = JsonNode.Parse("""
            {"ID":"record","Version":{"Index":1},"Spec":{"Name":"skep-backup_data","Labels":
              {"skep.backup.volume":"data","skep.backup.repository":"s3:host/bucket/data"}}}
            """)!;

        public int Updates { get; private set; }

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (request.Content is { } spec)
            {
                Secret["Spec"] = JsonNode.Parse(await spec.ReadAsStringAsync(CancellationToken.None));
                Updates++;
            }
            var json = request.RequestUri!.Segments[^1] switch
            {
                "services" => $"[{string.Join(',', Services.Values.Select(ToJson))}]",
                "secrets" => $"[{Secret.ToJsonString()}]",
                "record" => Secret.ToJsonString(),
                "swarm" or "update" => "{}",
                _ => "[]",
            };
            return new(HttpStatusCode.OK) { Content = new StringContent(json) };
        }

        private static string ToJson(Types.Service service) => JsonSerializer.Serialize(service, GoJson.TypeOf<Types.Service>());
    }

    private sealed class FakeHelper : IHelperConnection
    {
        private int _uploads;

        public List<Snapshot> Snapshots { get; } = [];

        public HelperAddress Address => new("helper", "key");

        public Task<TReply> AskAsync<TReply>(HelperRequest<TReply> request, HelperListener listener, CancellationToken cancellation) =>
            Task.FromResult((TReply)Answer(request));

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;

        private object Answer(HelperRequest request)
        {
            switch (request)
            {
                case HelperRequest.Inspect:
                    return new DiskReport(1 << 30, 0.1, [new("data", "directory", "fingerprint") { Bytes = 100 }]);
                case HelperRequest.Keep:
                    return "";
                case HelperRequest.OpenRepository:
                    return new RepositoryReport(RepositoryState.Open, "repository", [.. Snapshots]);
                case HelperRequest.Upload upload:
                    Snapshots.Add(new($"{++_uploads}", upload.Time, upload.Tags) { Size = 100 });
                    return new UploadReport(Snapshots[^1], 100);
                case HelperRequest.Forget forget:
                    Snapshots.RemoveAll(snapshot => forget.Snapshots.Contains(snapshot.Id));
                    return new Done();
                default:
                    return new Done();
            }
        }
    }
}
