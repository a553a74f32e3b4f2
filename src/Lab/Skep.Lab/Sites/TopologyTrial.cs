using System.Diagnostics;
using Skep.Capacity;
using Skep.Docker;
using Skep.Lab.Experiments;

namespace Skep.Lab.Sites;

/// <summary>Runs a cluster with one topology, and cuts off each site with managers in turn.</summary>
/// <param name="outage">The shortest time for which a site is cut off.</param>
internal sealed class TopologyTrial(ExperimentPlan plan, ExperimentHost host, TimeSpan outage, Narrator narrator) : IDisposable
{
    private const string Service = "web";

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan RecoveryTimeout = TimeSpan.FromSeconds(30);

    private readonly SiteNetwork _network = host.Sites!;
    private readonly SiteLayout _layout = plan.Sites!;
    private readonly LabManagers _managers = LabManagers.Create(plan, host);
    private readonly SitePrediction _prediction = new(plan.Sites!, MeasuredCosts.Load().Costs.Disk, plan.Seed);
    private readonly SiteWrites _writes = new();
    private AgentsProcess? _agents;

    public async Task<List<SiteFigures>> RunAsync(CancellationToken cancellation)
    {
        await _managers.FormAsync(cancellation);
        narrator.Say($"{_layout.Managers.Name}: managers up", _layout.Managers.Describe(_layout.Map));
        _agents = AgentsProcess.Start(host.Network, host.Folder, plan, _managers.Addresses, await _managers.WorkerTokenAsync(cancellation));
        await UntilAsync(() => Task.FromResult(_agents.Report()?.Report.Joined == plan.Nodes), cancellation);
        await _managers.Api.CreateServiceAsync(Service, plan.Tasks, cancellation);
        await SettleAsync(cancellation);
        narrator.Say("all RUNNING", FormattableString.Invariant($"{plan.Tasks:#,##0} tasks on {plan.Nodes:#,##0} engines"));

        List<SiteFigures> rows = [await MeasureAsync(await LeaderAsync(_managers.Api, null, cancellation), null, cancellation)];
        foreach (var site in _layout.Managers.UsedSites)
            rows.Add(await LoseAsync(site, cancellation));
        return rows;
    }

    public void Dispose()
    {
        _agents?.Dispose();
        _managers.Dispose();
    }

    private static double? Seconds(TimeSpan? time) => time is { } known ? Math.Round(known.TotalSeconds, 2) : null;

    private static double? Round(double? milliseconds) => milliseconds is { } known ? Math.Round(known, 1) : null;

    private async Task<SiteFigures> LoseAsync(int site, CancellationToken cancellation)
    {
        var former = await LeaderAsync(_managers.Api, null, cancellation);
        var lostNodes = (await _managers.Api.NodesAsync(cancellation))
            .Where(node => node.Description.Engine.Labels?.GetValueOrDefault(AffinityRule.SiteLabel) == _layout.Map.Names[site])
            .Select(node => node.ID).ToHashSet();
        async Task<List<string>> ElsewhereAsync(SwarmApi manager) =>
            [.. (await manager.RunningTasksAsync(Service, cancellation)).Where(task => !lostNodes.Contains(task.NodeID)).Select(task => task.ID)];
        var before = await ElsewhereAsync(_managers.Api);
        var survivor = (SiteOf(former) != site ? former : _managers.All.FirstOrDefault(manager => SiteOf(manager) != site))?.Api;

        narrator.Say("site cut off", _layout.Map.Names[site]);
        _network.CutOff(site);
        var clock = Stopwatch.StartNew();
        var recovery = survivor is null ? null : await _writes.RecoveryAsync(survivor, RecoveryTimeout, cancellation);
        var row = await MeasureAsync(recovery is null ? null : await LeaderAsync(survivor!, site, cancellation), site, cancellation);
        TimeSpan? evacuated = null;
        await UntilAsync(async () =>
        {
            if (recovery is not null && evacuated is null && clock.Elapsed < outage && (await ElsewhereAsync(survivor!)).Count == plan.Tasks)
                evacuated = clock.Elapsed;
            return clock.Elapsed >= outage;
        }, cancellation);
        _network.CutOff(null);
        await SettleAsync(cancellation);
        narrator.Say("site is back", "all nodes are ready");

        return row with
        {
            RecoveryS = Seconds(recovery),
            PredictedRecoveryS = Seconds(_prediction.Recovery(SiteOf(former), site)),
            EvacuatedS = Seconds(evacuated),
            TasksDisplaced = before.Except(await ElsewhereAsync(_managers.Api)).Count(),
            WritesLost = await _writes.CountLostAsync(_managers.Api, cancellation),
        };
    }

    private async Task<SiteFigures> MeasureAsync(LabManager? leader, int? lost, CancellationToken cancellation) => new()
    {
        Topology = _layout.Managers.Name,
        Placement = _layout.Managers.Describe(_layout.Map),
        LostSite = lost is { } site ? _layout.Map.Names[site] : null,
        LeaderSite = leader is null ? null : _layout.Map.Names[SiteOf(leader)],
        PredictedQuorum = _prediction.HasQuorum(lost),
        WriteMs = leader is null ? null : Round(await _writes.MedianMillisecondsAsync(leader.Api, cancellation)),
        PredictedWriteMs = leader is null ? null : Round(_prediction.Write(SiteOf(leader), lost)?.TotalMilliseconds),
    };

    private int SiteOf(LabManager manager) => _layout.Managers.SiteOf(manager.Number - 1);

    private async Task<LabManager> LeaderAsync(SwarmApi asked, int? lost, CancellationToken cancellation)
    {
        LabManager? leader = null;
        await UntilAsync(async () =>
        {
            var address = await asked.LeaderAsync(cancellation);
            leader = _managers.All.FirstOrDefault(manager => manager.Address == address && SiteOf(manager) != lost);
            return leader is not null;
        }, cancellation);
        return leader!;
    }

    /// <summary>Waits until all managers and engines are connected, and all tasks run.</summary>
    private async Task SettleAsync(CancellationToken cancellation)
    {
        var since = DateTime.UtcNow;
        await _managers.WholeAsync(cancellation);
        await UntilAsync(async () => _agents!.Report() is var (report, writtenAt) && writtenAt > since && report.Connected == plan.Nodes
            && (await _managers.Api.NodesAsync(cancellation)).All(node => node.Status.State == NodeState.Ready)
            && (await _managers.Api.RunningTasksAsync(Service, cancellation)).Count == plan.Tasks, cancellation);
    }

    private async Task UntilAsync(Func<Task<bool>> isDone, CancellationToken cancellation)
    {
        for (; ; await Task.Delay(Poll, cancellation))
        {
            _managers.MustRun();
            _agents?.MustRun();
            try
            {
                if (await isDone())
                    return;
            }
            catch (CommandException)
            {
                // There may be no leader at the moment.
            }
        }
    }
}
