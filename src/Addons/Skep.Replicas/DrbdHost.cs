using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.Versioning;
using System.Text.Json;
using Google.Protobuf;

namespace Skep.Replicas;

/// <summary>One volume's files and device on this host. drbd.sh has the actions.</summary>
[SupportedOSPlatform("linux")]
internal sealed class DrbdHost(string volumeId, string dockerRoot, ManagerLink managers) : ICopyHost
{
    public const string DataFolder = "/var/lib/skep-replicas";
    public const string RunFolder = "/run/skep-replicas";
    public const string Script = "/usr/local/lib/skep-replicas/drbd.sh";
    public const string StateFile = "state";

    /// <summary>Leaves the low numbers to other users of DRBD.</summary>
    private const int FirstMinor = 1000;

    /// <summary>A copy takes as long as its data needs.</summary>
    private static readonly TimeSpan s_actionTimeout = TimeSpan.FromMinutes(5);

    private string? _name;

    private string Folder => $"{DataFolder}/{volumeId}";

    public StoredReplica? Load()
    {
        try
        {
            var stored = StoredReplica.Parser.ParseFrom(File.ReadAllBytes($"{Folder}/{StateFile}"));
            return stored.Volume is null ? null : stored;
        }
        catch (IOException e) when (e is FileNotFoundException or DirectoryNotFoundException or InvalidProtocolBufferException)
        {
            return null;
        }
    }

    /// <summary>Two files take turns and keep their blocks, so a volume can fail over on a full disk.</summary>
    public void Store(StoredReplica? replica) => Guard($"cannot write to {DataFolder}", () =>
    {
        var path = $"{Folder}/{StateFile}";
        var (spare, former) = ($"{path}.new", $"{path}.old");
        if (replica is null)
        {
            Array.ForEach([spare, former, path], File.Delete);
            if (!Directory.EnumerateFileSystemEntries(Folder).Any())
                Directory.Delete(Folder);
            return;
        }
        Directory.CreateDirectory(Folder, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        using (var file = File.OpenWrite(spare))
        {
            replica.WriteTo(file);
            file.SetLength(file.Position);
            file.Flush(flushToDisk: true);
        }
        if (File.Exists(path))
            File.Replace(spare, path, former);
        else
            File.Move(spare, path);
        Work.DirectorySync.Flush(Folder);
        Work.DirectorySync.Flush(DataFolder);
        if (File.Exists(former))
            File.Move(former, spare);
    });

    public DrbdState? ReadDrbd(ReplicatedVolume volume)
    {
        _name = volume.Name;
        var (minor, state) = (FirstMinor + volume.Slot, default(DrbdState));
        // The slot may have gone to another volume.
        if (File.Exists($"{RunFolder}/skep{minor}.id"))
        {
            Guard("cannot read DRBD's state", () => state = File.ReadAllText($"{RunFolder}/skep{minor}.id").TrimEnd() == volumeId
                ? DrbdState.Parse(File.ReadAllText("/proc/drbd"), minor)
                : null);
        }
        return state;
    }

    public bool IsPublished(ReplicatedVolume volume) => File.Exists(ReplicaLabels.DeviceOf(volumeId));

    public IReadOnlyList<string> FenceCalls(ReplicatedVolume volume) =>
        ReadDrbd(volume) is null ? [] : Directory.GetFiles(RunFolder, $"skep{FirstMinor + volume.Slot}.fence.*");

    public void AnswerFence(string call, bool isGranted) => Guard("cannot answer DRBD's handler", () =>
    {
        if (!File.Exists(call))
            return;
        // It is a named pipe, and opening it only to write would wait for a handler that has been killed.
        using (var pipe = new FileStream(call, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite, bufferSize: 0))
            pipe.Write(isGranted ? "granted\n"u8 : "denied\n"u8);
        File.Delete(call);
    });

    public async Task RunAsync(CopyAction action, StoredReplica replica, CancellationToken cancellation)
    {
        var (volume, isJob) = (replica.Volume, action >= CopyAction.Format);
        var function = JsonNamingPolicy.SnakeCaseLower.ConvertName($"{action}");
        var start = isJob ? new ProcessStartInfo("unshare", ["--mount", "--propagation", "slave", Script]) : new(Script);
        start.ArgumentList.Add("agent");
        start.ArgumentList.Add(function);
        start.RedirectStandardError = true;
        (string Name, object Value)[] variables =
        [
            ("ID", volumeId), ("NAME", volume.Name), ("SIZE", volume.Size), ("DOCKER_ROOT", dockerRoot),
            ("MINOR", FirstMinor + volume.Slot), ("PORT", ReplicaLabels.FirstPort + volume.Slot),
            ("FILES", $"{Folder}/{volume.Name}.{replica.Copy}"),
            ("ADDRESS", AddressOf(replica.Address)), ("PEER", AddressOf(replica.PeerAddress)), ("SECRET", replica.Secret),
        ];
        foreach (var (name, value) in variables)
            start.Environment[name] = $"{value}";
        try
        {
            using var process = ChildProcess.Start(start);
            var errors = process.StandardError.ReadToEndAsync(CancellationToken.None);
            try
            {
                await process.WaitForExitAsync(cancellation).WaitAsync(isJob ? Timeout.InfiniteTimeSpan : s_actionTimeout, cancellation);
            }
            finally
            {
                if (!process.HasExited)
                    process.Kill(entireProcessTree: true);
            }
            if (process.ExitCode != 0)
                throw new ReplicaException((await errors).TrimEnd().Split('\n')[^1] is [_, ..] last ? last : $"{function} has failed");
        }
        catch (Exception e) when (e is Win32Exception or TimeoutException)
        {
            throw new ReplicaException($"{function} has failed: {e.Message}");
        }
    }

    public Task<ReplicaAnswer> ReportAsync(ReplicaReport report, CancellationToken cancellation) =>
        managers.CallAsync((client, options) => client.ReportAsync(report, options), cancellation);

    public void Log(string line) => Console.WriteLine($"{_name ?? volumeId}: {line}");

    /// <summary>It comes from a node's label, and goes into firewall rules.</summary>
    private static string AddressOf(string text) => System.Net.IPAddress.TryParse(text, out var address) ? $"{address}" : "";

    private static void Guard(string problem, Action work)
    {
        try
        {
            work();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new ReplicaException($"{problem}: {e.Message}");
        }
    }
}
