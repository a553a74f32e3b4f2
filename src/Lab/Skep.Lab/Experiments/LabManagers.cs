namespace Skep.Lab.Experiments;

/// <summary>The managers of an experiment, which form one cluster.</summary>
internal sealed class LabManagers : IDisposable
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);

    private readonly List<LabManager> _all;
    private LabManager? _leader;
    private LabManager? _down;

    private LabManagers(List<LabManager> all) => _all = all;

    public IReadOnlyList<LabManager> All => _all;

    public IEnumerable<string> Addresses => _all.Select(m => m.Address);

    /// <summary>The sum of all managers' costs. For the memory it is the maximum.</summary>
    public ManagerCosts Costs => _all.Select(m => m.Costs).Aggregate((a, b) => a + b);

    /// <summary>The manager that clients ask. It is not the leader, as most managers are not, and it is not killed. With one manager, it is that one.</summary>
    public SwarmApi Api => (_all.Find(m => m != _leader) ?? _all[0]).Api;

    /// <exception cref="CommandException">The managers' program was not found.</exception>
    public static LabManagers Create(ExperimentPlan plan, ExperimentHost host)
    {
        var (program, limits) = (Program(plan.Peer), new CpuLimits(host.Network.Name, plan.ManagerCpus));
        LabManager Manager(int number)
        {
            var own = Path.Combine(host.Folder, SwarmApi.Numbered("manager", number));
            return plan.Peer == Peer.Skep
                ? new SkepdManager(host.AddressOf(number), own, number, program) { Limit = limits.PrefixOf(number) }
                : new DockerdManager(host.AddressOf(number), own, number, program) { Limit = limits.PrefixOf(number) };
        }
        return new LabManagers([.. Enumerable.Range(1, plan.Managers).Select(Manager)]);
    }

    /// <summary>Starts the managers and makes them one cluster, which has a leader and runs no tasks on its managers.</summary>
    /// <exception cref="CommandException">A manager ended or refused.</exception>
    public async Task FormAsync(CancellationToken cancellation)
    {
        await Task.WhenAll(_all.Select(m => m.StartAsync(cancellation)));
        var first = _all[0];
        try
        {
            await first.Api.InitAsync(first.Address, cancellation);
            var token = (await first.Api.TokensAsync(cancellation)).Manager;
            foreach (var other in _all.Skip(1))
                await other.Api.JoinAsync(other.Address, first.Address, token, cancellation);
        }
        catch (CommandException e)
        {
            // The logs are removed with the experiment's folder.
            throw new CommandException(e.Message) { Details = [.. _all.SelectMany(manager => manager.LogTail)] };
        }
        await WholeAsync(cancellation);
        await first.Api.DrainManagersAsync(cancellation);
    }

    /// <summary>Waits until a manager leads and all others are reachable. For a cluster that is broken for good, this lasts until the experiment's time is over.</summary>
    /// <exception cref="CommandException">A manager has ended.</exception>
    public async Task WholeAsync(CancellationToken cancellation)
    {
        for (; ; await Task.Delay(Poll, cancellation))
        {
            MustRun();
            try
            {
                if (await Api.ManagersAsync(cancellation) is not { } addresses || addresses.Count != _all.Count)
                    continue;
                _leader = _all.Single(m => m.Address == addresses[0]);
                return;
            }
            catch (CommandException)
            {
                // There is no leader yet.
            }
        }
    }

    public async Task<string> WorkerTokenAsync(CancellationToken cancellation) => (await Api.TokensAsync(cancellation)).Worker;

    /// <summary>Kills the leader with SIGKILL.</summary>
    /// <returns>A function that starts it again.</returns>
    public async Task<Func<Task>> KillLeaderAsync(CancellationToken cancellation)
    {
        // Another manager may lead by now.
        await WholeAsync(cancellation);
        var killed = _leader!;
        _down = killed;
        await killed.KillAsync(cancellation);
        return async () =>
        {
            await killed.StartAsync(cancellation);
            _down = null;
        };
    }

    /// <exception cref="CommandException">A manager has ended by itself.</exception>
    public void MustRun()
    {
        foreach (var manager in _all.Where(m => m != _down))
            manager.MustRun();
    }

    public Task SampleAsync(CancellationToken cancellation) => Task.WhenAll(_all.Select(m => m.SampleAsync(cancellation)));

    public void Dispose() => _all.ForEach(m => m.Dispose());

    private static string Program(Peer peer) => peer switch
    {
        Peer.Skep => LabSkepd.Find(),
        _ => ChildProcess.Find("containerd") is null ? throw new CommandException("containerd is not in PATH; install docker.io") : ChildProcess.Find("dockerd") ?? throw new CommandException("dockerd is not in PATH; install docker.io"),
    };
}
