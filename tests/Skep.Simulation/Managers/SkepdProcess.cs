using System.Runtime.CompilerServices;
using Skep.Log.Replication;
using Skep.Manager.Life;
using Skep.Simulation.Disk;
using Skep.Simulation.Engine;
using Skep.Storage;
using Skep.Work;

namespace Skep.Simulation.Managers;

/// <summary>One run of skepd on a machine: the life in the cluster that the daemon has too, with this machine's disk and network.</summary>
internal sealed class SkepdProcess : IHost
{
    private static readonly TimeSpan WatchInterval = TimeSpan.FromMilliseconds(500);

    private readonly World _world;
    private readonly ManagerHost _host;
    private ManagerProcess? _member;

    public SkepdProcess(World world, ManagerHost host)
    {
        (_world, _host) = (world, host);
        Time = host.Clock.ForProcess(() => IsAlive);
        Logger = new HostLogger(world, host.Name, () => IsAlive);
        Life = new HostLife(this, Time, Logger);
    }

    public bool IsAlive { get; private set; } = true;

    public TimeProvider Time { get; }

    public HostLife Life { get; }

    public HostLogger Logger { get; }

    /// <summary>Goes on where the last run ended.</summary>
    public async Task StartAsync()
    {
        if (_host.ReadFile() is not { } file)
            return;
        await Life.BeginAsync(file);
        if (file.Standby)
            await Life.StandByAsync();
        else
            await Life.OpenAsync(DataDirectory.StartOf(ManagerHost.Directory, file, _host.Disk));
    }

    /// <summary>docker swarm init.</summary>
    public async Task FoundAsync(SwarmFile file, Wire.Cluster cluster)
    {
        await Life.BeginAsync(file);
        await Life.OpenAsync(ReplicaStart.NewGroup, cluster);
    }

    /// <summary>Nothing of this process happens any more.</summary>
    public void Die()
    {
        IsAlive = false;
        _member?.Die();
    }

    public byte[] NewBytes(int count)
    {
        var bytes = new byte[count];
        _host.Random.NextBytes(bytes);
        return bytes;
    }

    public void Write(SwarmFile file) => OnDisk(() => _host.WriteFile(file));

    public void DeleteLogsBut(SwarmFile? file) => OnDisk(() => _host.DeleteLogsBut(file));

    public Task<IOpenMember> OpenAsync(SwarmNotes notes, ReplicaStart start)
    {
        _host.RaftId = notes.Present.RaftId;
        _member = new ManagerProcess(_world, _host, this, notes);
        OnDisk(() => _member.Open(DataDirectory.LogOf(ManagerHost.Directory, notes.Present), start));
        return Task.FromResult<IOpenMember>(_member);
    }

    public async Task<Wire.NodeIdentity> TakeManagerKeysAsync(string address, CancellationToken cancellation)
    {
        var role = await AskRoleAsync(address, cancellation) ?? throw new ConnectionLostException("no certificate");
        return _host.Certificate = new Wire.NodeIdentity(_host.ManagerId, role.Standby ? Wire.NodeRole.Worker : Wire.NodeRole.Manager, "") { RaftId = role.Standby ? 0 : role.RaftId };
    }

    /// <summary>The simulated managers' hosts have no engines.</summary>
    public Task<IReadOnlyList<string>> AskEngineForManagersAsync(CancellationToken cancellation) =>
        Task.FromResult<IReadOnlyList<string>>([]);

    public void DropManagerKeys()
    {
        // There are none.
    }

    public async Task<ReportedRole?> AskRoleAsync(string address, CancellationToken cancellation)
    {
        if (!IsAlive || _world.Managers.FirstOrDefault(host => host.Address == address) is not { Process: { } process } there)
            return null;
        try
        {
            var connection = _world.Connect(_host.Number, there, process);
            return await connection.CallAsync(_ => process.RoleOfAsync(_host.ManagerId, _host.Certificate.RaftId), TimeSpan.FromSeconds(10)).OrCancelledAsync(cancellation);
        }
        catch (Exception e) when (e is ConnectionLostException or Leader.ControlException or OperationCanceledException)
        {
            return null;
        }
    }

    public async IAsyncEnumerable<ReportedRole> WatchRoleAsync(SwarmNotes notes, string address, [EnumeratorCancellation] CancellationToken cancellation)
    {
        while (await AskRoleAsync(address, cancellation) is { } role)
        {
            yield return role;
            await Pause.ForAsync(WatchInterval, Time, cancellation);
        }
    }

    /// <summary>A crash at a write ends the process, and so does damage that is found.</summary>
    private void OnDisk(Action action)
    {
        if (!IsAlive)
            throw new IOException("the process is dead");
        try
        {
            action();
        }
        catch (SimulatedCrashException)
        {
            _host.Kill(CrashKind.UnsyncedTorn);
            throw new IOException("the process was killed at a write");
        }
    }
}
