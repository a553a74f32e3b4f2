using Skep.Simulation.Deployments.Checks;
using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Interruptions;
using Skep.Simulation.Deployments.Users;
using Skep.Simulation.Engine;

namespace Skep.Simulation.Deployments;

/// <param name="Counts">How often each kind of step and outcome occurred.</param>
internal sealed record SequenceResult(int Seed, Violation? Failure, TimeSpan Simulated, ulong TraceHash, FaultCount Counts)
{
    /// <summary>The option that chooses its kind; null for deployments.</summary>
    public string? Option { get; init; }
}

/// <summary>One application's life: a random sequence of edits, deploys, rollbacks, docker commands and faults.</summary>
internal sealed class Sequence
{
    private const int Steps = 8;

    private static readonly TimeSpan s_limit = TimeSpan.FromHours(3);

    private readonly int _seed;
    private readonly Random _random;
    private readonly EventLoop _loop = new();
    private readonly FaultCount _counts = new();
    private readonly SimulatedCluster _cluster;
    private readonly Referee _referee;
    private readonly SimulatedRecovery _leader;
    private readonly PlainDocker _docker;
    private readonly NodeFaults _nodes;
    private readonly Editor _editor;
    private ComposeFile _file;

    public Sequence(int seed, Mutant? mutant = null, TextWriter? trace = null)
    {
        (_seed, _random) = (seed, new Random(seed));
        _cluster = new(_loop, new Random(_random.Next()), new Trace(_loop, trace));
        mutant ??= new Mutant();
        mutant.Attach(_cluster);
        var api = new InMemoryApi(_cluster, IsStock(seed));
        _referee = new(_cluster, api, mutant, (invariant, message) =>
        {
            if (mutant.Counts(invariant))
                _loop.Fail(invariant, message);
        });
        _leader = new(_cluster, api) { IsEnabled = false };
        _docker = new(_cluster, api);
        _nodes = new(_cluster, _docker, _counts);
        _editor = new(_random);
        _file = _editor.First();
    }

    /// <summary>
    /// Odd seeds run without the scheduler's enforcement, and so without docker commands that change services.
    /// </summary>
    public static bool IsStock(int seed) => seed % 2 != 0;

    public SequenceResult Run()
    {
        var isDone = false;
        _loop.Start(async () =>
        {
            await LiveAsync();
            isDone = true;
        });
        if (!_loop.Run(s_limit, () => isDone))
            _loop.Fail("commands end", $"{_referee.Commands[^1]} still runs");
        foreach (var command in _referee.Commands)
        {
            var kind = command.IsRollback ? "rollback" : command.IsDryRun ? "dry run" : "deploy";
            _counts.Add($"{kind}: {command.Outcome}".ToLowerInvariant());
        }
        return new(_seed, _loop.Failure, _loop.Now, _cluster.Trace.Hash, _counts);
    }

    private async Task LiveAsync()
    {
        await _cluster.StartAsync();
        await DeployAsync(_random.Next(2) == 0 ? _file : _editor.Edit(_file));
        for (var step = 0; step < Steps; step++)
        {
            await _loop.Delay(_cluster.Between(0, _random.Next(2) == 0 ? 1 : 30));
            await StepAsync();
            if (_random.Next(3) == 0)
                await _nodes.RepairAsync();
        }
        await _nodes.RepairAsync();
        await DeployAsync(_file);
    }

    private Task StepAsync() => _random.Next(20) switch
    {
        0 or 1 => RunAsync(Disturbed(_editor.Break(_editor.Edit(_file)))),
        2 or 3 or 4 => RollBackAsync(),
        5 or 6 => RaceAsync(),
        7 or 8 => _nodes.BreakAsync(),
        9 => RemoveStackAsync(),
        10 => ChangeRegistryAsync(),
        11 => LoseNodeDuringDeployAsync(),
        12 or 13 or 14 when !IsStock(_seed) => ChangeServiceAsync(),
        _ => DeployAsync(_editor.Edit(_file)),
    };

    /// <summary>Deploys an edit. The user keeps it unless it is refused or fails.</summary>
    private async Task DeployAsync(ComposeFile file)
    {
        if (_random.Next(8) == 0)
            await _referee.RunAsync(new(file) { IsDryRun = true });
        var command = await RunAsync(Disturbed(file));
        if (command.Outcome is not (Outcome.Refused or Outcome.Failed))
            _file = file;
        if (command is { Outcome: Outcome.Succeeded, IsDisturbed: false, Expected.Obstacle: null } && _random.Next(2) == 0)
        {
            _counts.Add("second deploys");
            await _referee.RunAsync(new(file), isRepeated: true);
        }
    }

    /// <summary>Runs a command. If it asks for --abandon-volume, the user mostly agrees.</summary>
    private async Task<Command> RunAsync(Command command)
    {
        await _referee.RunAsync(command);
        if (command.Outcome == Outcome.Killed && !IsStock(_seed) && _referee.Commands.Count % 3 != 0)
            await LeaveToLeaderAsync(command);
        if (OutcomeChecks.FlagsAskedBy(command) is not [_, ..] volumes || _random.Next(3) == 0)
            return command;
        _counts.Add("abandoned volumes");
        return await RunAsync(command.Abandoning(volumes));
    }

    /// <summary>Nobody repeats the killed command. The referee of other commands would not expect the leader to act beside them.</summary>
    private async Task LeaveToLeaderAsync(Command killed)
    {
        var notes = _leader.Notes.Count;
        _leader.BeginTerm();
        _leader.IsEnabled = true;
        await _loop.Delay(TimeSpan.FromMinutes(2));
        if (!_leader.IsBusy && _leader.ProblemsOf(ComposeFile.Stack).Count == 0)
            _referee.CheckWhole(killed);
        while (_leader.IsBusy)
            await _loop.Delay(TimeSpan.FromSeconds(5));
        await _loop.Delay(TimeSpan.FromSeconds(1));
        _leader.IsEnabled = false;
        foreach (var note in _leader.Notes.Skip(notes))
            _counts.Add($"killed, and {note.What}");
    }

    private Command Disturbed(ComposeFile? file, bool isRollback = false, int? to = null)
    {
        var (fault, write) = (_random.Next(12), _random.Next(1, 13));
        return new(file)
        {
            IsRollback = isRollback,
            To = to,
            KilledAfter = fault < 2 ? write : 0,
            Lost = fault is >= 2 and < 7 ? LostWrite.Draw(_random, write) : null,
        };
    }

    private async Task RollBackAsync()
    {
        var releases = _referee.Releases;
        int? to = releases.Successful is [_, ..] numbers && _random.Next(2) == 0
            ? numbers[_random.Next(numbers.Count)]
            : null;
        var file = (to ?? releases.DefaultRollback()) is { } number ? releases.FileOf(number) : null;
        await RunAsync(Disturbed(file, isRollback: true, to));
    }

    private async Task RaceAsync()
    {
        _counts.Add("two clients at once");
        var edited = _editor.Edit(_file);
        var first = Disturbed(_random.Next(4) == 0 ? _editor.Break(edited) : edited);
        var second = new Command(_editor.Edit(_file));
        first.HasRival = second.HasRival = true;
        var running = _referee.RunAsync(first);
        await _loop.Delay(_cluster.Between(0, _random.Next(2) == 0 ? 0.05 : 10));
        await _referee.RunAsync(second);
        await running;
        if (second.Outcome == Outcome.Succeeded)
            _file = second.File!;
    }

    private async Task LoseNodeDuringDeployAsync()
    {
        var command = new Command(_editor.Edit(_file)) { IsDisturbed = true };
        var running = _referee.RunAsync(command);
        await _loop.Delay(_cluster.Between(0, 8));
        await _nodes.PowerOffAsync();
        await running;
    }

    private async Task RemoveStackAsync()
    {
        _counts.Add("docker stack rm");
        _referee.HasRemovedStack = true;
        await _docker.RemoveStackAsync();
    }

    private Task ChangeServiceAsync()
    {
        _counts.Add("docker service commands");
        return _docker.ChangeServiceAsync();
    }

    private async Task ChangeRegistryAsync()
    {
        var tag = _file.Services[_random.Next(_file.Services.Count)].Task.Tag;
        _cluster.Registry.Push(tag);
        _cluster.Registry.IsReachable = _random.Next(2) == 0;
        _cluster.Trace.Note(
            $"the tag {tag} moves{(_cluster.Registry.IsReachable ? "" : ", and the registry is unreachable")}");
        _counts.Add("moved tags");
        await DeployAsync(_random.Next(2) == 0 ? _file : _editor.Edit(_file));
        _cluster.Registry.IsReachable = true;
    }
}
