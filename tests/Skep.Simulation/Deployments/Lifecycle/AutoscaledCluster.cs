using Skep.Errands.Load;
using Skep.Hosts;
using Skep.Leader.Rebalancing;
using Skep.Operations;
using Skep.Operations.Autoscaling;
using Skep.Operations.Clusters;
using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Engine;
using Skep.Stacks;

namespace Skep.Simulation.Deployments.Lifecycle;

/// <summary>A service's reservations, for each of its tasks.</summary>
internal sealed record SizedService(string Name, double Cpus, double GiB)
{
    public int MonitorSeconds { get; init; } = 5;
}

/// <summary>A drained manager and a group of 2 to 16 workers, under the real skep apply --watch and the real leader.</summary>
internal sealed class AutoscaledCluster
{
    public const double MachineCpus = 4;
    public const double MachineGiB = 8;

    private const int MaxMachines = 16;

    private readonly Releases _releases = new();

    public AutoscaledCluster(int seed)
    {
        var machines = Enumerable.Range(1, MaxMachines).Select(number => $"{Datacenter.Group}{number}");
        Cluster = new(Loop, new Random(seed), new Trace(Loop, null), ["h1", .. machines]);
        Cluster.Errands = [new EmptyNodes(new NoAgents(), Cluster.Clock.ForProcess(() => true))];
        Datacenter = new(Cluster, (invariant, message) => Loop.Fail(invariant, message));
        Datacenter.Servers[0].IsOn = true;
        Cloud = new(Datacenter);
    }

    public EventLoop Loop { get; } = new();

    public SimulatedCluster Cluster { get; }

    public Datacenter Datacenter { get; }

    public Cloud Cloud { get; }

    public TimeSpan Idle { get; init; } = TimeSpan.FromMinutes(1);

    public bool Consolidates { get; init; } = true;

    public bool Packs { get; init; }

    private HostRequest Options => new(_releases.ClusterFile) { Packages = _releases.FolderOf(SystemImage.Version) };

    /// <summary>Creates the cluster, and runs a story on it.</summary>
    /// <returns>The first violation.</returns>
    public Violation? Run(TimeSpan limit, Func<Task> story)
    {
        using var releases = _releases;
        var hasEnded = false;
        Loop.Start(async () =>
        {
            await CreateAsync();
            await story();
            hasEnded = true;
        });
        if (!Loop.Run(limit, () => hasEnded))
            Loop.Fail("commands end", "the story has not ended");
        return Loop.Failure;
    }

    public void StartWatch(CancellationToken cancellation = default) => Loop.Start(() => RunAsync(async context =>
    {
        try
        {
            await new NodeAutoscaler(context, Options, ClusterFile.Open(Options.File), _ => { }).RunAsync(cancellation);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            Cluster.Trace.Note("the watch is interrupted");
        }
    }));

    /// <summary>Edits cluster.yaml, and runs skep apply.</summary>
    public Task ApplyAsync(Func<string, string> edit)
    {
        File.WriteAllText(Options.File, edit(File.ReadAllText(Options.File)));
        var request = ApplyRequest.Of(Options, ClusterFile.Open(Options.File), []);
        return RunAsync(async context => (await ApplyOperation.RunAsync(context, request, default)).ThrowIfFailed());
    }

    public async Task<IReadOnlyList<ConsolidationRow>> DryRunAsync()
    {
        IReadOnlyList<ConsolidationRow> rows = [];
        await RunAsync(async context =>
            rows = await ConsolidationPreview.RunAsync(context, Options, ClusterFile.Open(Options.File), default));
        return rows;
    }

    /// <summary>Creates the service if it is new.</summary>
    public async Task ScaleAsync(SizedService service, int replicas)
    {
        var (cpus, memory) = ((long)(service.Cpus * 1e9), (long)(service.GiB * (1 << 30)));
        var path = Cluster.FindService(service.Name) is { } present
            ? $"/services/{present.Id}/update?version={present.Meta.Version.Index}"
            : "/services/create";
        var response = await Datacenter.Api.SendAsync(new("POST", path, $$"""
            {
              "Name": "{{service.Name}}",
              "Mode": { "Replicated": { "Replicas": {{replicas}} } },
              "UpdateConfig": { "Parallelism": 1, "Monitor": {{service.MonitorSeconds}}000000000 },
              "TaskTemplate": {
                "ContainerSpec": { "Image": "{{Registry.Server}}:1" },
                "Resources": { "Reservations": { "NanoCPUs": {{cpus}}, "MemoryBytes": {{memory}} } }
              }
            }
            """));
        if (!response.IsSuccess)
            Loop.Fail("commands succeed", response.Body);
    }

    public int RunningOf(SizedService service) =>
        Cluster.Containers.Count(container => container is { IsRunning: true, IsWanted: true } && container.Service == service.Name);

    public async Task RunAsync(Func<OperationContext, Task> operation)
    {
        var process = new OperatorProcess(Datacenter, Cloud, new(), new());
        if (await process.RunAsync(operation) != Users.Outcome.Succeeded)
            Loop.Fail("commands succeed", process.Message);
    }

    private async Task CreateAsync()
    {
        await Cluster.StartLeaderAsync();
        var manager = new HostSpec(Datacenter.Servers[0].Target, HostRole.Manager) { Availability = "drain" };
        File.WriteAllText(Options.File, ClusterFile.Write(new() { Name = "day", Hosts = [manager] }) + $"""
            machines: skep-day-1
            private-network: false
            packing: {Packs}
            workers:
              name: {Datacenter.Group}
              driver: digitalocean
              count: 2
              max: {MaxMachines}
              idle: {Idle.TotalSeconds:0}s
              consolidate: {Consolidates}

            """);
        await ApplyAsync(text => text);
    }

    private sealed class NoAgents : ILoadSource
    {
        public Task<IReadOnlyDictionary<string, Amount>> UsageAsync(State.StateStore store, CancellationToken cancellation) =>
            Task.FromResult<IReadOnlyDictionary<string, Amount>>(new Dictionary<string, Amount>());

        public Task<IReadOnlyDictionary<string, double>> RequestsAsync(State.StateStore store, CancellationToken cancellation) =>
            throw new NotSupportedException();

        public Task<double> AskAsync(Leader.Scaling.LoadTarget target, CancellationToken cancellation) => throw new NotSupportedException();
    }
}
