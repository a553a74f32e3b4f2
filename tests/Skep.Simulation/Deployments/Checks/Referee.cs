using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Users;

namespace Skep.Simulation.Deployments.Checks;

/// <summary>Runs commands, and calls each check at its moment.</summary>
internal sealed class Referee
{
    private readonly SimulatedCluster _cluster;
    private readonly InMemoryApi _api;
    private readonly Mutant _mutant;
    private readonly Violated _violated;
    private readonly List<Command> _commands = [];
    private readonly HashSet<string> _everMounted = [];
    private readonly LeftVolumes _left = new();

    /// <summary>The runs of jobs that a command has begun only to stop them, by service ID and iteration.</summary>
    private readonly Dictionary<(string Service, ulong Iteration), Command> _emptyRuns = [];
    private readonly DataWatch _data;
    private readonly PlanChecks _plans;
    private readonly OutcomeChecks _outcomes;
    private Command? _lastWriter;

    public Referee(SimulatedCluster cluster, InMemoryApi api, Mutant mutant, Violated violated)
    {
        (_cluster, _api, _mutant, _violated) = (cluster, api, mutant, violated);
        Releases = new(cluster, _commands);
        _data = new(cluster, violated);
        _plans = new(_data, violated);
        _outcomes = new(cluster, Releases, violated);
        cluster.ContainerStarting += _data.Starting;
        cluster.ContainerStarting += CheckStart;
        cluster.ConfigCreated += Releases.ConfigCreated;
    }

    public ReleaseLog Releases { get; }

    public IReadOnlyList<Command> Commands => _commands;

    /// <summary>Whether docker stack rm has deleted secrets that releases refer to.</summary>
    public bool HasRemovedStack { get; set; }

    /// <param name="isRepeated">Whether the same file has just been deployed.</param>
    public async Task RunAsync(Command command, bool isRepeated = false)
    {
        _commands.Add(command);
        command.Name = $"c{_commands.Count}";
        Observe(command);
        _cluster.Trace.Note($"{command} {command.Target}");
        _data.Began(command);

        var process = new SkepProcess(_cluster, _api, command, _mutant);
        process.PlanShown += () =>
        {
            Observe(command);
            _plans.CheckShown(command);
        };
        process.Locked += () => Observe(command);
        process.ServiceWritten += write => CheckWrite(command, write);
        await process.RunAsync();

        var now = new Snapshot(_cluster);
        if (command is { HasRival: true, Outcome: Outcome.Refused })
            Observe(command);
        if (isRepeated)
            _plans.CheckRepeated(command, now);
        _outcomes.Check(command, now);
        _plans.CheckEnded(command, now);
        _data.Ended(command);
        Releases.AdoptDigests(command, now.Specs);
        if (command is { IsDryRun: false, Outcome: not Outcome.Refused })
        {
            _everMounted.UnionWith(MountedBy(command));
            _left.Note(command);
        }
    }

    /// <summary>For a killed command's project that no problem names.</summary>
    public void CheckWhole(Command killed)
    {
        var now = new Snapshot(_cluster);
        var isDeployed = Releases.CurrentCommand == killed;
        var differences = now.NamesWith(killed.Before.Specs)
            .Select(name => now.SpecDifference(name, killed.Before.Specs.Find(name), leavesJobs: true)).OfType<string>();
        if (!isDeployed && differences.FirstOrDefault() is { } difference)
            _violated(Interruptions.Promise.WholeOrNamed, $"after {killed}: {difference}");
    }

    private static IEnumerable<string> MountedBy(Command command) =>
        command.Target.Services.Select(service => service.Volume).OfType<string>();

    private void Observe(Command command)
    {
        var earlier = command.Before is null ? null : command.Expected;
        command.Before = new(_cluster);
        if (command.File is { } file)
            command.Target = command.IsRollback ? file : new(file.Services.ConvertAll(WithDigest));
        var rivals = _commands.Where(other => other != command && other.Outcome == Outcome.Running);
        command.Expected = Expectation.Of(command, _cluster, _data,
            _everMounted.Concat(rivals.SelectMany(MountedBy)).ToHashSet());
        command.Expected.AtRisk.UnionWith(_left.SuccessorsFor(command));
        if (command.File is null)
            command.Expected.Obstacle = "there is no release to restore";
        if (command.IsRollback && HasRemovedStack
            && command.Target.Services.Exists(service => service.Task.Secret is not null))
            command.Expected.Obstacle = "docker stack rm has deleted its secrets";
        if (earlier is not null)
            command.Expected.Widen(earlier);
    }

    /// <summary>
    /// A deploy runs the digest that the registry has now. If that cannot be reached, the recorded one stays.
    /// </summary>
    private ServiceShape WithDigest(ServiceShape service)
    {
        var recorded = Releases.Current?.Find(service.Name)?.Task;
        var digest = _cluster.Registry.IsReachable ? _cluster.Registry.DigestOf(service.Task.Tag)
            : recorded?.Tag == service.Task.Tag ? recorded.Digest
            : null;
        return service with { Task = service.Task with { Digest = digest } };
    }

    private void CheckWrite(Command command, ServiceWrite write)
    {
        if (command.ServiceWrites.Count > 0 && _lastWriter != command)
            _violated(Invariant.OneClient,
                $"{command} changes {write.Name} after {_lastWriter} has begun to change the project");
        _lastWriter = command;
        if (write.Result is not { IsJob: true } job)
            return;
        // Every write of a job begins a run. CheckStart verifies that an empty one starts no container.
        if (write.EmptyRun is { } run)
        {
            _emptyRuns[run] = command;
            return;
        }
        var isAsked = !command.IsRollback && command.Target.Find(job.Name)?.Accepts(job) == true
            && !command.ServiceWrites.Exists(earlier => earlier.Name == job.Name && earlier is { Result: not null, EmptyRun: null });
        if (!isAsked)
            _violated(Invariant.NoJobAgain, $"{command} starts {job}");
    }

    private void CheckStart(Container container)
    {
        if (container.Task.Spec is { JobIteration: { } iteration } task
            && _emptyRuns.TryGetValue((task.ServiceId, iteration), out var command))
            _violated(Invariant.NoJobAgain, $"{command} starts {container} by stopping its job");
    }
}
