using System.Globalization;
using Skep.Docker;
using Skep.Routes;
using Skep.View;
using Skep.View.Health;

namespace Skep.Sample;

/// <summary>The proxy, releases, backups and schedules of a made-up cluster.</summary>
public sealed partial class SampleCluster
{
    private readonly List<ConfigRow> _configs = [];
    private readonly List<DataService> _data = [];
    private readonly List<IReadOnlyDictionary<string, string>> _backups = [];
    private readonly List<ScheduleRow> _schedules = [];
    private readonly Dictionary<string, RequestCounts> _traffic = [];

    /// <summary>What the proxy's controller has last reported.</summary>
    public RouteProbes Probes { get; set; } = new(1, []) { At = Morning.AddSeconds(-2), OldestProbe = Morning.AddSeconds(-4) };

    protected override IReadOnlyList<ConfigRow> Configs =>
        [.. _configs, new(EdgeNames.Probes, Probes.ToLabels(), Morning), new(EdgeNames.Traffic, RouteTraffic.ToLabels(_traffic), Morning)];

    protected override IReadOnlyList<ScheduleRow> Schedules => _schedules;

    protected override IEnumerable<DataService> DataServices => _data;

    protected override IEnumerable<IReadOnlyDictionary<string, string>?> SecretLabels => _backups;

    protected override bool HasBackupScheduler => true;

    protected override DateTimeOffset? LastChange => Morning.AddMinutes(-7);

    public SampleCluster Proxy() =>
        Service(EdgeNames.Edge, "skep:3", _nodes.Count(node => node.TakesTasks()), stack: EdgeNames.Stack, cpus: 0, megabytes: 0)
            .Change(EdgeNames.Edge, edge =>
            edge with { Ports = [PublishedPort.Parse("host:80->8080/tcp"), PublishedPort.Parse("host:443->8443/tcp")] })
            .Service(EdgeNames.Control, "skep:3", 1, stack: EdgeNames.Stack, cpus: 0, megabytes: 0);

    /// <summary>An HTTPS route with a valid certificate.</summary>
    public SampleCluster Route(string service, string host, long requests = 0, long errors = 0)
    {
        _traffic[service] = new(requests, errors, 0);
        var certificate = new Dictionary<string, string>();
        new KeptCertificate(host, Morning.AddDays(-20), Morning.AddDays(70), "letsencrypt").Write(certificate);
        _configs.Add(new($"{EdgeNames.Stack}_{host}", certificate, Morning));
        return Change(service, row => row with { Labels = new Dictionary<string, string> { [RouteLabels.Ports] = $"{host}:8000/https" } });
    }

    /// <summary>The hostname has a certificate of an internal CA whose root has changed.</summary>
    public SampleCluster NewRoot(string host, double hoursAgo)
    {
        var certificate = new Dictionary<string, string>();
        new KeptCertificate(host, Morning.AddHours(-hoursAgo), Morning.AddDays(80), KeptCertificate.Internal).Write(certificate);
        _configs.RemoveAll(config => config.Name == $"{EdgeNames.Stack}_{host}");
        _configs.AddRange([new($"{EdgeNames.Stack}_{host}", certificate, Morning), new($"{EdgeNames.Stack}_ca", RootChange.LabelsOf(Morning.AddHours(-hoursAgo)), Morning)]);
        return this;
    }

    public SampleCluster FailedOrder(string host, string failure)
    {
        var order = new Dictionary<string, string>();
        new CertificateOrder(host, 3, Morning.AddHours(-2), Morning.AddHours(1), failure).Write(order);
        _configs.Add(new($"{EdgeNames.Stack}_order-{host}", order, Morning));
        return this;
    }

    /// <summary>The next release of a project, with the services that it has now.</summary>
    /// <param name="more">A further label of the release, without its prefix.</param>
    public SampleCluster Release(
        string project, double hoursAgo, string user = "ada@laptop", string outcome = "succeeded", (string Key, string Value)? more = null)
    {
        var number = _configs.Count(config => config.Labels.GetValueOrDefault(RecordLabels.Project) == project) + 1;
        var services = _services.FindAll(service => service.Stack == project && !service.IsJob);
        var labels = new Dictionary<string, string>
        {
            [RecordLabels.Kind] = RecordLabels.Release,
            [RecordLabels.Project] = project,
            [RecordLabels.ReleaseNumber] = number.ToString(CultureInfo.InvariantCulture),
            [$"{RecordLabels.ReleaseNumber}.outcome"] = outcome,
            [$"{RecordLabels.ReleaseNumber}.action"] = "deploy",
            [$"{RecordLabels.ReleaseNumber}.previous"] = (number - 1).ToString(CultureInfo.InvariantCulture),
            [$"{RecordLabels.ReleaseNumber}.user"] = user,
            [$"{RecordLabels.ReleaseNumber}.time"] = $"{Morning.AddHours(-hoursAgo):O}",
            [$"{RecordLabels.ReleaseNumber}.commit"] = (0x3f9a1c7L * number % 0xfffffff).ToString("x7", CultureInfo.InvariantCulture),
            [$"{RecordLabels.ReleaseNumber}.services"] = string.Join(' ', services.Select(service => service.Name)),
            [$"{RecordLabels.ReleaseNumber}.schedules"] =
                string.Join(' ', _services.Where(service => service.Stack == project && service.IsScheduled).Select(service => service.Name)),
            [$"{RecordLabels.ReleaseNumber}.hosts"] = string.Join(' ', services.SelectMany(service => service.Labels.Values).Select(route => route.Split(':')[0])),
        };
        if (more is var (key, value))
            labels[$"{RecordLabels.ReleaseNumber}.{key}"] = value;
        _configs.Add(new($"{project}.release-{number}", labels, Morning.AddHours(-hoursAgo)));
        return this;
    }

    /// <param name="hoursAgo">Of its last backup.</param>
    /// <param name="isScheduled">Otherwise it is backed up by hand.</param>
    /// <param name="failure">Of a later backup.</param>
    public SampleCluster Volume(string service, string volume, double hoursAgo, bool isScheduled = true, string? failure = null)
    {
        var row = _services.Find(other => other.Name == service)!;
        var labels = new Dictionary<string, string>(row.Labels);
        var backup = new Dictionary<string, string>
        {
            [VolumeLabels.Backup] = volume,
            [VolumeLabels.Repository] = $"s3:https://s3.example.com/backups/{volume}",
            [VolumeLabels.Saved] = $"{Morning.AddHours(-hoursAgo):O}",
            [VolumeLabels.Size] = "4831838208",
            [VolumeLabels.Verified] = $"{Morning.AddDays(-3):O}",
        };
        if (failure is not null)
            backup[VolumeLabels.Failure] = $"{new BackupFailure(Morning, failure)}";
        if (isScheduled)
            (labels[VolumeLabels.Policy], backup[VolumeLabels.Due]) = ("daily", $"{Morning.AddHours(24 - hoursAgo):O}");
        _data.Add(new(row.Id, service, labels, [volume], [$"node.id=={_tasks[row.Id].Select(task => task.NodeId).FirstOrDefault() ?? _nodes[0].Id}"]));
        _backups.Add(backup);
        return this;
    }

    public SampleCluster Replicated(string volume, string owner, string standby, ReplicationState state = ReplicationState.InSync)
    {
        string IdOf(string name) => _nodes.Find(node => node.Name == name)!.Id;
        var record = new VolumeRecord(volume, volume, IdOf(owner), owner);
        var status = new ReplicationStatus(state, 20L << 30, IdOf(standby), standby) { Percent = 40 };
        _configs.Add(new(record.ConfigName, record.ToLabels().Concat(status.ToLabels()).ToDictionary(), Morning));
        return this;
    }

    /// <param name="failure">Of its last run; empty if it succeeded.</param>
    /// <param name="odd">The tasks of a run that has blocked the next one.</param>
    public SampleCluster Job(string name, string stack, string failure = "", (string State, string Error, int Count)[]? odd = null)
    {
        Service(name, "registry.example.com/jobs:2", 0, stack: stack, odd: odd).Change(name, row => row with
        {
            Mode = "replicated-job",
            IsScheduled = true,
            Labels = new Dictionary<string, string> { ["skep.schedule"] = "30 2 * * *" },
        });
        var night = Morning.AddHours(-7).AddMinutes(-11);
        _schedules.Add(new(_services[^1].Id, name, "30 2 * * *")
        {
            Next = night.AddDays(1),
            Succeeded = failure.Length == 0 ? night : night.AddDays(-1),
            Failed = failure.Length == 0 ? null : night,
            Failure = failure,
            Started = odd is null ? null : Morning.AddMinutes(-1),
            Skipped = odd is null ? 0 : 1,
        });
        return this;
    }

    /// <param name="change">Returns null to remove it.</param>
    public SampleCluster Change(string service, Func<ServiceRow, ServiceRow?> change)
    {
        var index = _services.FindIndex(row => row.Name == service);
        if (change(_services[index]) is { } changed)
            _services[index] = changed;
        else
            _services.RemoveAt(index);
        return this;
    }

    /// <summary>The node is down, and its tasks run on the next one, except for its proxy.</summary>
    public SampleCluster Lost(string name)
    {
        var index = _nodes.FindIndex(node => node.Name == name);
        var (lost, next) = (_nodes[index], _nodes[(index + 1) % _nodes.Count]);
        _nodes[index] = lost with { State = NodeState.Down };
        foreach (var (service, tasks) in _tasks)
        {
            _tasks[service] = tasks.ConvertAll(task => task.NodeId != lost.Id ? task
                : task.Service == EdgeNames.Edge ? task with { DesiredState = TaskState.Shutdown }
                : task with { NodeId = next.Id, Node = next.Name });
        }
        return Change(EdgeNames.Edge, edge => edge with { Running = edge.Running - 1, Wanted = edge.Wanted - 1 });
    }

    /// <summary>Its first task is new, and the one before it has ended on another node.</summary>
    public SampleCluster Replaced(string service, DateTimeOffset at, TaskState formerState)
    {
        var id = _services.Single(row => row.Name == service).Id;
        var (task, node) = (_tasks[id][0], _nodes.First(node => node.Id != _tasks[id][0].NodeId));
        var former = task with { Id = NewId("t"), NodeId = node.Id, State = formerState, DesiredState = TaskState.Shutdown, Since = at };
        _tasks[id] = [task with { Created = at, Since = at }, former, .. _tasks[id].Skip(1)];
        return this;
    }

    public SampleCluster Restarted(string service, DateTimeOffset at) => ChangeTasks(service, task => task with { Since = at });

    public SampleCluster ChangeTasks(string service, Func<TaskRow, TaskRow> change)
    {
        var id = _services.Single(row => row.Name == service).Id;
        _tasks[id] = [.. _tasks[id].Select(change)];
        return this;
    }

    protected override Addresses ReadAddresses(string suffix) => new(
        _services.Where(service => Addresses.AreIn(service.Labels))
            .Select(service => new EdgeService(service.Id, service.Name, service.Labels, IsReachable: true, service.Running, service.Wanted) { Version = 1 }),
        Configs.Select(config => config.Labels), Time);
}
