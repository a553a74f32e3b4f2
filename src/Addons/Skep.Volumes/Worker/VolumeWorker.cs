using System.Collections.Concurrent;
using System.Runtime.Versioning;
using Skep.Volumes.Copying;
using Skep.Volumes.Files;
using Skep.Volumes.Helpers;
using static Skep.Volumes.Helpers.HelperRequest;

namespace Skep.Volumes.Worker;

/// <summary>Where a helper finds things.</summary>
/// <param name="Scratch">On the volumes' disk, and out of the applications' reach.</param>
/// <param name="Home">In memory.</param>
internal sealed record WorkerFolders(string Volumes, string Scratch, string Staging, string Kept, string Cache, string Home)
{
    public string Restic { get; init; } = "restic";

    public string Stamps { get; init; } = VolumeProgram.Stamps;

    /// <summary>The part of the disk that may be taken for staging copies to stay.</summary>
    public double MaxUseWithStaging { get; init; } = 0.5;

    public static WorkerFolders InContainer { get; } =
        new(VolumeProgram.Folder, VolumeProgram.Copies, VolumeProgram.Staging, VolumeProgram.Kept, VolumeProgram.Cache,
            VolumeProgram.Home);
}

/// <summary>Carries out the requests of a command, one at a time.</summary>
/// <param name="acceptSource">Waits for the sending side of a copy.</param>
[SupportedOSPlatform("linux")]
internal sealed class VolumeWorker(WorkerFolders folders, HelperListener listener, Func<Stream> acceptSource) : IDisposable
{
    private const int BufferSize = 64 << 10;

    private readonly KeptCopies _kept = new(folders.Kept);
    private readonly VolumeLocks _dataLocks = new(folders.Kept);
    private readonly VolumeLocks _stagingLocks = new(folders.Cache);
    private readonly OldCopy _old = new();
    private readonly FileMoveWorker _files = new(folders.Volumes, new FileMoveEngine());
    private readonly Dictionary<string, Repository> _repositories = [];
    private readonly ConcurrentStack<Action> _deferred = new();
    private readonly Action<long, long> _progress = listener.Progress ?? ((_, _) => { });
    private LocalCopy? _staging;
    private CopyTarget? _receiver;

    private List<VolumeDirectory> Volumes => Disk.Look(folders.Volumes) is null ? []
        : [.. Disk.Names(folders.Volumes).Order(StringComparer.Ordinal).Select(DirectoryOf)];

    /// <returns>The reply.</returns>
    /// <exception cref="IOException">It has failed.</exception>
    public object Do(HelperRequest request)
    {
        // The helper of a killed command may still be completing a swap.
        Volumes.ForEach(volume => _dataLocks.Lock(volume.Name));
        // That of an interrupted backup may still be clearing the staging copy.
        if (request is Stage or ClearStaging)
            Volumes.ForEach(volume => _stagingLocks.Lock(volume.Name));
        switch (request)
        {
            case HelperRequest<Done> step:
                Run(step);
                return new Done();
            case Inspect:
                return InspectDisk();
            case LookAtFolder look:
                return new HostRoot(VolumeProgram.Host).Look(look.Path, look.Creates);
            case Identify identify:
                return HostRoot.IdOf(Disk.Look(DirectoryOf(identify.Volume).Path)!.Value);
            case Receive receive:
                return (_receiver ??= AcceptSource(receive.IsInPlace)).Pass(receive.IsLast, _progress);
            case Keep keep:
                return _kept.Keep([.. keep.Volumes.Select(DirectoryOf)], keep.Name, keep.KeepsEmpty, _progress);
            case ListKept:
                return _kept.List().ToArray();
            case OpenRepository open:
                return RepositoryOf(open.Volume).Open(open.Writes, open.Creates);
            case Upload upload:
                return RepositoryOf(upload.Volume).Upload(upload.IsStaged ? folders.Staging : folders.Volumes, upload, _progress);
            case UploadOutput output:
                return RepositoryOf(output.Volume).Upload(output, Environment.ProcessPath!);
            case Measure measure:
                return RepositoryOf(measure.Volume).Measure(measure.Snapshot);
            case ReadSecret secret:
                return File.ReadAllText($"/run/secrets/{Path.GetFileName(secret.Name)}");
            case ListWriters list:
                return NodeEngine.WritersOfAsync(list.Volume).GetAwaiter().GetResult();
            case FindFiles find:
                return NodeEngine.FindAsync(find).GetAwaiter().GetResult();
            case DeliverFile deliver:
                return _files.Deliver(deliver.Place);
            case RemoveVolume remove:
                NodeEngine.RemoveVolumeAsync(VolumeLabels.StagingPrefix + remove.Volume).GetAwaiter().GetResult();
                return NodeEngine.RemoveVolumeAsync(remove.Volume, remove.Project).GetAwaiter().GetResult();
            default:
                throw new IOException($"the helper container got the unknown request {request.GetType().Name}. "
                    + "Its image must have the same version as skep");
        }
    }

    /// <summary>Ends restic, and does what was deferred.</summary>
    public void Abort()
    {
        foreach (var repository in _repositories.Values.ToList())
            repository.Abort();
        RunDeferred();
    }

    public void Dispose()
    {
        _staging?.Dispose();
        _kept.Dispose();
        _dataLocks.Dispose();
        _stagingLocks.Dispose();
    }

    private void Run(HelperRequest<Done> request)
    {
        switch (request)
        {
            case Send send:
                StartSending(send.To);
                break;
            case Seed { Moves: true } seed:
                DirectoryOf(seed.Volume).MoveToIncoming();
                break;
            case Seed seed:
                _old.Folders[seed.Volume] = DirectoryOf(seed.Volume).Path;
                break;
            case LoadKept load:
                DirectoryOf(load.Into).Load(_kept.PathOf(load.Volume, load.Name), _progress);
                break;
            case RemoveKept remove:
                _kept.Remove(remove.Volume, remove.Name);
                break;
            case Swap swap:
                VolumeDirectory.Swap([.. swap.Lineages.Select(one => (DirectoryOf(one.Key), one.Value))], _old);
                break;
            case Discard { IsDeferred: true }:
                _deferred.Push(DiscardAll);
                break;
            case Discard:
                DiscardAll();
                break;
            case Mark mark:
                DirectoryOf(mark.Volume).SetMark(mark.As);
                break;
            case WriteStamp write:
                new StampFiles(folders.Stamps).Write(write.Volume, write.Stamp);
                break;
            case Stage stage:
                (_staging ??= StartStaging()).Target.Pass(stage.IsLast, _progress, isLasting: false);
                break;
            case ClearStaging:
                ClearStagingCopies();
                break;
            case AddRepository add:
                _repositories[add.Volume] = new(add.Volume, new(add.Settings, folders));
                break;
            case Download download:
                DownloadSnapshot(download);
                break;
            case Dump dump:
                RepositoryOf(dump.Volume).Dump(dump.Snapshot, dump.Path, listener.Data!);
                break;
            case Forget forget:
                RepositoryOf(forget.Volume).Forget(forget.Snapshots, forget.Prunes);
                break;
            case RunHook { IsDeferred: true } hook:
                _deferred.Push(() => Run(hook with { IsDeferred = false }));
                break;
            case RunHook hook:
                NodeEngine.RunAsync(hook).GetAwaiter().GetResult();
                break;
            case UseAsScratch:
                ClearAll();
                _deferred.Push(ClearAll);
                break;
            case PrepareFolder prepare:
                _files.Prepare(prepare);
                break;
            case Freeze freeze:
                _deferred.Push(_files.Thaw);
                _files.Freeze(freeze.Volumes);
                break;
            case SaveJournals save:
                _files.SaveJournals(save.Volume);
                break;
            case RetireFiles retire:
                _files.Retire(retire.Volumes);
                break;
            case Finish:
                RunDeferred();
                break;
        }
    }

    private DiskReport InspectDisk()
    {
        var volumes = Volumes;
        // A volume may be a file system of its own.
        var free = volumes.Select(volume => volume.Path).Append(folders.Scratch).Min(Disk.FreeSpace);
        return new(free, DiskUse(), [.. volumes.Select(volume => volume.Inspect())]) { Stamps = new StampFiles(folders.Stamps).ReadAll() };
    }

    private double DiskUse()
    {
        var disk = new DriveInfo(folders.Scratch);
        double used = disk.TotalSize - disk.TotalFreeSpace;
        return used / Math.Max(1, used + disk.AvailableFreeSpace);
    }

    private void DownloadSnapshot(Download download)
    {
        var volume = DirectoryOf(download.Into);
        var folder = download.IsStaged
            ? Directory.CreateDirectory($"{folders.Scratch}/{download.Into}").FullName
            : volume.CreateDownloadFolder();
        RepositoryOf(download.Volume).Download(download.Snapshot, folder, _progress);
        var restored = $"{folder}/{download.Volume}";
        if (Disk.Look(restored)?.Kind != FileKind.Folder)
            throw new IOException($"the snapshot has no volume {download.Volume}");
        if (download.IsStaged)
            volume.Load(restored, _progress);
        else
            volume.Adopt(restored);
        Disk.Remove(folder);
    }

    private void StartSending(HelperAddress target)
    {
        var socket = HelperSockets.ReachAsync(target.Hostname, CancellationToken.None).GetAwaiter().GetResult();
        var paths = PathsOf(volume => volume.Path);
        // The other side accepts the connection at its first Receive, and hears of all later failures.
        _ = Task.Factory.StartNew(() =>
        {
            using var key = HelperKey.Read(target.Key);
            using var stream = HelperSockets.GreetAsync(key, socket, HelperSockets.Source, CancellationToken.None).GetAwaiter().GetResult();
            new CopySource(paths, Reader(stream), Writer(stream)).Run();
        }, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    private CopyTarget AcceptSource(bool isInPlace)
    {
        var source = acceptSource();
        var paths = PathsOf(volume => isInPlace ? volume.Path : volume.EnsureIncoming());
        return new(paths, Reader(source), Writer(source)) { Old = _old };
    }

    /// <summary>One failure does not leave the rest undone.</summary>
    private void RunDeferred()
    {
        if (!_deferred.TryPop(out var work))
            return;
        try
        {
            work();
        }
        finally
        {
            RunDeferred();
        }
    }

    private void DiscardAll()
    {
        foreach (var volume in Volumes)
        {
            volume.Discard();
            _kept.Discard(volume.Name);
        }
    }

    private LocalCopy StartStaging()
    {
        _deferred.Push(() =>
        {
            if (DiskUse() > folders.MaxUseWithStaging)
                ClearStagingCopies();
        });
        return new(PathsOf(volume => volume.Path), PathsOf(volume => StagingOf(volume).Path));
    }

    private void ClearStagingCopies() => Volumes.ForEach(volume => StagingOf(volume).Clear());

    private VolumeDirectory StagingOf(VolumeDirectory volume) => volume with { Path = $"{folders.Staging}/{volume.Name}" };

    private void ClearAll() => Volumes.ForEach(volume => volume.Clear());

    private Dictionary<string, string> PathsOf(Func<VolumeDirectory, string> path) => Volumes.ToDictionary(volume => volume.Name, path);

    private VolumeDirectory DirectoryOf(string volume) => new(volume, $"{folders.Volumes}/{volume}");

    private Repository RepositoryOf(string volume) => _repositories.GetValueOrDefault(volume)
        ?? (_repositories[volume] = new(volume, new(File.ReadAllText(Saving.BackupRecord.PathOf(volume)), folders)));

    private static BinaryReader Reader(Stream stream) => new(new BufferedStream(stream, BufferSize));

    private static BinaryWriter Writer(Stream stream) => new(new BufferedStream(stream, BufferSize));
}
