using System.ComponentModel;
using System.Diagnostics;
using Skep.Volumes.Storage;

namespace Skep.Volumes.Saving;

/// <summary>Runs restic on the repository of a volume. Each has a password of its own, in a secret that only its helper gets.</summary>
internal sealed class Restic(string volume)
{
    /// <summary>restic's exit code when it could not read all files.</summary>
    private const int MissedFiles = 3;

    private const int MostErrors = 30;

    /// <summary>Where it works.</summary>
    public string Folder { get; init; } = "/";

    /// <summary>Whether files may go while they are read.</summary>
    public bool MayMissFiles { get; init; }

    /// <param name="said">Gets each line of its output.</param>
    /// <exception cref="IOException">It fails.</exception>
    public void Run(IReadOnlyList<string> arguments, Action<string>? said = null)
    {
        var errors = Try(arguments, said);
        if (errors?.Find(line => line.Contains("already locked", StringComparison.Ordinal)) is { } locked)
        {
            // The cluster has one helper at a time, so the lock of another one is left from a command that was cut off. Those of people go when they are stale.
            Try(locked.Contains($" on {VolumeProgram.Stack} ", StringComparison.Ordinal) ? ["unlock", "--remove-all"] : ["unlock"], said: null);
            errors = Try(arguments, said);
        }
        if (errors is not null)
            throw new IOException($"restic: {ReasonIn(errors)}");
    }

    /// <summary>Behind the reason follows advice. What ssh says comes before it.</summary>
    internal static string ReasonIn(List<string> errors)
    {
        var fatal = errors.FindLastIndex(line => line.StartsWith("Fatal: ", StringComparison.Ordinal) || line.Contains("already locked", StringComparison.Ordinal)) is >= 0 and var at ? at : errors.Count - 1;
        return BackupStorage.WithoutPassword(string.Join(' ', errors[Math.Max(0, fatal - 1)..(fatal + 1)])).Replace("Fatal: ", "", StringComparison.Ordinal);
    }

    /// <returns>Its last errors; null if it succeeded.</returns>
    private List<string>? Try(IReadOnlyList<string> arguments, Action<string>? said)
    {
        using var restic = Start(arguments);
        var errors = Task.Factory.StartNew(() => Lines(restic.StandardError).TakeLast(MostErrors).ToList(), TaskCreationOptions.LongRunning);
        foreach (var line in Lines(restic.StandardOutput))
            said?.Invoke(line);
        restic.WaitForExit();
        return restic.ExitCode == 0 || (MayMissFiles && restic.ExitCode == MissedFiles) ? null : [.. errors.GetAwaiter().GetResult().DefaultIfEmpty($"exit code {restic.ExitCode}")];
    }

    private static IEnumerable<string> Lines(StreamReader output)
    {
        while (output.ReadLine() is { } line)
        {
            if (line.Length > 0)
                yield return line;
        }
    }

    private Process Start(IReadOnlyList<string> arguments)
    {
        var start = new ProcessStartInfo("restic", arguments) { WorkingDirectory = Folder, RedirectStandardOutput = true, RedirectStandardError = true };
        var settings = BackupStorage.SettingsIn(File.ReadAllText(BackupRecord.PathOf(volume)));
        if (settings.Remove(BackupStorage.SshKey, out var key) && settings.Remove(BackupStorage.KnownHosts, out var hosts))
            PrepareSsh(key, hosts);
        foreach (var (name, value) in settings)
            start.Environment[name] = value;
        (start.Environment["RESTIC_CACHE_DIR"], start.Environment["TMPDIR"], start.Environment["RESTIC_PROGRESS_FPS"]) = ($"{VolumeProgram.Home}/cache", VolumeProgram.Home, "1");
        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception)
        {
            throw new IOException("the image has no restic: leave out --image, or name a copy of Skep's system image");
        }
    }

    private static void PrepareSsh(string key, string hosts)
    {
        var folder = Directory.CreateDirectory($"{VolumeProgram.Home}/.ssh").FullName;
        File.WriteAllBytes($"{folder}/key", Convert.FromBase64String(key));
        File.SetUnixFileMode($"{folder}/key", UnixFileMode.UserRead | UnixFileMode.UserWrite);
        File.WriteAllBytes($"{folder}/known_hosts", Convert.FromBase64String(hosts));
        File.WriteAllLines($"{folder}/config", [$"IdentityFile {folder}/key", "BatchMode yes", "StrictHostKeyChecking yes", "ConnectTimeout 20", "ServerAliveInterval 20"]);
    }
}
