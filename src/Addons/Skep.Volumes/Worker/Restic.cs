using System.ComponentModel;
using System.Diagnostics;
using Skep.Volumes.Storage;

namespace Skep.Volumes.Worker;

/// <summary>One call of restic.</summary>
internal sealed record ResticCall(params IReadOnlyList<string> Arguments)
{
    public string Folder { get; init; } = "/";

    /// <summary>Reads its output.</summary>
    public Action<StreamReader> Output { get; init; } = output => output.BaseStream.CopyTo(Stream.Null);

    /// <summary>How long the storage may fail. By itself, restic retries for 15 minutes.</summary>
    public TimeSpan RetryTimeout { get; init; } = TimeSpan.FromMinutes(3);

    public TimeSpan Timeout { get; init; } = TimeSpan.MaxValue;
}

/// <summary>Runs restic on one repository.</summary>
/// <param name="settings">Lines NAME=VALUE. See <see cref="BackupStorage.KeyOf"/>.</param>
internal sealed class Restic(string settings, WorkerFolders folders)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    /// <summary>Locked while its processes are killed, so that none is disposed meanwhile.</summary>
    private readonly HashSet<Process> _running = [];

    /// <summary>Its files are written once, because calls can overlap.</summary>
    private readonly Lazy<Dictionary<string, string>> _environment = new(() => PrepareEnvironment(settings, folders));

    public string Home => folders.Home;

    /// <summary>The hostname of this cluster's helpers, which restic writes into its locks.</summary>
    public string Cluster { get; } = Environment.MachineName;

    /// <exception cref="IOException">It fails.</exception>
    public void Run(ResticCall call) => Try(call).Check();

    public ResticResult Try(ResticCall call)
    {
        var result = TryOnce(call);
        if (result.ExitCode != ResticResult.Locked)
            return result;
        // A volume has one helper at a time in a cluster, so its lock is left from a killed command, or from release 0.2.0.
        var isOurs = ((string[])[Cluster, VolumeProgram.Stack]).Any(host => result.Reason.Contains($" on {host} ", StringComparison.Ordinal));
        TryOnce(new(isOurs ? ["unlock", "--remove-all"] : ["unlock"]));
        return TryOnce(call);
    }

    public void Abort()
    {
        lock (_running)
        {
            foreach (var process in _running)
                Kill(process);
        }
    }

    private static void Kill(Process process)
    {
        process.Kill(entireProcessTree: true);
        process.WaitForExit();
    }

    private ResticResult TryOnce(ResticCall call)
    {
        using var process = Start(call);
        lock (_running)
            _running.Add(process);
        var (errors, began) = (new ResticErrors(), Stopwatch.GetTimestamp());
        Task[] readers = [InBackground(() => call.Output(process.StandardOutput)), InBackground(() => errors.Read(process.StandardError))];
        var isTimedOut = false;
        while (!process.WaitForExit(PollInterval))
        {
            isTimedOut = Stopwatch.GetElapsedTime(began) > call.Timeout || errors.FailingFor > call.RetryTimeout;
            if (isTimedOut || readers[0].IsFaulted)
                Kill(process);
        }
        lock (_running)
            _running.Remove(process);
        Task.WhenAll(readers).GetAwaiter().GetResult();
        return new(process.ExitCode, isTimedOut ? errors.TimeoutReason : errors.Reason ?? $"exit code {process.ExitCode}")
        {
            Unreadable = errors.Unreadable,
            HasVanishedFiles = errors.HasVanishedFiles,
        };
    }

    private static Task InBackground(Action work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private Process Start(ResticCall call)
    {
        var start = new ProcessStartInfo(folders.Restic, ["--cleanup-cache", .. call.Arguments])
        {
            WorkingDirectory = call.Folder,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var (name, value) in _environment.Value)
            start.Environment[name] = value;
        try
        {
            return ChildProcess.Start(start);
        }
        catch (Win32Exception)
        {
            throw new IOException("the image has no restic: leave out --image, or name a copy of Skep's system image");
        }
    }

    private static Dictionary<string, string> PrepareEnvironment(string settings, WorkerFolders folders)
    {
        var environment = new Dictionary<string, string>();
        var variables = BackupStorage.SettingsIn(settings);
        if (variables.Remove(BackupStorage.SshKey, out var key) && variables.Remove(BackupStorage.KnownHosts, out var hosts))
            PrepareSsh(folders.Home, key, hosts);
        foreach (var (name, value) in variables)
        {
            if (name.StartsWith(BackupStorage.FilePrefix, StringComparison.Ordinal))
                environment[name[BackupStorage.FilePrefix.Length..]] = WritePrivate($"{folders.Home}/{name}", value);
            else
                environment[name] = value;
        }
        environment["RESTIC_CACHE_DIR"] = folders.Cache;
        environment["RESTIC_PROGRESS_FPS"] = "1";
        environment["TMPDIR"] = folders.Home;
        environment["TZ"] = "UTC";
        return environment;
    }

    private static void PrepareSsh(string home, string key, string hosts)
    {
        var folder = Directory.CreateDirectory($"{home}/.ssh").FullName;
        WritePrivate($"{folder}/known_hosts", hosts);
        File.WriteAllLines($"{folder}/config",
        [
            $"IdentityFile {WritePrivate($"{folder}/key", key)}", "BatchMode yes", "StrictHostKeyChecking yes",
            "ConnectTimeout 20", "ServerAliveInterval 20",
        ]);
    }

    private static string WritePrivate(string path, string base64)
    {
        File.WriteAllBytes(path, Convert.FromBase64String(base64));
        File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        return path;
    }
}
