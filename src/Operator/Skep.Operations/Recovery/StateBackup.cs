using System.Globalization;
using Skep.Client;
using Skep.Log.Files;
using Skep.Operations.Data;
using Skep.Storage.Backups;
using Skep.Volumes;
using Skep.Volumes.ClusterBackups;
using Skep.Volumes.Saving;
using Skep.Volumes.Scheduling;
using Skep.Volumes.Storage;

namespace Skep.Operations.Recovery;

/// <summary>Backs up the cluster's state.</summary>
public static class StateBackup
{
    private static readonly TimeSpan s_progressInterval = TimeSpan.FromSeconds(1);

    /// <summary>Saves it in the backup storage, with the images that are in use.</summary>
    public static async Task<(string Storage, Snapshot Snapshot)> ToStorageAsync(OperationContext context,
        CancellationToken cancellation)
    {
        using var api = context.Connect();
        await ClusterSettings.RequireSkepAsync(api, cancellation);
        if (!await ClusterStorage.ExistsAsync(api, cancellation))
            throw new CommandException(
                $"name a FILE to write, or give the cluster a backup storage first: {Docker.VolumeLabels.UpCommand}");
        var (socket, _) = await new SchedulerService(api).OptionsAsync(cancellation);
        var session = new VolumeSession(context, api, new() { Socket = socket ?? VolumeProgram.UsualSocket });
        var backup = new ClusterBackup(session.Context, await ClusterStorage.ReadAsync(session.Context, cancellation));
        var snapshot = await backup.RunAsync(cancellation);
        session.Report($"The cluster's state and images are saved in {backup.Place}, as snapshot {snapshot.ShortId}.");
        return (backup.Place, snapshot);
    }

    /// <summary>An existing file is replaced only by a complete backup.</summary>
    /// <param name="path">A full path.</param>
    public static async Task<BackupFile> ToFileAsync(OperationContext context, string path, CancellationToken cancellation)
    {
        if (Directory.Exists(path))
            throw new CommandException($"{path} is a directory: specify a file name");
        using var api = context.Connect();
        var files = new DiskFileSystem();
        var temporary = $"{path}.{Environment.ProcessId}.tmp";
        try
        {
            using (var target = files.Create(temporary))
            {
                await api.Swarm.BackUpAsync(new Progress(context, target).Write, cancellation);
                target.Sync();
            }
            // The received file is checked before it replaces an older backup.
            var backup = BackupFile.Open(temporary);
            files.Rename(temporary, path);
            files.SyncDirectory(Path.GetDirectoryName(path)!);
            return backup;
        }
        catch (DockerException e) when (e.Status is 404 or 503)
        {
            if (await api.IsSkepAsync(cancellation))
                throw;
            throw new CommandException(
                "this needs Skep's managers. To back up Docker's built-in manager, copy its /var/lib/docker/swarm, "
                + "and check the copy with: skep cluster restore --from-swarm-dir COPY --list");
        }
        finally
        {
            files.Delete(temporary);
        }
    }

    /// <summary>Writes to the file, and reports the progress on standard error.</summary>
    private sealed class Progress(OperationContext context, IFile target)
    {
        private long _length;
        private long _told = context.Clock.GetTimestamp();

        public void Write(ReadOnlySpan<byte> bytes)
        {
            target.Write(_length, bytes);
            _length += bytes.Length;
            if (context.Clock.GetElapsedTime(_told) < s_progressInterval)
                return;
            _told = context.Clock.GetTimestamp();
            context.Errors.WriteLine(string.Create(CultureInfo.InvariantCulture, $"skep: {_length / 1048576.0:0.0} MiB"));
        }
    }
}
