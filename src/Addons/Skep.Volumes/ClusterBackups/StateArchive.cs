using System.Formats.Tar;
using System.Text.Json;
using Skep.Planning.Recovery;
using Skep.Planning.Specs;

namespace Skep.Volumes.ClusterBackups;

/// <summary>A tar archive with a <see cref="ClusterSummary"/>, and then the file that skep cluster backup would write.</summary>
public static class StateArchive
{
    public const string StateFile = "cluster.skep";

    private const string SummaryFile = "summary.json";

    /// <param name="pausedLabel">The cluster's label that pauses its automation.</param>
    public static async Task WriteAsync(DockerApi api, Stream output, string pausedLabel, CancellationToken cancellation)
    {
        if (!await api.IsSkepAsync(cancellation))
            throw new CommandException("the Docker socket of this manager is not skepd's. "
                + "Specify skepd's socket: skep volume enable-backups --docker-socket /run/skep.sock");
        var before = await api.Nodes.ListAsync(cancellation);
        await using var state = new FileStream(Path.GetTempFileName(), FileMode.Open, FileAccess.ReadWrite, FileShare.None, 0, FileOptions.DeleteOnClose);
        await api.Swarm.BackUpAsync(state.Write, cancellation);
        state.Position = 0;
        // All that the state may have.
        var nodes = (await api.Nodes.ListAsync(cancellation)).UnionBy(before, node => node.ID);
        var summary = await SummarizeAsync(api, nodes, pausedLabel, cancellation);

        await using var tar = new TarWriter(output, leaveOpen: true);
        using var json = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(summary, RecoveryJson.Default.ClusterSummary));
        foreach (var (name, content) in ((string, Stream)[])[(SummaryFile, json), (StateFile, state)])
        {
            var entry = new GnuTarEntry(TarEntryType.RegularFile, name) { DataStream = content, Mode = UnixFileMode.UserRead | UnixFileMode.UserWrite };
            await tar.WriteEntryAsync(entry, cancellation);
        }
    }

    /// <param name="folder">Gets the <see cref="StateFile"/>; null if only the summary is wanted.</param>
    internal static ClusterSummary Read(Stream archive, string? folder)
    {
        using var tar = new TarReader(archive, leaveOpen: true);
        TarEntry Next(string name) => tar.GetNextEntry() is { DataStream: not null } entry && entry.Name == name ? entry
            : throw new InvalidDataException($"the backup of the cluster has no {name}. Choose another backup with --snapshot");
        var summary = JsonSerializer.Deserialize(Next(SummaryFile).DataStream!, RecoveryJson.Default.ClusterSummary)!;
        if (folder is not null)
            Next(StateFile).ExtractToFile(Path.Combine(folder, StateFile), overwrite: true);
        return summary;
    }

    private static async Task<ClusterSummary> SummarizeAsync(
        DockerApi api, IEnumerable<Types.Node> nodes, string pausedLabel, CancellationToken cancellation)
    {
        var swarm = await api.Swarm.GetAsync(cancellation);
        var services = (await api.Services.ListAsync(cancellation)).Select(service => service.Spec)
            .Where(spec => !VolumeLabels.IsSkeps(spec.Labels) && !spec.IsFileService()).ToList();
        var backups = await Saving.BackupRecord.ListAsync(api, cancellation);
        var records = await Moving.MoveRecords.ReadAsync(api, cancellation);
        var shared = services.SelectMany(spec => spec.Mounts().Where(mount => MountStorage.Of(mount, spec.Labels) == StorageKind.Shared));
        var local = services.SelectMany(spec => spec.WrittenData())
            .Concat(records.Keys.Where(volume => !volume.StartsWith("skep-", StringComparison.Ordinal)))
            .Except(shared.Select(mount => mount.Source)).ToList();
        return new(
            swarm.ID,
            (await api.FindSkepdAsync(cancellation))!.Version,
            [.. nodes.Select(node => new SavedNode(
                node.ID, node.Description.Hostname, node.Spec.IsManager(), node.Spec.Availability == "drain", node.Spec.Labels ?? []))],
            [.. services.Select(spec => spec.Name).Order(StringComparer.Ordinal)])
        {
            Unsaved = [.. local.Except(backups.Keys).Order(StringComparer.Ordinal)],
            Saved = backups.Values.Where(backup => local.Contains(backup.Volume) && backup.State.Saved is not null)
                .ToDictionary(backup => backup.Volume, backup => backup.State.Saved!.Value),
            HasMesh = DockerLabels.HasMesh(swarm.Spec.Labels),
            HasUsers = await api.Configs.FindAsync(Docker.Access.UserList.ConfigName, cancellation) is not null,
            IsLocked = swarm.Spec.EncryptionConfig.AutoLockManagers,
            IsPaused = swarm.Spec.Labels?.GetValueOrDefault(pausedLabel) == "true",
        };
    }
}
