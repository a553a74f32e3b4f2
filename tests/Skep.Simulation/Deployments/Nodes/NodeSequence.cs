using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Users;
using Skep.Simulation.Engine;

namespace Skep.Simulation.Deployments.Nodes;

/// <summary>A cluster's life: it grows, shrinks and is upgraded, under a project of skep deploy and plain stacks.</summary>
internal sealed class NodeSequence
{
    private const int Hosts = 4;
    private const int Steps = 8;

    private static readonly TimeSpan s_settling = TimeSpan.FromSeconds(30);

    private readonly int _seed;
    private readonly Random _random;
    private readonly EventLoop _loop = new();
    private readonly FaultCount _counts = new();
    private readonly NodeMutant _mutant;
    private readonly SimulatedCluster _cluster;
    private readonly InMemoryApi _api;
    private readonly Provider _provider;
    private readonly PlainStacks _stacks;
    private readonly NodeReferee _referee;
    private NodeCommand _file = new(Hosts - 1);

    public NodeSequence(int seed, NodeMutant mutant, TextWriter? trace = null)
    {
        (_seed, _random, _mutant) = (seed, new Random(seed), mutant);
        _cluster = new(_loop, new Random(_random.Next()), new Trace(_loop, trace), Hosts);
        mutant.Attach(_cluster);
        _api = new(_cluster, Sequence.IsStock(seed));
        (_provider, _stacks) = (new(_cluster), new(_cluster, _api));
        _referee = new(_cluster, _provider, (invariant, message) =>
        {
            if (mutant.Counts(invariant))
                _loop.Fail(invariant, message);
        });
    }

    public SequenceResult Run()
    {
        var isDone = false;
        _loop.Start(async () =>
        {
            await LiveAsync();
            isDone = true;
        });
        if (!_loop.Run(TimeSpan.FromHours(3), () => isDone))
            _loop.Fail("commands end", "a node command still runs");
        return new(_seed, _loop.Failure, _loop.Now, _cluster.Trace.Hash, _counts) { Option = "--nodes" };
    }

    private async Task LiveAsync()
    {
        await _cluster.StartAsync();
        await RunAsync(_file);
        await RunAsync(_file with { Workers = _random.Next(Hosts) });
        if (_random.Next(3) == 0)
            await new SkepProcess(_cluster, _api, new(new Editor(_random).First()), new Mutant()).RunAsync();
        for (var step = 0; step < Steps; step++)
        {
            for (var changes = _random.Next(3); changes > 0; changes--)
                await (_random.Next(4) == 0 ? _stacks.StopAsync() : _stacks.CreateAsync());
            await _loop.Delay(s_settling);
            var workers = _provider.Workers.ToList();
            var worker = workers.Count == 0 ? null : workers[_random.Next(workers.Count)].Name;
            await RunAsync(_random.Next(8) switch
            {
                0 or 1 or 2 => _file with { Engine = _file.Engine + 1 },
                3 => _file with { Removes = worker },
                4 => _file with { Drains = _file.Drains is null ? worker : null },
                _ => _file with { Workers = _random.Next(Hosts) },
            });
        }
    }

    /// <summary>A dry run, and then the command. If that needs flags, the user mostly adds them, and else undoes the edit.</summary>
    private async Task RunAsync(NodeCommand command)
    {
        var dryRun = await ExecuteAsync(command with { IsDryRun = true });
        if (_random.Next(3) > 0)
            command = command with { Abandoned = dryRun.AtRisk };
        _referee.Begin(command);
        var run = await ExecuteAsync(command with { KilledAfter = _random.Next(3) == 0 ? _random.Next(1, 25) : 0 });
        _referee.CheckListed(dryRun, run);
        if (run.Outcome == Outcome.Killed)
        {
            await _loop.Delay(_cluster.Between(0, 60));
            run = await ExecuteAsync(command);
        }
        await _loop.Delay(s_settling);
        _referee.End(run, isSafe: dryRun.AtRisk.IsSubsetOf(command.Abandoned));
        if (run.Outcome == Outcome.Succeeded)
            _file = command with { Removes = null, Abandoned = new HashSet<string>() };
    }

    private async Task<NodeOutcome> ExecuteAsync(NodeCommand command)
    {
        var result = await new NodeProcess(_cluster, _api, _provider, command, _mutant).RunAsync();
        if (!command.IsDryRun)
            _counts.Add($"node command{(command.Abandoned.Count > 0 ? " with flags" : "")}: {result.Outcome}".ToLowerInvariant());
        return result;
    }
}
