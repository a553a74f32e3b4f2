using Skep.Leader.Volumes;
using Skep.Planning.Releases;
using Skep.Planning.Specs;
using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Users;
using Skep.Simulation.Deployments.Volumes;
using Skep.Simulation.Engine;
using Skep.Stacks.Engine;

namespace Skep.Simulation.Deployments.Data;

/// <summary>A project whose data, releases and cluster state each move on and go back by themselves.</summary>
internal sealed class DataSequence
{
    private const int Steps = 6;
    private const string Data = ShopFile.Data;

    private readonly int _seed;
    private readonly Random _random;
    private readonly EventLoop _loop = new();
    private readonly FaultCount _counts = new();
    private readonly DataMutant _mutant;
    private readonly SimulatedCluster _cluster;
    private readonly VolumeWorld _world;
    private readonly DataReferee _referee;
    private readonly Shop _shop;
    private readonly DataUser _user;
    private readonly List<byte[]> _states = [];
    private bool _keepsAll;

    public DataSequence(int seed, DataMutant mutant, TextWriter? trace = null)
    {
        (_seed, _random, _mutant) = (seed, new Random(seed), mutant);
        _cluster = new(_loop, new Random(_random.Next()), new Trace(_loop, trace));
        mutant.Attach(_cluster);
        _world = new(_cluster, IsStock, mutant, Violate);
        _referee = new(_world, Violate);
        _shop = new(_world, _referee);
        _user = new(_world, _shop, _referee, Violate, _counts) { File = new(Pick([null, "h2"]), Pick([null, "db", "web"])) };
        _user.File = File with { IsAutoscaled = seed % 4 == 1 && File.MediaUser != "web" };
    }

    private bool IsStock => _seed % 4 == 3;

    private ShopFile File => _user.File;

    private IReadOnlyList<StoredSnapshot> Snapshots => _world.Storage.SnapshotsOf(Data);

    public SequenceResult Run()
    {
        _loop.RunToEnd(LiveAsync, TimeSpan.FromHours(6));
        return new(_seed, _loop.Failure, _loop.Now, _cluster.Trace.Hash, _counts) { Option = "--data" };
    }

    private async Task LiveAsync()
    {
        await _cluster.StartAsync();
        await _world.EnableBackupsAsync();
        _shop.Start();
        if (_random.Next(8) == 0)
            await FailFirstStartAsync();
        await _user.RunAsync("deploy");
        if (_random.Next(4) == 0)
            await _user.RunAsync("deploy reports");
        _states.Add(_cluster.SaveState());
        await BackUpAsync();
        for (var step = 0; step < Steps && _shop.Data is { } data; step++)
        {
            _states.Add(_cluster.SaveState());
            await StepAsync(data);
            _referee.Settle();
            await _loop.Delay(TimeSpan.FromSeconds(20));
        }
        if (_shop.Data is null)
            Violate(Invariant.NoFlag, "the database does not run");
    }

    private Task StepAsync(VolumeCopy data) => _random.Next(18) switch
    {
        0 or 1 => DeployAsync(File with { Schema = File.Schema + 1 }),
        2 => DeployAsync(File with { Setting = File.Setting + 1 }),
        3 => DeployAsync(File with { Major = File.Major + 1 }),
        4 => ChangePolicyAsync(),
        5 or 6 or 7 => RollBackAsync(data),
        8 or 9 => MoveAsync(data),
        10 => MoveBesideContainerAsync(data),
        11 => RestoreAsync(data),
        12 or 13 when !IsStock => RestoreStateAsync(data),
        14 when data.Host != _cluster.Hosts[0] => RecoverAsync(data.Host),
        15 when data.Host != _cluster.Hosts[0] => TurnDiskBackAsync(data),
        _ => BackUpAsync(),
    };

    /// <summary>The user fixes the script and repeats the command. Only deleting the volume may help.</summary>
    private async Task FailFirstStartAsync()
    {
        _referee.GiveUp(Data, []);
        _shop.HasBrokenScript = true;
        await _user.TryAsync("deploy");
        _shop.HasBrokenScript = false;
        await _user.TryAsync("deploy");
        await _loop.Delay(TimeSpan.FromSeconds(20));
        await _user.RunAsync($"volume rm {Data}");
        _referee.Settle();
    }

    private Task DeployAsync(ShopFile file)
    {
        _user.File = file;
        return _user.RunAsync("deploy");
    }

    private async Task ChangePolicyAsync()
    {
        await DeployAsync(File with { Keep = File.Keep == "all" ? null : "all" });
        _keepsAll = true;
        await BackUpAsync();
    }

    private async Task BackUpAsync()
    {
        await _user.RunAsync($"volume backup --project {ShopFile.Name}");
        if (_keepsAll)
            _referee.KeepAllSnapshots();
    }

    private async Task RollBackAsync(VolumeCopy data)
    {
        ReleaseHistory history = new([]);
        await new VolumeProcess(_world, "releases").RunAsync(async (context, cancellation) =>
            history = await new DeployEngine(context.Deploy).ReleasesAsync(ShopFile.Name, cancellation));
        var releases = history.All.Where(release => release.Outcome == Release.Succeeded).ToList();
        bool HasSnapshot(Release release) =>
            Snapshots.Any(stored => stored.Snapshot.Tags.Release?.Time == release.Time.ToUnixTimeSeconds())
            || (release.Restored == 0
                ? Snapshots[0].Snapshot.Time < release.Time
                : releases.Exists(origin => origin.Number == history.OriginOf(release) && origin != release && HasSnapshot(origin)));
        var target = Pick(releases);
        var canRead = Shop.VersionOf(target.FindService("app_db")!.Spec.Image()) >= Shop.VersionIn(data.Writes, Shop.Format);
        if (canRead && _random.Next(3) > 0)
        {
            await _user.RunAsync($"rollback --to {target.Number}");
        }
        else if (HasSnapshot(target))
        {
            var command = $"rollback --with-data --to {target.Number}";
            if (_random.Next(3) == 0)
                await AttemptRollbackAsync(command, data, killedAfter: _random.Next(1, 50));
            if (_random.Next(5) == 0)
                await AttemptRollbackAsync(command, data, killedAfter: 0);
            // The user may have changed their mind.
            await _user.RunAsync($"rollback --with-data --to {Pick([target, .. releases.TakeLast(1).Where(HasSnapshot)]).Number}");
        }
    }

    /// <summary>A rollback with data that fails either undoes itself, or says that it must be repeated.</summary>
    /// <param name="killedAfter">0 to have the database crash on the restored data instead.</param>
    private async Task AttemptRollbackAsync(string command, VolumeCopy data, int killedAfter)
    {
        List<string> before = [.. data.Writes];
        _shop.NeededWrites = killedAfter > 0 ? [] : _shop.Data is null ? ["nothing"] : before;
        var attempt = await _user.TryAsync(command, killedAfter, isCtrlC: _random.Next(2) == 0);
        _shop.NeededWrites = [];
        bool Says(string text) => attempt.Error.Contains(text, StringComparison.Ordinal);
        static bool IsInvitation(string sentence) =>
            sentence.Contains("app_db", StringComparison.Ordinal) && sentence.Contains(" can run ", StringComparison.Ordinal);
        if (Says("the services stay stopped") && attempt.Error.Split(". ").Any(IsInvitation))
            Violate(Invariant.CurrentWrites, $"the error invites a start of the stopped services: {attempt.Error}");
        if (attempt.Outcome != Outcome.Failed || Says("Repeat the command"))
            return;
        await _loop.Delay(TimeSpan.FromSeconds(30));
        if (_shop.Data is not { } now || _shop.Running("web") is null || before.Except(now.Writes).Any())
            Violate(Invariant.CurrentWrites, $"the project does not run on its former data after: {attempt.Error}");
    }

    /// <summary>A copy that a recovery has left has writes of its own, so replacing it is no safe step.</summary>
    private async Task<SimulatedHost> FreeAnotherHostAsync(SimulatedHost home)
    {
        var target = Pick([.. _cluster.Hosts.Where(host => host != home)]);
        if (target.Volumes.GetValueOrDefault(Data) is { } other && _world.Disks.Inspect(other).HasOtherData)
            await _user.RunAsync($"volume rm {Data} --node {target.Name}");
        return target;
    }

    private async Task MoveAsync(VolumeCopy data)
    {
        var target = await FreeAnotherHostAsync(data.Host);
        if (_random.Next(4) > 0)
        {
            await _user.RunAsync($"volume move {Data} {target.Name}");
            return;
        }
        await _user.TryAsync($"volume move {Data} {target.Name}", killedAfter: _random.Next(1, 25));
        await _user.RunAsync("deploy");
        await ConfirmAsync();
    }

    private async Task MoveBesideContainerAsync(VolumeCopy data)
    {
        _cluster.Trace.Note($"docker run -v {Data}:/data on {data.Host.Name}");
        _world.PlainMounts.Add(data);
        await _user.TryAsync($"volume move {Data} {_cluster.Hosts.First(host => host != data.Host).Name}");
        await _loop.Delay(TimeSpan.FromSeconds(10));
        _world.PlainMounts.Clear();
    }

    private async Task RestoreAsync(VolumeCopy data)
    {
        var snapshot = Pick(Snapshots);
        var command = $"volume restore {Data} --snapshot {snapshot.Snapshot.ShortId}";
        var canRead = Shop.VersionIn(snapshot.Writes, Shop.Format) <= Shop.VersionIn(data.Writes, Shop.Format);
        await (canRead ? _user.RunAsync(command) : _user.TryAsync(command));
    }

    private async Task RestoreStateAsync(VolumeCopy data)
    {
        _cluster.Trace.Note("skep cluster restore");
        _counts.Add("cluster restore");
        await _cluster.RestoreStateAsync(Pick(_states), _mutant.PrepareRestore);
        await _loop.Delay(_cluster.Between(0, 30));
        if (_random.Next(4) == 0)
        {
            _world.HostWithoutHelpers = data.Host;
            await ConfirmAsync();
            await _loop.Delay(TimeSpan.FromSeconds(20));
            _world.HostWithoutHelpers = null;
        }
        await ConfirmAsync();
        await _loop.Delay(TimeSpan.FromSeconds(20));
        if (_shop.Data is not null && _random.Next(2) == 0)
            await BackUpAsync();
        // The restored release may be too old for the data.
        await _user.RunAsync("deploy");
    }

    private async Task RecoverAsync(SimulatedHost host)
    {
        await FreeAnotherHostAsync(host);
        await BackUpAsync();
        await _loop.Delay(TimeSpan.FromSeconds(10));
        await host.PowerOffAsync();
        await _user.RunAsync($"node recover {host.Name}");
        await host.BootAsync();
        if (_random.Next(2) == 0)
            await ConfirmAsync(host);
    }

    private async Task TurnDiskBackAsync(VolumeCopy data)
    {
        var turnBack = _world.Disks.TakeImage(data);
        var withState = !IsStock && _random.Next(3) == 0;
        await BackUpAsync();
        await data.Host.PowerOffAsync();
        _cluster.Trace.Note($"{data.Host.Name} boots from an older image of its disk");
        turnBack();
        _referee.GiveUp(Data, data.Writes);
        await data.Host.BootAsync();
        await _loop.Delay(_cluster.Between(0, 20));
        // If the manager's disk has gone back too, only the backups know.
        if (withState)
        {
            await _cluster.RestoreStateAsync(_states[^1], _mutant.PrepareRestore);
            await ConfirmAsync();
        }
        if ((!withState && _random.Next(2) == 0 && await ConfirmAsync(data.Host) != Outcome.Failed)
            || (await _user.TryAsync($"volume backup {Data}")).Outcome == Outcome.Succeeded
            || (await _user.TryAsync($"volume confirm {Data}")).Outcome == Outcome.Succeeded)
            Violate(Invariant.NoOldBackup, $"the old copy on {data.Host.Name} was accepted");
        await _user.RunAsync($"volume restore {Data}");
    }

    /// <summary>Does what the leader's background job does.</summary>
    /// <returns>Null if it has nothing to do.</returns>
    private async Task<Outcome?> ConfirmAsync(SimulatedHost? returned = null)
    {
        await _loop.Delay(TimeSpan.FromSeconds(returned is null ? 40 : 1));
        var pending = PendingCheck.In(_cluster.State, new HashSet<string> { returned?.NodeId ?? "" }, _cluster.Clock.Wall);
        if (pending.Any(check => check.Volume == Docker.Departure.NameOf(ShopFile.Name, ShopFile.Media)))
            await _user.TryAsync($"volume confirm {Docker.Departure.NameOf(ShopFile.Name, ShopFile.Media)}");
        // With stock managers, the user runs the command.
        return IsStock || pending.Count > 0 ? (await _user.TryAsync($"volume confirm {Data}")).Outcome : null;
    }

    private void Violate(string invariant, string message)
    {
        if (_mutant.Counts(invariant))
            _loop.Fail(invariant, message);
    }

    private T Pick<T>(IReadOnlyList<T> items) => items[_random.Next(items.Count)];
}
