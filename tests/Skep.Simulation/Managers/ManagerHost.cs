using Skep.Log;
using Skep.Simulation.Disk;
using Skep.Simulation.Engine;
using Skep.Storage;

namespace Skep.Simulation.Managers;

/// <summary>A machine with a skepd on it: disk and clock outlive the process.</summary>
internal sealed class ManagerHost
{
    /// <summary>skepd's data directory.</summary>
    public const string Directory = "/skep";

    private readonly World _world;

    public ManagerHost(World world, int number)
    {
        _world = world;
        Number = number;
        ManagerId = Name;
        Certificate = NewCertificate((ulong)number + 1);
        Random = world.NewRandom($"manager {number}");
        Disk = NewDisk();
        Clock = new MachineClock(world.Loop, 1 + (world.Options.ClockDrift * ((2 * Random.NextDouble()) - 1)));
    }

    /// <summary>Its place in <see cref="World.Managers"/> and on the network.</summary>
    public int Number { get; }

    /// <summary>Of the member that it is, or was last; 0: it is none.</summary>
    public ulong RaftId { get; set; }

    /// <summary>Who it is to other managers. It stays on the disk.</summary>
    public Wire.NodeIdentity Certificate { get; set; }

    /// <summary>Its key in the state. A host that lost its disk comes back as another manager.</summary>
    public string ManagerId { get; private set; }

    public Random Random { get; }

    public SimulatedFileSystem Disk { get; private set; }

    /// <summary>Time that a write takes; a slow disk takes longer.</summary>
    public TimeSpan DiskLatency { get; set; } = TimeSpan.FromMilliseconds(0.5);

    public SimulatedHandshakes Handshakes { get; } = new();

    public MachineClock Clock { get; }

    /// <summary>Null while skepd does not run.</summary>
    public SkepdProcess? Skepd { get; private set; }

    /// <summary>The manager that skepd is; null while it is none, or its port is closed.</summary>
    public ManagerProcess? Process { get; set; }

    /// <summary>The disk is damaged and was refused, or is gone: only replacing the member helps.</summary>
    public bool IsLost { get; private set; }

    public string Name => $"m{Number}";

    public string Address => $"10.0.0.{Number + 1}:2377";

    private static string FilePath => SwarmFile.PathIn(Directory);

    /// <summary>Starts skepd, as what swarm.json says. Does nothing while it runs or its disk is lost.</summary>
    public void Start() => Start(skepd => skepd.StartAsync());

    /// <summary>docker swarm init.</summary>
    public void Found(Wire.Cluster cluster) => Start(skepd => skepd.FoundAsync(NewFile((ulong)Number + 1), cluster));

    /// <summary>docker swarm join: the cluster knows the manager already.</summary>
    /// <param name="raftId">Of the member that it shall be.</param>
    public void Join(ulong raftId)
    {
        Certificate = NewCertificate(raftId);
        WriteFile(NewFile(raftId) with { Joining = true });
        Start();
    }

    /// <summary>The process is gone; what was not synced may be too.</summary>
    public void Kill(CrashKind kind)
    {
        if (Skepd is null)
            return;
        _world.Trace.Note($"{Name} dies: {kind}");
        Exit();
        Disk.Restart(kind);
    }

    /// <summary>The process ends by itself (its disk failed).</summary>
    public void Exit()
    {
        Skepd?.Die();
        Skepd = null;
    }

    /// <summary>docker swarm leave --force, after which the machine is destroyed. It stays when the others cannot go on without it.</summary>
    public async Task LeaveAsync(TimeSpan patience)
    {
        using var limit = new CancellationTokenSource(patience, Clock.ForProcess(() => true));
        if (Skepd is not { } skepd || !await skepd.Life.StepDownAsync(limit.Token) || skepd != Skepd)
            return;
        _world.Trace.Note($"{Name} has left");
        Exit();
        IsLost = true;
    }

    /// <summary>A new machine in place of the old one, with an empty disk.</summary>
    /// <param name="managerId">Who it is.</param>
    public void Replace(string managerId)
    {
        Exit();
        ManagerId = managerId;
        Disk = NewDisk();
        IsLost = false;
        _world.DamagedDisks.Remove(Number);
    }

    /// <summary>swarm.json; null: this host has no part in a cluster.</summary>
    public SwarmFile? ReadFile()
    {
        if (!Disk.Exists(FilePath))
            return null;
        var file = SwarmFile.Parse(Disk.Content(FilePath), FilePath);
        RaftId = file.RaftId;
        return file;
    }

    /// <summary>As the daemon does: there is the old content or the new.</summary>
    public void WriteFile(SwarmFile file)
    {
        var temporary = FilePath + ".tmp";
        Disk.Delete(temporary);
        using (var written = Disk.Create(temporary))
        {
            written.Write(0, file.ToBytes());
            written.Sync();
        }
        Disk.Rename(temporary, FilePath);
        Disk.SyncDirectory(Directory);
        RaftId = file.RaftId;
    }

    public void DeleteLogsBut(SwarmFile? file)
    {
        foreach (var path in Disk.Paths.Where(path => path != FilePath && !(file is not null && path.StartsWith(DataDirectory.LogOf(Directory, file) + "/", StringComparison.Ordinal))))
            Disk.Delete(path);
    }

    private Wire.NodeIdentity NewCertificate(ulong raftId) => new(ManagerId, Wire.NodeRole.Manager, "") { RaftId = raftId };

    private SwarmFile NewFile(ulong raftId) => new() { ManagerId = ManagerId, RaftId = raftId, ListenAddr = Address, AdvertiseAddr = Address };

    private void Start(Func<SkepdProcess, Task> begin)
    {
        if (Skepd is not null || IsLost)
            return;
        var skepd = Skepd = new SkepdProcess(_world, this);
        _world.Loop.Start(async () =>
        {
            try
            {
                await begin(skepd);
            }
            catch (LogCorruptException e)
            {
                Refuse(e.Message);
            }
            catch (IOException e) when (skepd == Skepd)
            {
                _world.Trace.Note($"{Name} cannot start: {e.Message}");
                Exit();
            }
            catch (IOException) when (!skepd.IsAlive)
            {
                // It was killed while it started.
            }
        });
    }

    private void Refuse(string reason)
    {
        _world.Trace.Note($"{Name} refuses its disk: {reason}");
        Exit();
        IsLost = true;
        if (!_world.DamagedDisks.Contains(Number))
            _world.Loop.Fail("a sound log is opened", $"{Name} refuses its log though nothing damaged it: {reason}");
    }

    private SimulatedFileSystem NewDisk()
    {
        var disk = new SimulatedFileSystem { Random = Random };
        disk.CreateDirectory(Directory);
        return disk;
    }
}
