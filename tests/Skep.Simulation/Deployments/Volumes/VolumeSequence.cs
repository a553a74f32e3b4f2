using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Engine;
using Skep.Volumes.Scheduling;
using Skep.Volumes.Storage;

namespace Skep.Simulation.Deployments.Volumes;

/// <summary>The life of an application's data: backups, moves and restores, with faults, and a user who follows advice.</summary>
internal sealed class VolumeSequence
{
    private const int Hosts = 4;
    private const int Steps = 8;
    private const int MaxAdvice = 6;

    private static readonly TimeSpan s_settling = TimeSpan.FromSeconds(30);

    private readonly int _seed;
    private readonly Random _random;
    private readonly EventLoop _loop = new();
    private readonly FaultCount _counts = new();
    private readonly SimulatedCluster _cluster;
    private readonly VolumeWorld _world;
    private readonly Application _app;
    private readonly VolumeFaults _faults;
    private readonly Violated _violated;
    private string _lastError = "";

    public VolumeSequence(int seed, VolumeMutant mutant, TextWriter? trace = null)
    {
        (_seed, _random) = (seed, new Random(seed));
        _cluster = new(_loop, new Random(_random.Next()), new Trace(_loop, trace), Hosts);
        mutant.Attach(_cluster);
        _violated = (invariant, message) =>
        {
            if (mutant.Counts(invariant))
                _loop.Fail(invariant, message);
        };
        _world = new(_cluster, Sequence.IsStock(seed), mutant, _violated);
        _app = new(_world);
        _faults = new(_world, _app, _counts);
    }

    private VolumeReferee Referee => _world.Referee;

    public SequenceResult Run()
    {
        _loop.RunToEnd(LiveAsync, TimeSpan.FromHours(6));
        return new(_seed, _loop.Failure, _loop.Now, _cluster.Trace.Hash, _counts) { Option = "--volumes" };
    }

    private async Task LiveAsync()
    {
        await _cluster.StartAsync();
        await _app.StartAsync();
        await _world.EnableBackupsAsync();
        await _loop.Delay(s_settling);
        await RunAsync($"volume backup --project {Application.Project}");
        if (_random.Next(3) == 0)
            _loop.Start(ScheduleAsync);
        for (var step = 0; step < Steps; step++)
        {
            var volume = Pick(Application.Volumes);
            if (_random.Next(4) == 0)
            {
                await _faults.StrikeDataAsync(volume);
            }
            else
            {
                var command = CommandFor(volume);
                _faults.PrepareFor(command);
                await RunAsync(command, _random.Next(2) == 0 ? _faults.StrikeDuring : null);
            }
            await _faults.RepairAsync();
            await FollowAdviceAsync();
        }
        Referee.CheckWrites();
    }

    private string CommandFor(string volume)
    {
        var (node, replace) = (Pick(_cluster.Hosts).Name, _random.Next(3) == 0 ? " --replace" : "");
        var kept = _world.Disks.Kept.Keys.Where(key => key.Volume == volume).ToList();
        var snapshots = _world.Storage.SnapshotsOf(volume);
        bool HasOldCopy(SimulatedHost host) => host.Volumes.GetValueOrDefault(volume) is { } copy && _world.Disks.Inspect(copy).IsOldCopy;
        return _random.Next(16) switch
        {
            < 5 => $"volume move {volume} {node}{replace}",
            5 => $"volume restore {volume}",
            6 => $"volume restore --project {Application.Project}",
            7 => $"volume restore {volume} --to {node}{replace}",
            8 when snapshots.Count > 0 => $"volume restore {volume} --snapshot {Pick(snapshots).Snapshot.ShortId}",
            9 when kept.Count > 0 && Pick(kept) is var copy => $"volume restore {volume} --snapshot {copy.Name} --to {copy.Host.Name}",
            10 => $"volume use {volume} {(_cluster.Hosts.FirstOrDefault(HasOldCopy)?.Name ?? node)}",
            11 when kept.Count > 0 && Pick(kept) is var copy => $"volume rm {volume} --snapshot {copy.Name} --node {copy.Host.Name}",
            12 => $"volume rm {volume} --node {node}",
            13 => $"volume backup --project {Application.Project}",
            _ => $"volume backup {volume}",
        };
    }

    /// <summary>Does what the last error and skep why say, until the services run and a backup succeeds.</summary>
    private async Task FollowAdviceAsync()
    {
        Referee.IsFollowingAdvice = true;
        var failed = new HashSet<string>();
        for (var round = 0; round < MaxAdvice; round++)
        {
            await _loop.Delay(s_settling);
            if (_app.Runs)
                Referee.ForbidOtherData(Application.Volumes);
            var advice = Advice.In($"{_lastError}\n{Advice.Why(_cluster)}", volume => !IsIntact(volume));
            if (advice.Count == 0 && _app.Runs && round > 0)
                break;
            // Nobody repeats what has failed while there is other advice. Any command ends the pause of a killed one.
            var command = advice.Except(failed).ToList() is [_, ..] untried ? Pick(untried)
                : advice.Count > 0 ? Pick(advice)
                : $"volume backup {Application.Volumes[round % Application.Volumes.Count]}";
            await RunAsync(command);
            if (_lastError.Length > 0)
                failed.Add(command);
        }
        await _loop.Delay(s_settling);
        if (!await RunsAgainAsync())
            _violated(Invariant.RunsAgain, $"a service does not run. The last error: {_lastError}. skep why: {Advice.Why(_cluster)}");
        Referee.ForbidOtherData(Application.Volumes);
        Referee.IsFollowingAdvice = false;
    }

    /// <summary>The scheduler may just have stopped them.</summary>
    private async Task<bool> RunsAgainAsync()
    {
        for (var wait = 0; wait < 60 && !_app.Runs; wait++)
            await _loop.Delay(TimeSpan.FromSeconds(3));
        return _app.Runs;
    }

    private async Task RunAsync(string command, Action<VolumeProcess>? fault = null)
    {
        var words = command.Split(' ');
        var volumes = words[2].StartsWith(Application.Project, StringComparison.Ordinal) ? _app.GroupOf(words[2]) : Application.Volumes;
        // Advice may replace only data that is not the good, current copy on a host that is up.
        if (words[1] is "restore" or "use" or "recover")
        {
            // That advice says what it does. It names a kept copy, or the node that the restore has left.
            var returns = _lastError.Split("To return to the former data: ") is [_, var ways] && ways.Contains(command);
            var isChosen = !Referee.IsFollowingAdvice || words.Contains("--snapshot") || returns;
            foreach (var volume in volumes.Where(volume => isChosen || !_app.GroupOf(volume).All(IsIntact)))
                Referee.AllowOtherData([volume]);
        }
        var process = new VolumeProcess(_world, command) { FaultAfter = fault is null ? 0 : _random.Next(1, 30), Fault = fault };
        await process.RunAsync((context, cancellation) => VolumeCommands.RunAsync(command, context, cancellation));
        Referee.CheckWrites();
        _lastError = process.Error;
        _counts.Add($"{words[0]} {words[1]}{(Referee.IsFollowingAdvice ? " by advice" : "")}: {process.Outcome}".ToLowerInvariant());
    }

    /// <summary>The scheduler is killed now and then, and its service starts it again.</summary>
    private async Task ScheduleAsync()
    {
        while (true)
        {
            var process = new VolumeProcess(_world, "volume schedule") { FaultAfter = _random.Next(1, 120), Fault = scheduler => scheduler.Kill() };
            await process.RunAsync(async (context, cancellation) =>
                await new BackupScheduler(context, await ClusterStorage.ReadAsync(context, cancellation)).RunAsync(cancellation));
            _counts.Add("restarts of the scheduler");
            await _loop.Delay(TimeSpan.FromSeconds(5));
        }
    }

    private bool IsIntact(string volume) =>
        Referee.CurrentOf(volume) is { IsDestroyed: false, Host.IsUp: true } copy && copy.Writes.Contains(SimulatedDisks.Bulk);

    private T Pick<T>(IReadOnlyList<T> items) => items[_random.Next(items.Count)];
}
