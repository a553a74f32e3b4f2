using System.CommandLine;
using System.Globalization;
using Skep.Client;
using Skep.Log.Files;
using Skep.Storage.Backups;

namespace Skep.Cli;

/// <summary>skep backup FILE writes the complete cluster to a file while it runs. skep backup verify FILE checks such a file.</summary>
internal static class BackupCommand
{
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(1);

    public static Command Create(Option<string?> host)
    {
        var file = new Argument<string?>("FILE")
        {
            Description = "File to write (mode 0600). An existing file is replaced only by a complete backup",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var json = CommonOptions.Json();
        var command = new Command("backup", """
            Back up the cluster state. The backup has services, nodes, secrets, configs, the root CA and tokens, but no
            volume data (see 'skep volume backup'). Without FILE, it goes to the backup storage with the images in use,
            as the scheduler's backups do. Keep a file secret: it contains the cluster's keys. With autolock, it is
            encrypted with the unlock key.

            Examples:
              skep cluster backup
              skep cluster backup /var/backups/swarm.skep
              skep -H tcp://192.0.2.10:2376 cluster backup swarm.skep --json
              skep cluster backup verify /var/backups/swarm.skep
            """) { file, json };
        command.SetAction((arguments, cancellation) => CommandException.GuardAsync(() => arguments.GetValue(file) is { } path
            ? RunAsync(arguments.GetValue(host), path, arguments.GetValue(json), cancellation)
            : Recovery.StorageCommands.BackUpAsync(arguments.GetValue(host), arguments.GetValue(json), cancellation), BackupReport.IsDamage));
        command.Subcommands.Add(CreateVerify());
        return command;
    }

    private static Command CreateVerify()
    {
        var file = new Argument<string>("FILE") { Description = "Backup file" };
        var json = CommonOptions.Json();
        var command = new Command("verify", $"""
            Check a backup's integrity, and show what it contains. The contents of an encrypted backup are checked too
            if {UnlockKeyInput.Variable} is set.

            Example: skep cluster backup verify /var/backups/swarm.skep
            """) { file, json };
        command.SetAction((arguments, _) => CommandException.GuardAsync(() => Verify(arguments.GetRequiredValue(file), arguments.GetValue(json)), BackupReport.IsDamage));
        return command;
    }

    private static async Task RunAsync(string? host, string path, bool asJson, CancellationToken cancellation)
    {
        path = Path.GetFullPath(path);
        if (Directory.Exists(path))
            throw new CommandException($"{path} is a directory: specify a file name");
        using var api = DockerApi.Connect(host);
        var files = new DiskFileSystem();
        var temporary = $"{path}.{Environment.ProcessId}.tmp";
        try
        {
            using (var target = files.Create(temporary))
            {
                await api.DownloadAsync("/skep/backup", new Progress(target).Write, cancellation);
                target.Sync();
            }
            // The received file is checked before it replaces an older backup.
            var backup = BackupFile.Open(temporary);
            files.Rename(temporary, path);
            files.SyncDirectory(Path.GetDirectoryName(path)!);
            BackupReport.Print("backup written to", path, backup, isWhole: false, asJson);
        }
        catch (DockerException e) when (e.Status is 404 or 503)
        {
            if (await api.IsSkepAsync(cancellation))
                throw;
            throw new CommandException(
                "this needs Skep's managers. To back up a stock manager, copy its /var/lib/docker/swarm, and check the "
                + "copy with: skep cluster restore --from-swarm-dir COPY --list");
        }
        finally
        {
            files.Delete(temporary);
        }
    }

    private static Task Verify(string path, bool asJson)
    {
        var backup = BackupFile.Open(path);
        var key = UnlockKeyInput.FromEnvironment();
        var isReadable = !backup.Manifest.IsSealed || !key.IsEmpty;
        if (isReadable)
            backup.Read(key).Dispose();
        BackupReport.Print("valid backup", path, backup, isWhole: isReadable, asJson);
        return Task.CompletedTask;
    }

    /// <summary>Writes to the file, and reports the progress on standard error.</summary>
    private sealed class Progress(IFile target)
    {
        private long _length;
        private long _told = TimeProvider.System.GetTimestamp();

        public void Write(ReadOnlySpan<byte> bytes)
        {
            target.Write(_length, bytes);
            _length += bytes.Length;
            if (TimeProvider.System.GetElapsedTime(_told) < ProgressInterval)
                return;
            _told = TimeProvider.System.GetTimestamp();
            Console.Error.WriteLine(string.Create(CultureInfo.InvariantCulture, $"skep: {_length / 1048576.0:0.0} MiB"));
        }
    }
}
