using Skep.Api.Swarm.View;
using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Users;
using Skep.Simulation.Deployments.Volumes;
using Skep.Simulation.Engine;
using Skep.Stacks.Engine;
using Skep.Volumes;
using Skep.Volumes.Restoring;

namespace Skep.Simulation.Deployments.Owners;

/// <summary>A project whose backup policy changes, beside another one that mounts its database's volume.</summary>
internal sealed class OwnerSequence
{
    private const int Steps = 7;
    private const string Data = OwnerFile.Data;
    private const string Migrated = "schema:";

    private readonly int _seed;
    private readonly Random _random;
    private readonly EventLoop _loop = new();
    private readonly FaultCount _counts = new();
    private readonly OwnerMutant _mutant;
    private readonly SimulatedCluster _cluster;
    private readonly VolumeWorld _world;
    private readonly HashSet<string> _ownersSnapshots = [];
    private readonly List<string> _lines = [];
    private OwnerFile _owner;
    private NeighbourFile _neighbour;

    public OwnerSequence(int seed, OwnerMutant mutant, TextWriter? trace = null)
    {
        (_seed, _random, _mutant) = (seed, new Random(seed), mutant);
        _cluster = new(_loop, new Random(_random.Next()), new Trace(_loop, trace));
        mutant.Attach(_cluster);
        _world = new(_cluster, isStock: seed % 4 == 3, mutant, Violate);
        _owner = new() { HasDump = _random.Next(2) == 0 };
        _neighbour = new(IsReadOnly: _random.Next(3) > 0, IsExternal: _random.Next(3) > 0);
    }

    private IReadOnlyList<StoredSnapshot> Snapshots => _world.Storage.SnapshotsOf(Data);

    private Container? Database => _cluster.Containers.FindLast(container => container is { IsRunning: true, Service: "own_db" });

    public SequenceResult Run()
    {
        _loop.RunToEnd(LiveAsync, TimeSpan.FromHours(6));
        return new(_seed, _loop.Failure, _loop.Now, _cluster.Trace.Hash, _counts) { Option = "--owners" };
    }

    private async Task LiveAsync()
    {
        await _cluster.StartAsync();
        await _world.EnableBackupsAsync();
        _cluster.ContainerStarting += OnStarting;
        await MustAsync("deploy own");
        Database?.Volumes.ForEach(copy => copy.Writes.Add(SimulatedDisks.Bulk));
        await BackUpAsync();
        await MustAsync("deploy idx");
        await BackUpNeighbourAsync();
        for (var step = 0; step < Steps && Database is not null; step++)
        {
            await StepAsync();
            await _loop.Delay(TimeSpan.FromSeconds(20));
            CheckStatus();
        }
        if (Database is null)
            Violate(Invariant.NoFlag, "the database does not run");
    }

    private void CheckStatus()
    {
        var status = new StatePicture(_mutant.ForStatus(_cluster.State.Clone()), _world.Api.Status, _cluster.Clock.Wall);
        var rows = status.ApplicationRows.SelectMany(project => status.Application(project.Name)!.Volumes);
        if (Database is not null && !rows.Any(row => row is { Name: Data, Service: "own_db", Backup: not null }))
            Violate(Invariant.OwnStatus, $"the status does not show the backups of {Data} with its owner");
    }

    /// <summary>An empty database loads its dump, and each container's start is a write.</summary>
    private void OnStarting(Container container)
    {
        if (container is { Service: "own_db", Volumes: [var data, var dump] } && !data.Writes.Contains(SimulatedDisks.Bulk))
            data.Writes.AddRange(dump.Writes);
        if (container.Service == "own_migrate")
            Database?.Volumes.ForEach(copy => copy.Writes.Add(Migrated + container.Shape.Tag.Split(':')[1]));
    }

    private Task StepAsync() => _random.Next(10) switch
    {
        0 => BackUpAsync(),
        1 => BackUpNeighbourAsync(),
        2 => RestoreNeighbourAsync(),
        3 => WhileOwnerIsDownAsync(),
        4 or 5 => ChangePolicyAsync(),
        6 => RollBackUploadsAsync(),
        7 => FailAfterMigrationAsync(),
        8 => RestoreAfterGrowthAsync(),
        _ => RestoreAsync(Snapshots[_random.Next(Snapshots.Count)]),
    };

    private async Task BackUpAsync()
    {
        await MustAsync("volume backup --project own");
        _ownersSnapshots.UnionWith(Snapshots.TakeLast(1).Select(stored => stored.Snapshot.Id));
    }

    private Task BackUpNeighbourAsync() => UntouchedAsync(() => MustAsync("volume backup --project idx"));

    private async Task RestoreNeighbourAsync()
    {
        await BackUpNeighbourAsync();
        _neighbour = _neighbour with { Setting = _neighbour.Setting + 1 };
        await MustAsync("deploy idx");
        string[] commands = ["rollback idx", "volume restore --project idx", $"volume restore {NeighbourFile.Index}"];
        await UntouchedAsync(() => MustAsync(commands[_random.Next(commands.Length)]));
    }

    private async Task WhileOwnerIsDownAsync()
    {
        _cluster.Trace.Note("docker stack rm own");
        foreach (var service in _cluster.ServicesOf(OwnerFile.Name).ToList())
            await _world.Api.SendAsync(new("DELETE", $"/services/{service.Id}", ""));
        await _loop.Delay(TimeSpan.FromSeconds(20));
        await MustAsync("volume backup --project idx");
        await MustAsync($"volume backup {Data}");
        await MustAsync("deploy own");
    }

    private async Task ChangePolicyAsync()
    {
        await BackUpAsync();
        var before = Snapshots[^1];
        _owner = _owner with { HasDump = !_owner.HasDump };
        await MustAsync($"deploy own {OwnerFile.Dump}");
        if (Database?.Volumes is [var data, var dump])
            _world.Disks.Replace(dump, data.Writes);
        var test = await TryAsync($"volume verify {Data}");
        var restore = await RestoreAsync(before);
        if (test.Outcome == Outcome.Succeeded && restore.Outcome != Outcome.Succeeded)
            Violate(Invariant.TrueSnapshot, $"the snapshot has passed its restore test, and is refused: {restore.Error}");
        await BackUpAsync();
    }

    private async Task RollBackUploadsAsync()
    {
        await BackUpAsync();
        var migrates = _random.Next(2) == 0;
        await DeployAsync(_owner with { Setting = _owner.Setting + 1, Schema = _owner.Schema + (migrates ? 1 : 0) });
        var (data, write) = (Database!.Volumes[0], Write(Database.Volumes[0]));
        await MustAsync($"rollback own {OwnerFile.Uploads}");
        if (!data.Writes.Contains(write))
            Violate(Invariant.OwnData, $"a rollback of {OwnerFile.Uploads} has replaced {Data}");
        if (migrates && !Says($"has changed in {Data}"))
            Violate(Invariant.TrueSnapshot, $"{Data} keeps schema {_owner.Schema} without a warning");
        await MustAsync("deploy own");
    }

    /// <summary>The last backup of the running release then has the failed release's schema.</summary>
    private async Task FailAfterMigrationAsync()
    {
        await BackUpAsync();
        var (running, next) = (_owner, _owner with { Schema = _owner.Schema + 1 });
        _owner = next with { Web = $"{Registry.CrashesAtOnce}:1" };
        await TryAsync("deploy own");
        await _loop.Delay(TimeSpan.FromSeconds(20));
        await BackUpAsync();
        await DeployAsync(next);
        await MustAsync("rollback own");
        var hasSchema = Database?.Volumes[0].Writes.Contains(Migrated + next.Schema) == true;
        if (hasSchema && !Says("after the migration"))
            Violate(Invariant.TrueSnapshot, $"version {running.Schema} got schema {next.Schema} without a warning");
        await MustAsync("deploy own");
    }

    private async Task RestoreAfterGrowthAsync()
    {
        await BackUpAsync();
        var uploads = _cluster.Containers.FindLast(container => container is { IsRunning: true, Service: "own_web" })!.Volumes[0];
        uploads.Writes.Add(SimulatedDisks.Bulk);
        await MustAsync($"volume restore {OwnerFile.Uploads}");
        if (!uploads.Writes.Contains(SimulatedDisks.Bulk) && !Says("far smaller"))
            Violate(Invariant.TrueSnapshot, $"{OwnerFile.Uploads} has lost most of its size without a warning");
    }

    /// <summary>It may be refused, if it cannot bring the database back.</summary>
    private async Task<VolumeProcess> RestoreAsync(StoredSnapshot stored)
    {
        var restore = await TryAsync($"volume restore {Data} --snapshot {stored.Snapshot.ShortId}");
        if (restore.Outcome == Outcome.Succeeded && Database?.Volumes[0].Writes.Contains(SimulatedDisks.Bulk) != true)
            Violate(Invariant.TrueSnapshot, "the restore has succeeded, and the database is empty");
        if (restore.Outcome == Outcome.Succeeded && Says("Excluded folders are empty") != (stored.Writes.Count == 0))
            Violate(Invariant.TrueSnapshot, "the plan does not say what the snapshot excludes");
        if (restore.Outcome != Outcome.Succeeded && stored.Writes.Count > 0 && !_owner.HasDump)
            Violate(Invariant.NoFlag, restore.Error);
        await MustAsync("deploy own");
        return restore;
    }

    private Task DeployAsync(OwnerFile file)
    {
        _owner = file;
        return MustAsync("deploy own");
    }

    private async Task UntouchedAsync(Func<Task> command)
    {
        if (Database is not { } database)
            return;
        var (write, snapshots) = (Write(database.Volumes[0]), Snapshots.Count);
        await command();
        if (!database.IsRunning || !database.Volumes[0].Writes.Contains(write) || Snapshots.Count != snapshots)
            Violate(Invariant.OwnData, $"a command for {NeighbourFile.Name} has stopped, saved or replaced {Data}");
    }

    private string Write(VolumeCopy copy)
    {
        copy.Writes.Add(_cluster.NewId());
        return copy.Writes[^1];
    }

    private bool Says(string text) => _lines.Exists(line => line.Contains(text, StringComparison.Ordinal));

    private async Task MustAsync(string command)
    {
        if (await TryAsync(command) is { Outcome: not Outcome.Succeeded } failed)
            Violate(Invariant.NoFlag, $"skep {command}: {failed.Error}");
    }

    private async Task<VolumeProcess> TryAsync(string command)
    {
        _lines.Clear();
        _mutant.Command = command;
        var process = new VolumeProcess(_world, command) { OnLine = _lines.Add };
        await process.RunAsync((context, cancellation) => ExecuteAsync(command, context, cancellation));
        if (_ownersSnapshots.Except(Snapshots.Select(stored => stored.Snapshot.Id)).FirstOrDefault() is { } lost)
            Violate(Invariant.KeptByPolicy, $"the snapshot {lost} is gone, although its owner keeps all");
        _counts.Add($"{string.Join(' ', command.Split(' ').Take(2))}: {process.Outcome}".ToLowerInvariant());
        return process;
    }

    private Task ExecuteAsync(string command, VolumeContext context, CancellationToken cancellation)
    {
        var options = new DeployOptions { Timeout = context.Timeout, Volumes = new VolumeAccess(context) };
        return command.Split(' ') switch
        {
            ["deploy", var project, .. var abandoned] => new DeployEngine(context.Deploy).DeployAsync(
                project == OwnerFile.Name ? _owner.ToDeployment() : _neighbour.ToDeployment(),
                options with { AbandonedVolumes = abandoned.ToHashSet() }, cancellation),
            ["rollback", var project, .. var volumes] =>
                new DataRollback(context, project, options) { Volumes = _mutant.NamedVolumes(volumes) }
                    .RunAsync(release: null, choice: null, cancellation),
            _ => VolumeCommands.RunAsync(command, context, cancellation),
        };
    }

    private void Violate(string invariant, string message)
    {
        if (_mutant.Counts(invariant))
            _loop.Fail(invariant, message);
    }
}
