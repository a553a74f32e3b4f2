using System.Diagnostics;
using System.Text.Json;
using Skep.Volumes;
using Skep.Volumes.Files;
using Skep.Volumes.Helpers;
using Skep.Volumes.Saving;
using Skep.Volumes.Worker;
using Xunit;
using static Skep.Volumes.Helpers.HelperRequest;

namespace Skep.UnitTests.Volumes;

/// <summary>The steps of a helper on real files, with the restic of the system image.</summary>
[Trait("Category", "slow")]
public sealed class VolumeWorkerTests : IDisposable
{
    private const string Volume = "data";

    private static readonly Lazy<string> s_restic = new(() => Fetch("scripts/fetch-restic"));

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("skep-worker-");
    private readonly List<byte> _fetched = [];
    private VolumeWorker? _worker;
    private double _maxDiskUse = 1;

    public VolumeWorkerTests() => StartHelper();

    private string Data => Folder($"volumes/{Volume}");

    private string Staging => Folder($"staging/{Volume}");

    public void Dispose()
    {
        _worker?.Dispose();
        Disk.Remove(_folder.FullName);
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(2, false)]
    [InlineData(3, true)]
    public void A_random_tree_survives_a_restore_and_the_former_one_is_kept(int seed, bool isStaged)
    {
        // restic has no sockets, and helpers may not read trusted attributes. The manual lists all of these limits.
        var tree = new RandomTree(seed, Data) { HasSockets = false, HasTrustedAttributes = false, HasSpecialHardLinks = false, HasOddDates = false };
        tree.Fill(150);
        Directory.CreateDirectory($"{Data}/inner/{VolumeLayout.Aside}");
        var original = CopyAs("original");
        var snapshot = BackUp(isStaged);
        tree.Mutate(40);
        Disk.SetAttribute(Data, "system.posix_acl_default", RandomTree.Acl(77));
        var former = CopyAs("former");

        var kept = Restore(new Download(Volume, snapshot.Id, Volume, isStaged));
        Assert.Equal("", Rsync.Differences(original, Data));
        Assert.Null(Disk.Look($"{Data}/{VolumeLayout.Incoming}"));
        Restore(new LoadKept(Volume, kept, Volume));
        Assert.Equal("", Rsync.Differences(former, Data));
        Assert.Equal([kept, $"{kept}-2"], Ask(new ListKept()).Select(copy => copy.Name));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_change_with_the_same_size_and_date_is_backed_up(bool isStaged)
    {
        foreach (var content in (string[])["AAAA", "BBBB"])
        {
            File.WriteAllText($"{Data}/file", content);
            File.SetLastWriteTimeUtc($"{Data}/file", DateTime.UnixEpoch.AddSeconds(1));
            _fetched.Clear();
            Ask(new Dump(Volume, BackUp(isStaged).Id, "file"));
            Assert.Equal(content, System.Text.Encoding.UTF8.GetString([.. _fetched]));
        }
    }

    [Fact]
    public void Backups_reuse_the_staging_copy_whatever_has_happened_to_it()
    {
        var tree = new RandomTree(4, Data) { HasSockets = false, HasTrustedAttributes = false, HasSpecialHardLinks = false, HasOddDates = false };
        tree.Fill(100);
        BackUp(isStaged: true);
        Ask(new Finish());
        Assert.Equal("", Rsync.Differences(Data, Staging));
        tree.Mutate(40);
        new RandomTree(5, Staging) { HasTrustedAttributes = false }.Mutate(20);
        var (original, snapshot) = (CopyAs("original"), BackUp(isStaged: true));

        tree.Mutate(20);
        Restore(new Download(Volume, snapshot.Id, Volume, IsStaged: true));
        Assert.Equal("", Rsync.Differences(original, Data));
    }

    [Fact]
    public void The_staging_copy_is_removed_from_a_full_disk_also_when_the_command_is_killed()
    {
        File.WriteAllText($"{Data}/rows", "1");
        _maxDiskUse = 0;
        BackUp(isStaged: true);
        Assert.Equal(["rows"], Disk.Names(Staging));
        _worker!.Abort();
        Assert.Empty(Disk.Names(Staging));
    }

    [Fact]
    public async Task A_backup_does_not_stage_until_the_helper_of_an_interrupted_one_has_ended()
    {
        File.WriteAllText($"{Data}/rows", "1");
        // As in the cluster, the helpers of backups have no kept copies, and so no lock on the data.
        var folders = Folders() with { Kept = $"{_folder}/missing" };
        using var next = new VolumeWorker(folders, new(), () => throw new NotSupportedException());
        Task staging;
        using (var interrupted = new VolumeWorker(folders with { MaxUseWithStaging = 0 }, new(), () => throw new NotSupportedException()))
        {
            interrupted.Do(new Stage(IsLast: false));
            Assert.Throws<IOException>(TryLock);
            staging = Task.Run(() => next.Do(new Stage(IsLast: true)), TestContext.Current.CancellationToken);
            // If it copied before it took the lock, it would lose its copy.
            await Task.WhenAny(staging, Task.Delay(TimeSpan.FromSeconds(1), TestContext.Current.CancellationToken));
            interrupted.Abort();
            Assert.Throws<IOException>(TryLock);
            Assert.False(staging.IsCompleted);
        }
        await staging;
        Assert.Throws<IOException>(TryLock);
        Assert.Equal("", Rsync.Differences(Data, Staging));

        // A shared lock fails only beside an exclusive one. This shows who holds it, however slow the machine is.
        void TryLock() => File.Open($"{folders.Cache}/.{Volume}.lock", FileMode.Open, FileAccess.Read, FileShare.ReadWrite).Dispose();
    }

    [Fact]
    public void Holes_and_odd_dates_survive()
    {
        using (var file = File.Create($"{Data}/sparse"))
            file.SetLength(300 << 20);
        Run("touch", "-d", "1969-07-20 20:17:40.5", $"{Data}/past");
        Run("touch", "-d", "2300-01-01", $"{Data}/future");
        var past = Disk.Look($"{Data}/past")!.Value.Modified;
        var snapshot = BackUp(isStaged: true);
        Restore(new Download(Volume, snapshot.Id, Volume, IsStaged: true));
        Assert.InRange(Disk.Look($"{Data}/sparse")!.Value.Allocated, 0, 1 << 20);
        Assert.Equal(past, Disk.Look($"{Data}/past")!.Value.Modified);
        Assert.True(File.Exists($"{Data}/future"));
    }

    [Fact]
    public void A_backup_of_release_0_2_restores_and_continues()
    {
        File.WriteAllText($"{Data}/rows", "old");
        var restic = $"{Fetch("scripts/fetch-program", "restic")}artifacts/programs/restic/usr/bin/restic";
        string[] old = ["-C", Folder("volumes"), "RESTIC_PASSWORD=secret",
            Path.Combine(SourceTree.Root, restic), "--no-cache", "-r", $"{Folder("storage")}/{Volume}"];
        Assert.StartsWith("restic 0.14", Run("env", [.. old, "version"]), StringComparison.Ordinal);
        Run("env", [.. old, "init"]);
        Run("env", [.. old, "backup", "--time", "2026-01-01 00:00:00", "--exclude", VolumeLayout.Aside, "--ignore-inode",
            "--ignore-ctime", "--host", "skep", Volume]);
        File.WriteAllText($"{Data}/rows", "newer");

        var legacy = Assert.Single(Ask(new OpenRepository(Volume, Writes: false)).Snapshots);
        Assert.Equal((null, 3), (legacy.Size, Ask(new Measure(Volume, legacy.Id))));
        Restore(new Download(Volume, legacy.Id, Volume, IsStaged: false));
        Assert.Equal("old", File.ReadAllText($"{Data}/rows"));
        var next = BackUp(isStaged: true);
        Ask(new Forget(Volume, [legacy.Id], Prunes: true));
        var left = Assert.Single(Ask(new OpenRepository(Volume, Writes: false)).Snapshots);
        Assert.Equal((next.Id, next.Time, next.Tags with { Cluster = Environment.MachineName }, 3), (left.Id, left.Time, left.Tags, left.Size));
    }

    [Fact]
    public void A_missing_repository_a_wrong_key_and_a_dead_server_are_told_apart()
    {
        Assert.Equal(RepositoryState.Missing, Ask(new OpenRepository(Volume, Writes: true)).State);
        Assert.Equal(64, Ask(new OpenRepository(Volume, Writes: true, Creates: true)).Id.Length);
        Ask(new AddRepository(Volume, $"RESTIC_REPOSITORY={Folder("storage")}/{Volume}\nRESTIC_PASSWORD=other\n"));
        Assert.Equal(RepositoryState.WrongPassword, Ask(new OpenRepository(Volume, Writes: true, Creates: true)).State);

        using var closed = new System.Net.Sockets.Socket(System.Net.Sockets.SocketType.Stream, System.Net.Sockets.ProtocolType.Tcp);
        closed.Bind(new System.Net.IPEndPoint(System.Net.IPAddress.Loopback, 0));
        Ask(new AddRepository(Volume, $"RESTIC_REPOSITORY=rest:http://me:hidden@127.0.0.1:{((System.Net.IPEndPoint)closed.LocalEndPoint!).Port}/\nRESTIC_PASSWORD=x\n"));
        var error = Assert.Throws<IOException>(() => Ask(new OpenRepository(Volume, Writes: true, Creates: true))).Message;
        Assert.Contains("connection refused", error, StringComparison.Ordinal);
        Assert.DoesNotContain("hidden", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Aborting_a_call_that_is_just_ending_does_not_fail()
    {
        var restic = new Restic("", Folders("true"));
        var calls = Task.Run(() => Enumerable.Range(0, 100).Select(_ => restic.Try(new("version"))).ToList());
        while (await Task.WhenAny(calls, Task.Delay(1, TestContext.Current.CancellationToken)) != calls)
            restic.Abort();
        const int Killed = 128 + 9;
        Assert.All(await calls, result => Assert.True(result.ExitCode is 0 or Killed, result.Reason));
    }

    [Fact]
    public void A_backup_that_lacks_a_file_fails_and_is_tagged()
    {
        File.WriteAllText($"{Data}/private", "");
        File.SetUnixFileMode($"{Data}/private", UnixFileMode.None);
        // As on NFS with root squash.
        var denied = $"{_folder}/denied-restic";
        var wrapper = Environment.IsPrivilegedProcess ? "setpriv --bounding-set -dac_override,-dac_read_search" : "";
        File.WriteAllText(denied, $"#!/bin/sh\nexec {wrapper} {s_restic.Value} \"$@\"\n");
        File.SetUnixFileMode(denied, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        Assert.Contains("private: permission denied", Assert.Throws<IOException>(() => BackUp(isStaged: false, denied)).Message);
        Assert.True(Assert.Single(Ask(new OpenRepository(Volume, Writes: false)).Snapshots).Tags.IsIncomplete);
    }

    [Fact]
    public void A_mark_holds_only_while_the_copy_is_unchanged()
    {
        File.WriteAllText($"{Data}/rows", "1");
        var before = Ask(new Inspect()).Of(Volume);
        Ask(new Mark(Volume, new("lineage", before.Fingerprint)));
        Ask(new Seed(Volume, Moves: false));
        Assert.True(Ask(new Inspect()).Of(Volume).IsOldCopy);

        // Change times are only as exact as the kernel's tick.
        Thread.Sleep(20);
        var date = File.GetLastWriteTimeUtc($"{Data}/rows");
        File.WriteAllText($"{Data}/rows", "2");
        File.SetLastWriteTimeUtc($"{Data}/rows", date);
        var after = Ask(new Inspect()).Of(Volume);
        Assert.Equal((true, before.DirectoryId), (after.HasOtherData, after.DirectoryId));
        Disk.Remove(Data);
        StartHelper();
        Assert.NotEqual(before.DirectoryId, Ask(new Inspect()).Of(Volume).DirectoryId);
    }

    [Fact]
    public void A_swap_that_fails_in_one_volume_leaves_all_of_them_marked()
    {
        File.WriteAllText($"{Folder($"volumes/{Volume}/{VolumeLayout.Incoming}/data")}/rows", "new");
        Folder($"volumes/more/{VolumeLayout.Incoming}/data");
        // Too deep to remove.
        var nested = string.Concat(Enumerable.Repeat("d/", 1200));
        Run("sh", "-c", $"cd {Folder("volumes/more")} && mkdir -p e/{nested} {nested} && mv e {nested}");
        Assert.Throws<IOException>(() => Ask(Swap.Of([Volume, "more"], _ => "lineage")));
        Run("rm", "-r", Folder("volumes/more/d"));

        Assert.Equal("new", File.ReadAllText($"{Data}/rows"));
        Assert.All(Ask(new Inspect()).Volumes, volume => Assert.Equal((true, false), (volume.IsIncomplete, volume.IsOldCopy)));
    }

    [Fact]
    public void A_link_in_the_place_of_the_incoming_folder_leads_nowhere()
    {
        File.WriteAllText($"{Data}/rows", "1");
        File.WriteAllText($"{Folder("outside/data")}/secret", "");
        var snapshot = BackUp(isStaged: false);
        Disk.MakeLink($"{Data}/{VolumeLayout.Incoming}", Folder("outside"));
        Assert.Throws<IOException>(() => Ask(Swap.Of([Volume])));
        Restore(new Download(Volume, snapshot.Id, Volume, IsStaged: true));
        Assert.Equal(["secret"], Disk.Names(Folder("outside/data")));
        Assert.Equal(["rows"], Disk.Names(Data));
    }

    private static string Fetch(string script, params string[] arguments) => Run(Path.Combine(SourceTree.Root, script), arguments);

    private static string Run(string program, params string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo("timeout", ["600", program, .. arguments]) { RedirectStandardOutput = true })!;
        var output = process.StandardOutput.ReadToEnd().Trim();
        process.WaitForExit();
        Assert.SkipWhen(process.ExitCode == 3 && program.Contains("fetch", StringComparison.Ordinal), "restic cannot be downloaded");
        Assert.Equal(0, process.ExitCode);
        return output;
    }

    /// <summary>Each command has a helper of its own.</summary>
    private void StartHelper(string? restic = null)
    {
        _worker?.Dispose();
        _ = (Data, Staging);
        Disk.Remove(Folder("scratch"));
        _worker = new(Folders(restic), new(Data: _fetched.AddRange), () => throw new NotSupportedException());
        Ask(new AddRepository(Volume, $"RESTIC_REPOSITORY={Folder("storage")}/{Volume}\nRESTIC_PASSWORD=secret\n"));
    }

    private WorkerFolders Folders(string? restic = null) =>
        new(Folder("volumes"), Folder("scratch"), Folder("staging"), Folder("kept"), Folder("cache"), Folder("home"))
        {
            Restic = restic ?? s_restic.Value,
            MaxUseWithStaging = _maxDiskUse,
        };

    private Snapshot BackUp(bool isStaged, string? restic = null)
    {
        StartHelper(restic);
        Ask(new OpenRepository(Volume, Writes: true, Creates: true));
        if (isStaged)
            Ask(new Stage(IsLast: true));
        var time = DateTimeOffset.FromUnixTimeMilliseconds(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        return Ask(new Upload(Volume, time, isStaged, new() { Source = "here", Bytes = 3 }, [])).Snapshot;
    }

    /// <returns>The name of the kept copy.</returns>
    private string Restore(HelperRequest<Done> fetch)
    {
        StartHelper();
        Ask(fetch);
        Ask(new Keep([Volume], Name: null));
        var kept = Ask(new Keep([Volume], KeptCopy.NameAt(DateTimeOffset.UnixEpoch)));
        Ask(Swap.Of([Volume]));
        return kept;
    }

    /// <summary>Request and reply go through JSON, as on the wire.</summary>
    private TReply Ask<TReply>(HelperRequest<TReply> request)
    {
        var json = JsonSerializer.Serialize(request, HelperJson.Default.HelperRequest);
        var reply = _worker!.Do(JsonSerializer.Deserialize(json, HelperJson.Default.HelperRequest)!);
        return (TReply)JsonSerializer.Deserialize(JsonSerializer.Serialize(reply, reply.GetType(), HelperJson.Default),
            typeof(TReply), HelperJson.Default)!;
    }

    private string CopyAs(string name)
    {
        // rsync 3.2.7 loses the group entry of some ACLs.
        Run("cp", "-aT", Data, Folder(name));
        return Folder(name);
    }

    private string Folder(string path) => Directory.CreateDirectory($"{_folder.FullName}/{path}").FullName;
}
