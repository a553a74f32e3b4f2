using Skep.Docker;
using Skep.Docker.Access;
using Skep.Leader.Volumes;
using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Volumes;
using Skep.Simulation.Engine;

namespace Skep.Simulation.Deployments.Folders;

/// <summary>A database in a host folder is backed up, restored and recovered, among folders that Skep must leave alone.</summary>
internal sealed class FolderSequence
{
    public const string SystemFolder = "/etc/app";
    public const string Neighbour = "other_files";

    private const int Steps = 5;
    private const string Path = FolderFile.Path;

    private readonly int _seed;
    private readonly Random _random;
    private readonly EventLoop _loop = new();
    private readonly FaultCount _counts = new();
    private readonly FolderMutant _mutant;
    private readonly SimulatedCluster _cluster;
    private readonly VolumeWorld _world;
    private readonly FolderReferee _referee;
    private readonly FolderUser _user;

    public FolderSequence(int seed, FolderMutant mutant, TextWriter? trace = null)
    {
        (_seed, _random, _mutant) = (seed, new Random(seed), mutant);
        _cluster = new(_loop, new Random(_random.Next()), new Trace(_loop, trace));
        mutant.Attach(_cluster);
        _world = new(_cluster, IsStock, mutant, Violate);
        _referee = new(_world, Violate);
        _user = new(_world, _referee, Violate, _counts) { File = new(HasVolume: _random.Next(3) == 0, HasWorker: _random.Next(3) == 0) };
        mutant.User = _user;
    }

    private static string Volume => FolderFile.Volume;

    private bool IsStock => _seed % 4 == 3;

    private IEnumerable<Container> Writers =>
        _cluster.Containers.Where(container => container.IsRunning && container.Service.Split('_') is [_, "db" or "worker"]);

    private Container? Database => Writers.FirstOrDefault(container => container.Service == $"{_user.File.ProjectName}_db");

    public SequenceResult Run()
    {
        _loop.RunToEnd(LiveAsync, TimeSpan.FromHours(6));
        return new(_seed, _loop.Failure, _loop.Now, _cluster.Trace.Hash, _counts) { Option = "--folders" };
    }

    private async Task LiveAsync()
    {
        await _cluster.StartAsync();
        await _world.EnableBackupsAsync();
        _cluster.Hosts[1].EnsureVolume(Path);
        _referee.AddForeignFile(_cluster.Hosts[0].EnsureVolume(FolderFile.Media));
        _cluster.ContainerStarting += MountFolders;
        _cluster.ContainerStarting += _referee.CheckStart;
        _loop.Start(WriteAsync);
        await _user.RunAsync("deploy");
        await BackUpAsync();
        for (var step = 0; step <= Steps; step++)
        {
            await _loop.Delay(TimeSpan.FromSeconds(20));
            if (Database is not { } database)
                Violate(Invariant.NoFlag, "the database does not run");
            else if (step < Steps)
                await StepAsync(database.Host, Pick([.. _cluster.Hosts.Where(host => host != database.Host && host.IsUp)]));
            _referee.Settle();
        }
        if (Database is not null && _cluster.Hosts.All(host => host.IsUp) && !_user.File.HasVolume)
            await ChangeFileAsync();
    }

    /// <summary>The folder's record outlasts its entry in x-backup, and its project's name. The file still names h2.</summary>
    private async Task ChangeFileAsync()
    {
        var home = _cluster.Hosts[2];
        await BackUpAsync();
        await ReplaceOnAsync(home);
        _referee.Settle();
        var isRenamed = _random.Next(2) == 0;
        if (isRenamed)
            await _user.RunAsync("down");
        _user.File = isRenamed ? _user.File with { ProjectName = "shop" } : _user.File with { IsListed = false };
        await _user.TryAsync("deploy");
        await _loop.Delay(TimeSpan.FromSeconds(20));
        _user.File = _user.File with { Host = home.Name };
        await _user.RunAsync("deploy");
        await _loop.Delay(TimeSpan.FromSeconds(20));
        if (!isRenamed)
            return;
        await LoseAsync(home);
        await _user.RunAsync($"node recover {home.Name} --replace");
        _referee.Settle();
        await _loop.Delay(TimeSpan.FromSeconds(20));
        if (Database is null)
            Violate(Invariant.NoFlag, "the database of the renamed project was not recovered");
    }

    private static void MountFolders(Container container) => container.Volumes.AddRange(container.Task.Spec.Spec.Container.Mounts
        .Where(mount => container.Host.HasFolder(container.Host.Resolve(mount.Source)))
        .Select(mount => container.Host.Volumes[container.Host.Resolve(mount.Source)]));

    private async Task WriteAsync()
    {
        while (true)
        {
            await _loop.Delay(_cluster.Between(0.5, 6));
            foreach (var container in Writers)
                _referee.Write(container.Volumes.First(copy => copy.Name.StartsWith('/')));
        }
    }

    private Task StepAsync(SimulatedHost home, SimulatedHost other) => _random.Next(17) switch
    {
        0 => RestoreAsync(),
        1 => RollBackAsync(),
        2 or 3 when home != _cluster.Hosts[0] && _cluster.Hosts.All(host => host.IsUp) => RecoverAsync(home),
        4 => RestoreOverOtherFilesAsync(other),
        5 => RestoreThroughLinkAsync(other),
        6 => UseWithNestedMountAsync(home),
        7 => RestoreBesideProjectAsync(other),
        8 => ListSystemFolderAsync(other),
        9 when !IsStock => OptInAsDeployerAsync(),
        10 when !_user.File.HasVolume => RemoveAsync(home),
        11 => _user.RunAsync($"volume verify {Volume}"),
        12 when !IsStock => RestoreStateAsync(other),
        13 when home != _cluster.Hosts[0] && _cluster.Hosts.All(host => host.IsUp) => RecoverClusterAsync(home, other),
        14 => _user.TryAsync($"volume move {Volume} {other.Name}"),
        15 => BackUpOnScheduleAsync(),
        _ => BackUpAsync(),
    };

    private Task BackUpAsync() => _user.RunAsync($"volume backup --project {_user.File.ProjectName}");

    private async Task BackUpOnScheduleAsync()
    {
        var before = _world.Storage.SnapshotsOf(Volume).Count;
        await _user.TryAsync("volume schedule");
        if (_world.Storage.SnapshotsOf(Volume).Count == before)
            Violate(Invariant.NoFlag, "the scheduler has made no backup of the folder");
    }

    private Task DeployAsync()
    {
        _user.File = _user.File with { Version = _user.File.Version + 1 };
        return _user.RunAsync("deploy");
    }

    private async Task RestoreAsync()
    {
        var command = $"volume restore {Volume} --snapshot {Pick(_world.Storage.SnapshotsOf(Volume)).Snapshot.ShortId}";
        if (_random.Next(2) == 0)
            await _user.TryAsync(command, killedAfter: _random.Next(1, 40));
        await _user.RunAsync(command);
    }

    private async Task RollBackAsync()
    {
        await DeployAsync();
        await BackUpAsync();
        var release = _world.Storage.SnapshotsOf(Volume)[^1].Snapshot.Tags.Release?.Number;
        await DeployAsync();
        await _loop.Delay(TimeSpan.FromSeconds(10));
        await _user.RunAsync($"rollback --with-data --to {release}");
        if (_world.Disks.Kept.Keys.All(kept => kept.Volume != Volume))
            Violate(Invariant.NoFlag, "the rollback has not restored the folder");
    }

    /// <summary>The file still names the first host, which returns with its old folder.</summary>
    private async Task RecoverAsync(SimulatedHost home)
    {
        await LoseAsync(home);
        var isFree = _cluster.Hosts.Any(host => host != home && !HasCopies(host));
        await _user.RunAsync($"node recover {home.Name}{(isFree ? "" : " --replace")}");
        _referee.Settle();
        await _loop.Delay(TimeSpan.FromSeconds(10));
        await home.BootAsync();
        await DeployAsync();
    }

    /// <summary>The part of skep cluster recover that follows the replacement of the nodes.</summary>
    private async Task RecoverClusterAsync(SimulatedHost home, SimulatedHost successor)
    {
        await LoseAsync(home);
        await _world.Api.SendAsync(new("DELETE", $"/nodes/{home.NodeId}?force=true"));
        var command = $"cluster recover {home.NodeId} {successor.NodeId}";
        if (!HasCopies(successor) && _random.Next(2) == 0)
        {
            await _user.RunAsync(command);
            return;
        }
        _referee.AddForeignFile(successor.EnsureVolume(Path));
        await _user.TryAsync(command);
        await ReplaceOnAsync(successor);
    }

    private async Task LoseAsync(SimulatedHost home)
    {
        await BackUpAsync();
        await _loop.Delay(TimeSpan.FromSeconds(10));
        await home.PowerOffAsync();
    }

    private async Task RestoreOverOtherFilesAsync(SimulatedHost target)
    {
        _referee.AddForeignFile(target.EnsureVolume(Path));
        await _user.TryAsync($"volume restore {Volume} --to {target.Name}");
        await ReplaceOnAsync(target);
    }

    private Task ReplaceOnAsync(SimulatedHost target)
    {
        _referee.AllowReplacing(target.EnsureVolume(Path));
        return _user.RunAsync($"volume restore {Volume} --to {target.Name} --replace");
    }

    /// <summary>The link is at the folder or above it, and is there from the start or appears just after the check.</summary>
    private async Task RestoreThroughLinkAsync(SimulatedHost target)
    {
        var (link, real) = Pick([(Path, "/mnt/pg"), ("/srv", "/mnt")]);
        var remove = _referee.AddForeignFile(target.EnsureVolume("/mnt/pg"));
        if (_random.Next(2) == 0)
            target.Links[link] = real;
        else
            _world.AfterFolderCheck = host => _ = host == target && target.Links.TryAdd(link, real);
        await _user.TryAsync($"volume restore {Volume} --to {target.Name} --replace");
        _world.AfterFolderCheck = null;
        target.Links.Remove(link);
        remove();
    }

    private async Task UseWithNestedMountAsync(SimulatedHost home)
    {
        home.MountPoints.Add($"{Path}/archive");
        var remove = _referee.AddForeignFile(home.Volumes[Path]);
        await _user.TryAsync($"volume {Pick(["backup", "restore"])} {Volume}");
        remove();
        home.MountPoints.Clear();
    }

    /// <summary>Another project keeps files in the folder on that host, through a mount at it, above it or below it.</summary>
    private async Task RestoreBesideProjectAsync(SimulatedHost target)
    {
        var mounted = Pick([Path, "/srv", $"{Path}/uploads"]);
        target.EnsureVolume(mounted);
        var remove = _referee.AddForeignFile(target.EnsureVolume(Path));
        await _user.WriteServiceAsync(Neighbour, target, listed: null, mounted);
        await _user.TryAsync($"volume restore {Volume} --to {target.Name} --replace");
        await _user.RemoveServiceAsync(Neighbour);
        remove();
    }

    private async Task ListSystemFolderAsync(SimulatedHost host)
    {
        _referee.AddForeignFile(host.EnsureVolume(SystemFolder));
        await _user.WriteServiceAsync("tool_editor", host, SystemFolder, SystemFolder);
        await _loop.Delay(TimeSpan.FromSeconds(10));
        await _user.TryAsync("volume backup --project tool");
        await _user.RemoveServiceAsync("tool_editor");
    }

    /// <summary>An admin has deployed the mount or the label, and the deployer adds the other.</summary>
    private async Task OptInAsDeployerAsync()
    {
        const string Folder = "/srv/private", Service = "team_files";
        var host = _cluster.Hosts[0];
        _referee.AddForeignFile(host.EnsureVolume(Folder));
        var hasLabel = _random.Next(2) == 0;
        await _user.WriteServiceAsync(Service, host, hasLabel ? Folder : null, hasLabel ? null : Folder);
        await _user.WriteServiceAsync(Service, host, Folder, Folder, Permit.OfDeployer("team", ""));
        await _loop.Delay(TimeSpan.FromSeconds(20));
        if (_cluster.FindService(Service)!.Spec is { Task.Container.Mounts: [_, ..] } spec
            && spec.Annotations.Labels.ContainsKey(SavedFolder.Label))
            await _user.TryAsync("volume backup --project team");
        await _user.RemoveServiceAsync(Service);
    }

    private async Task RemoveAsync(SimulatedHost home)
    {
        await _user.RunAsync("down --volumes");
        await _user.TryAsync($"volume rm {Volume} --node {home.Name}");
        await _user.RunAsync("deploy");
    }

    /// <summary>The saved state has the folder on the host that it has left since.</summary>
    private async Task RestoreStateAsync(SimulatedHost target)
    {
        var state = _cluster.SaveState();
        await _user.RunAsync($"volume restore {Volume} --to {target.Name} --replace");
        _referee.Settle();
        await _loop.Delay(TimeSpan.FromSeconds(20));
        _cluster.Trace.Note("skep cluster restore");
        await _cluster.RestoreStateAsync(state, store => RestoredRecords.Unconfirm(store, _cluster.Clock.Wall, _cluster.NewId));
        await _loop.Delay(TimeSpan.FromSeconds(40));
        // The leader's background job does this.
        foreach (var check in PendingCheck.In(_cluster.State, new HashSet<string>(), _cluster.Clock.Wall))
            await _user.RunAsync($"volume confirm {check.Volume}");
    }

    private static bool HasCopies(SimulatedHost host) => host.Volumes.Keys.Any(name => name is Path or "app_logs");

    private void Violate(string invariant, string message)
    {
        if (_mutant.Counts(invariant))
            _loop.Fail(invariant, message);
    }

    private T Pick<T>(IReadOnlyList<T> items) => items[_random.Next(items.Count)];
}
