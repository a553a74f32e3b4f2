using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Skep.View;
using Skep.Volumes.Copying;
using Skep.Volumes.Files;
using Skep.Volumes.Helpers;

namespace Skep.Volumes.Saving;

/// <summary>The program beside volumes that saves them and brings them back. restic does the work: it encrypts, and sends only what a repository lacks.</summary>
/// <param name="root">The folder with the volumes.</param>
/// <param name="copies">A folder for copies of them.</param>
internal sealed class LedRestic(string root, string copies, Stream leader) : LedProgram(leader)
{
    /// <summary>Makes a volume's repository, unless it is there.</summary>
    public const string Open = "open";

    /// <summary>Fails unless the disk takes so many bytes more, or the volumes a second time. Says how full it is.</summary>
    public const string Room = "room";

    /// <summary>Runs a command in a container of a service: now, or at <see cref="Finish"/>.</summary>
    public const string Before = "before";
    public const string After = "after";

    /// <summary>Does what was put off. That happens without a word too when the leader is cut off.</summary>
    public const string Finish = "finish";

    /// <summary>Copies all volumes within the node.</summary>
    public const string Copy = "copy";

    /// <summary>The same while nobody uses them. Only such a copy has all files of one moment.</summary>
    public const string CopyStill = "copy-still";

    /// <summary>Saves the copy of a volume, and says its bytes and those that travelled.</summary>
    public const string SaveCopy = "save-copy";

    /// <summary>Saves a volume itself, which may be in use.</summary>
    public const string Save = "save";

    /// <summary>Removes old snapshots.</summary>
    public const string Forget = "forget";

    /// <summary>Brings the newest snapshots up to a time into the volumes, beside the present data, and says from when they are.</summary>
    public const string Fetch = "fetch";

    /// <summary>Exchanges the present data and what was fetched.</summary>
    public const string Exchange = "exchange";

    /// <summary>Removes what was exchanged, or not needed.</summary>
    public const string Clear = "clear";

    /// <summary>The volumes are only for a trial: they are emptied now, and at <see cref="Finish"/>.</summary>
    public const string Scratch = "scratch";

    /// <summary>Left on the disk for the services, which go on writing.</summary>
    private const long Reserve = 200 << 20;

    /// <summary>Snapshots of one volume belong together, on whatever node it was.</summary>
    private static readonly string[] s_host = ["--host", "skep"];

    private readonly ConcurrentStack<Action> _later = new();
    private LocalCopy? _copy;

    /// <summary>Whether the only copy of some former data may be aside.</summary>
    private bool _isExchanged;

    /// <summary>A task whose words may hold anything.</summary>
    public static string Line(IEnumerable<string> words) => string.Join(' ', words.Select(Uri.EscapeDataString));

    /// <summary>See <see cref="Finish"/>. One failure does not keep the rest undone.</summary>
    public void DoLater()
    {
        if (!_later.TryPop(out var work))
            return;
        try
        {
            work();
        }
        finally
        {
            DoLater();
        }
    }

    /// <summary>The newest moment that all volumes have: a backup that was cut off has saved only some. Without one, the newest of each.</summary>
    internal static List<(DateTimeOffset Time, string Id)> Choose(List<List<(DateTimeOffset Time, string Id)>> volumes)
    {
        var common = volumes.Select(snapshots => snapshots.Select(snapshot => snapshot.Time)).Aggregate(Enumerable.Intersect).DefaultIfEmpty(DateTimeOffset.MaxValue).Max();
        return [.. volumes.Select(snapshots => snapshots.Where(snapshot => snapshot.Time <= common).MaxBy(snapshot => snapshot.Time))];
    }

    protected override bool IsWhole(string task) => task is Exchange or Finish;

    protected override string Do(string task)
    {
        switch (Array.ConvertAll(task.Split(' '), Uri.UnescapeDataString))
        {
            case [Open, var volume]:
                OpenRepository(volume);
                break;
            case [Room, .. var bytes]:
                return NeedRoom(bytes is [var given] ? Leader.Number(given) : VolumeFolder.SizeOf(root, []));
            case [Before, var name, var service, .. var command]:
                ContainerCommand.RunAsync($"the command 'before' of {name}", service, command).GetAwaiter().GetResult();
                break;
            case [After, var name, var service, .. var command]:
                _later.Push(() => ContainerCommand.RunAsync($"the command 'after' of {name}", service, command).GetAwaiter().GetResult());
                break;
            case [Finish]:
                DoLater();
                break;
            case [Copy or CopyStill]:
                (_copy ??= new LocalCopy(HelperPrograms.FoldersIn(root), HelperPrograms.FoldersIn(root, copies))).Target.Pass(isLast: task == CopyStill, Tell, isLasting: false);
                break;
            case [(Save or SaveCopy) and var kind, var volume, var time, .. var excluded]:
                return SaveFrom(kind == Save ? root : copies, volume, TimeOf(time), excluded);
            case [Forget, var volume, .. var kept]:
                new Restic(volume).Run(["forget", "--prune", "--group-by", "host", .. kept]);
                break;
            case [Fetch, var until]:
                return FetchAll(TimeOf(until)).ToString("O");
            case [Exchange]:
                ExchangeAll();
                break;
            case [Clear]:
                ClearAll();
                break;
            case [Scratch]:
                EmptyAll();
                _later.Push(EmptyAll);
                break;
            default:
                throw new IOException($"this version of skep cannot {task.Split(' ')[0]}: make its image anew (skep volume image)");
        }
        return "";
    }

    private static DateTimeOffset TimeOf(string text) => DateTimeOffset.Parse(text, CultureInfo.InvariantCulture);

    private static void OpenRepository(string volume)
    {
        try
        {
            new Restic(volume).Run(["init"]);
        }
        catch (IOException e) when (e.Message.Contains("already", StringComparison.Ordinal))
        {
            // An earlier backup has made it.
        }
        catch (IOException e) when (e.Message.Contains("Close: ssh", StringComparison.Ordinal))
        {
            // It is made. Some servers of sftp, such as rclone's, end a session without an exit code.
        }
    }

    private string NeedRoom(long bytes)
    {
        var disk = new DriveInfo(copies);
        if (bytes > 0 && disk.AvailableFreeSpace < bytes + Reserve)
            throw new IOException($"the node's disk is too full for a second copy of the data: {Quantities.Size(bytes + Reserve)} are needed, {Quantities.Size(disk.AvailableFreeSpace)} are free");
        double taken = disk.TotalSize - disk.TotalFreeSpace;
        return (taken / (taken + disk.AvailableFreeSpace)).ToString("0.00", CultureInfo.InvariantCulture);
    }

    /// <param name="time">The moment that the data shows.</param>
    /// <param name="excluded">Folders whose content is left out, each with its volume in front.</param>
    private string SaveFrom(string folder, string volume, DateTimeOffset time, string[] excluded)
    {
        JsonNode? summary = null;
        new Restic(volume) { Folder = folder, MayMissFiles = folder == root }.Run(
        [
            "backup", "--json", "--time", time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss.fff", CultureInfo.InvariantCulture), "--exclude", VolumeExchange.AsideName, .. excluded.Select(path => $"--exclude={folder}/{path}/*"),
            .. folder == root ? [] : (string[])["--ignore-inode", "--ignore-ctime"], .. s_host, volume,
        ], line =>
        {
            var said = line.StartsWith('{') ? JsonNode.Parse(line) : null;
            if (said?["message_type"]?.GetValue<string>() == "summary")
                summary = said;
            else if (said?["total_bytes"]?.GetValue<long>() is { } total)
                Tell(said["bytes_done"]?.GetValue<long>() ?? 0, total);
        });
        return summary is null ? throw new IOException("restic did not say what it saved") : $"{summary["total_bytes_processed"]} {summary["data_added"]}";
    }

    private DateTimeOffset FetchAll(DateTimeOffset until)
    {
        var volumes = Disk.Names(root);
        var chosen = Choose([.. volumes.Select(volume => SnapshotsOf(volume, until))]);
        ClearAll();
        _later.Push(() =>
        {
            if (!_isExchanged)
                ClearAll();
        });
        var free = new DriveInfo(copies).AvailableFreeSpace;
        foreach (var (volume, snapshot) in volumes.Zip(chosen))
        {
            var fetching = Task.Factory.StartNew(() => new Restic(volume).Run(["restore", snapshot.Id, "--target", new VolumeExchange(root, copies, volume).Aside]), TaskCreationOptions.LongRunning);
            // Before 0.16, restic does not say how far a restore is.
            while (Task.WaitAny([fetching], TimeSpan.FromSeconds(1)) < 0)
                Tell(Math.Max(0, free - new DriveInfo(copies).AvailableFreeSpace), 0);
            fetching.GetAwaiter().GetResult();
            Disk.Flush($"{root}/{volume}");
        }
        return chosen.Min(snapshot => snapshot.Time);
    }

    private static List<(DateTimeOffset Time, string Id)> SnapshotsOf(string volume, DateTimeOffset until)
    {
        var list = "[]";
        new Restic(volume).Run(["snapshots", "--json", "--no-lock", .. s_host], line => list = line);
        var snapshots = (JsonNode.Parse(list)?.AsArray() ?? []).Select(snapshot => (Time: TimeOf(snapshot!["time"]!.GetValue<string>()), Id: snapshot["id"]!.GetValue<string>())).ToList();
        return snapshots.FindAll(snapshot => snapshot.Time <= until) is { Count: > 0 } found ? found
            : throw new IOException(snapshots.Count == 0 ? $"{volume} has no backup" : string.Create(CultureInfo.InvariantCulture, $"{volume} has no backup from {until:yyyy-MM-dd HH:mm} UTC or before. The oldest is from {snapshots.Min(snapshot => snapshot.Time):yyyy-MM-dd HH:mm}"));
    }

    private void ExchangeAll()
    {
        var isTakenBack = _isExchanged;
        _isExchanged = true;
        Disk.Names(root).ForEach(volume => new VolumeExchange(root, copies, volume).Run());
        CopyMark.Set(root, isCopy: false);
        _isExchanged = !isTakenBack;
    }

    private void ClearAll() => Disk.Names(root).ForEach(volume => Disk.Remove(new VolumeExchange(root, copies, volume).Aside));

    private void EmptyAll() => Disk.Names(root).ForEach(volume => Disk.Names($"{root}/{volume}").ForEach(name => Disk.Remove($"{root}/{volume}/{name}")));
}
