using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Users;
using Skep.Simulation.Deployments.Volumes;
using Skep.Simulation.Engine;
using Skep.Stacks.Engine;
using Skep.Volumes;

namespace Skep.Simulation.Deployments.Files;

/// <summary>A database lives in a single file, gets into a folder in spite of faults, and lives on there.</summary>
internal sealed class FileSequence
{
    private readonly int _seed;
    private readonly Random _random;
    private readonly EventLoop _loop = new();
    private readonly FaultCount _counts = new();
    private readonly FileMutant _mutant;
    private readonly SimulatedCluster _cluster;
    private readonly VolumeWorld _world;
    private readonly FileReferee _referee;
    private NotesFile _file = new();
    private bool _isKnown;

    public FileSequence(int seed, FileMutant mutant, TextWriter? trace = null)
    {
        (_seed, _random, _mutant) = (seed, new Random(seed), mutant);
        _cluster = new(_loop, new Random(_random.Next()), new Trace(_loop, trace));
        mutant.Attach(_cluster);
        _world = new(_cluster, IsStock, mutant, Violate);
        mutant.Journals = new(_cluster);
        _referee = new(_cluster, mutant.Journals, UsesWal, Violate);
    }

    private bool IsStock => _seed % 4 == 3;

    private bool UsesWal => _seed % 7 != 0;

    private string Volume => _file.DataFolder is null ? NotesFile.FileVolume : NotesFile.FolderVolume;

    public SequenceResult Run()
    {
        _loop.RunToEnd(LiveAsync, TimeSpan.FromHours(6));
        return new(_seed, _loop.Failure, _loop.Now, _cluster.Trace.Hash, _counts) { Option = "--files" };
    }

    private async Task LiveAsync()
    {
        await _cluster.StartAsync();
        await _world.EnableBackupsAsync();
        _referee.Start();
        await (_seed % 5 == 2 ? StartAfreshAsync() : StartAsFileAsync());
        for (var step = 0; step < 3; step++)
            await SettledAsync(LiveInFolderAsync());
    }

    /// <summary>A new project follows the advice of its refusal. Nobody watches its first start, which succeeds.</summary>
    private async Task StartAfreshAsync()
    {
        _isKnown = _mutant.AcceptsNewFiles;
        if ((await TryAsync("deploy")).Outcome == Outcome.Failed)
        {
            _file = _file with { DataFolder = "/d" };
            await TryAsync("deploy", killedAt: "created ");
        }
        await _loop.Delay(TimeSpan.FromSeconds(45));
        await SettledAsync(CrashAsync());
        await UpdateAsync();
    }

    private async Task StartAsFileAsync()
    {
        _isKnown = true;
        await SettledAsync(RunAsync("deploy"));
        for (var step = 0; step < 2; step++)
            await SettledAsync(LiveAsFileAsync());
        _file = _file with { DataFolder = Pick("/d", "/data"), Key = Pick("app", "app", "web") };
        switch (_random.Next(6))
        {
            case 0 or 1 or 2:
                await TryAsync("deploy", killedAfter: _random.Next(1, 14), isCtrlC: _random.Next(3) == 0);
                break;
            case 3 when _file.Key == "app":
                _file = _file with { Image = Pick(Registry.CrashesLater, Registry.Missing) };
                await TryAsync("deploy");
                _file = _file with { Image = Registry.Server };
                break;
            case 4 when _file.Key == "app":
                await TryAsync("deploy", killedAt: "updated ");
                await _loop.Delay(TimeSpan.FromSeconds(30));
                _cluster.Trace.Note("docker service rm");
                await _world.Api.SendAsync(new("DELETE", $"/services/{NotesFile.Name}_app", ""));
                break;
        }
        await _loop.Delay(_cluster.Between(0, 40));
        await SettledAsync(RunAsync("deploy"));
    }

    private async Task LiveAsFileAsync()
    {
        switch (_random.Next(4))
        {
            case 0:
                await UpdateAsync();
                await RunAsync("rollback");
                break;
            case 1:
                await (UsesWal ? TryAsync(MoveCommand()) : RunAsync(MoveCommand()));
                break;
            default:
                await BackUpAsync(mayFail: UsesWal);
                break;
        }
    }

    private Task LiveInFolderAsync() => _random.Next(5) switch
    {
        0 => BackUpAsync(mayFail: false),
        1 => CrashAsync(),
        2 => UpdateAsync(),
        3 => RunAsync(MoveCommand()),
        _ => TryAsync("rollback"),
    };

    private string MoveCommand() => $"volume move {Volume} {_cluster.Hosts.First(host => host != _referee.Running?.Host).Name}";

    private Task UpdateAsync()
    {
        _file = _file with { Setting = _file.Setting + 1 };
        return RunAsync("deploy");
    }

    private Task CrashAsync()
    {
        _cluster.Trace.Note("docker kill");
        var container = _referee.Running;
        container?.Kill();
        container?.Report();
        return Task.CompletedTask;
    }

    private async Task BackUpAsync(bool mayFail)
    {
        var (rows, task) = (_referee.Acknowledged.ToList(), _referee.Running);
        var backup = await TryAsync($"volume backup {Volume}");
        if (backup.Outcome != Outcome.Succeeded && (!mayFail || _referee.Running != task))
            Violate(Invariant.NoFlag, $"the backup has failed, and {(mayFail ? "stopped the service" : "need not")}: {backup.Error}");
        if (backup.Outcome == Outcome.Succeeded && rows.Except(_world.Storage.SnapshotsOf(Volume)[^1].Writes).FirstOrDefault() is { } row)
            Violate(Invariant.CurrentWrites, $"the backup has succeeded without {row}");
    }

    /// <summary>Gives the application time to look for its rows.</summary>
    private async Task SettledAsync(Task step)
    {
        await step;
        await _loop.Delay(TimeSpan.FromSeconds(20));
        if (_referee.Running is not { } container || _mutant.Journals.IsFrozen(container))
            Violate(Invariant.NoFlag, "the application does not run");
    }

    private async Task RunAsync(string command)
    {
        if (await TryAsync(command) is { Outcome: not Outcome.Succeeded } failed)
            Violate(Invariant.NoFlag, $"skep {command}: {failed.Error}");
    }

    /// <param name="killedAfter">The step after which the command is killed; 0 for none.</param>
    /// <param name="killedAt">The beginning of the line at which it is killed.</param>
    private async Task<VolumeProcess> TryAsync(string command, int killedAfter = 0, bool isCtrlC = false, string? killedAt = null)
    {
        VolumeProcess process = null!;
        process = new(_world, command)
        {
            FaultAfter = killedAfter,
            Fault = isCtrlC ? running => running.Interrupt() : running => running.Kill(),
            OnLine = line =>
            {
                // A user who has changed the mount as advised accepts no loss.
                if (line.Contains("are LOST", StringComparison.Ordinal) && _file.DataFolder is null && !_mutant.HidesWarnings)
                    _referee.GiveUpJournal();
                if (killedAt is not null && line.StartsWith(killedAt, StringComparison.Ordinal))
                    process.Kill();
            },
        };
        await process.RunAsync((context, cancellation) =>
        {
            var engine = new DeployEngine(context.Deploy);
            var options = new DeployOptions { Timeout = context.Timeout, Volumes = new VolumeAccess(context) };
            return command switch
            {
                "deploy" => engine.DeployAsync(_file.ToDeployment(_isKnown), options, cancellation),
                "rollback" => engine.RollBackAsync(NotesFile.Name, release: null, options, cancellation),
                _ => VolumeCommands.RunAsync(command, context, cancellation),
            };
        });
        _mutant.Journals.Thaw();
        var place = _file.DataFolder is null ? "file" : "folder";
        _counts.Add($"{place}: {string.Join(' ', command.Split(' ').Take(2))}: {process.Outcome}".ToLowerInvariant());
        return process;
    }

    private void Violate(string invariant, string message)
    {
        if (_mutant.Counts(invariant))
            _loop.Fail(invariant, message);
    }

    private T Pick<T>(params T[] items) => items[_random.Next(items.Length)];
}
