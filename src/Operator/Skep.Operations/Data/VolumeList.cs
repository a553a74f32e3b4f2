using Skep.Client;
using Skep.Docker;
using Skep.Planning.Projects;
using Skep.Planning.Specs;
using Skep.Stacks.Records;
using Skep.View;
using Skep.Volumes;
using Skep.Volumes.Saving;
using Skep.Volumes.Storage;

namespace Skep.Operations.Data;

/// <summary>A volume of a node.</summary>
/// <param name="Size">Null if the node did not say it.</param>
/// <param name="Backup">Null if it has no place for backups.</param>
public sealed record VolumeRow(string Volume, string Node, long? Size, bool IsCopy, IReadOnlyList<string> Services,
    BackupState? Backup)
{
    /// <summary>Whether the volume's record names this node; null if it has no record.</summary>
    public bool? IsCurrent { get; init; }

    /// <summary>Whether an import, move or restore has not finished.</summary>
    public bool IsIncomplete { get; init; }

    /// <summary>Null unless this node owns it as a replicated volume.</summary>
    public ReplicationStatus? Replication { get; init; }

    /// <summary>The name of a kept copy; null for the volume itself.</summary>
    public string? Kept { get; init; }

    /// <summary>Whether it is the registry's or the proxy's, whose content is in the cluster's own backup.</summary>
    public bool IsSkeps => Backup is null && (Volume == BuiltInRegistry.Stack || Volume.StartsWith($"{Routes.EdgeNames.Stack}_", StringComparison.Ordinal));

    /// <summary>Whether it has a backup, or a service's data would need one.</summary>
    public bool ShowsBackup => Backup?.Saved is not null || (Services.Count > 0 && !IsSkeps && !VolumeLabels.IsFiles(Volume));

    public string UsedBy => this switch
    {
        { Kept: null } when SavedFolder.Parse(Volume) is { } folder =>
            $"{string.Join(", ", Services.DefaultIfEmpty("nobody"))} (host folder {folder.Path})",
        { Services.Count: > 0 } => string.Join(", ", Services) + (VolumeLabels.IsFiles(Volume) ? " (shipped folder)" : ""),
        { Volume: NodeStorage.Volume } => "the backups of other volumes",
        _ when Volume.StartsWith(VolumeLabels.StagingPrefix, StringComparison.Ordinal) => "backups (a staging copy, safe to remove)",
        { Kept: not null } => $"nobody: {Kept}",
        { IsIncomplete: true, IsCurrent: not true } => "nobody: an incomplete copy",
        { IsCopy: true } => "nobody: an old copy",
        _ => "nobody",
    };
}

/// <summary>The volumes of all nodes: what managers know of them, and what the nodes themselves say.</summary>
/// <param name="Unknown">Why some sizes are not known; empty if all are.</param>
public sealed record VolumeList(IReadOnlyList<VolumeRow> Rows, string Unknown)
{
    private const string UsualDockerRoot = "/var/lib/docker";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    /// <summary>False in a namespace, which cannot read the backup records.</summary>
    public bool HasBackups { get; private init; } = true;

    /// <param name="program">Null if the nodes do not have it, and so cannot be asked.</param>
    public static async Task<VolumeList> ReadAsync(DockerApi api, VolumeProgram? program, string? dockerRoot, CancellationToken cancellation)
    {
        var records = await new VolumeRecordStore(api).ReadAllAsync(cancellation);
        var list = await ReadAsync(api, records, program, dockerRoot, cancellation);
        var replications = await api.Replicas.StatusesAsync(records.Values, cancellation);
        // The engine knows a replicated volume under another name, and its plain one is empty.
        var rows = list.Rows.Where(row => !row.Volume.StartsWith(ReplicaLabels.EnginePrefix, StringComparison.Ordinal))
            .Select(row => row is { IsCurrent: true, Kept: null } && replications.GetValueOrDefault(row.Volume) is { } status
                ? row with { Replication = status, Size = status.Size }
                : row);
        return list with { Rows = [.. rows] };
    }

    private static async Task<VolumeList> ReadAsync(DockerApi api, IReadOnlyDictionary<string, VolumeRecord> records,
        VolumeProgram? program, string? dockerRoot, CancellationToken cancellation)
    {
        var permit = await api.PermitAsync(cancellation);
        if (permit.Project.Length > 0)
            throw new CommandException(
                "a deployer cannot list the nodes' volumes. For its project's volumes and their last backups: skep status");
        var nodes = await api.Nodes.ListAsync(cancellation);
        var used = UsesOf(await api.Services.ListAsync(cancellation),
            await api.Tasks.ListAsync(cancellation), nodes, records);
        var unused = records.Values.Where(record => !used.Any(use => (use.Volume, use.Node) == (record.Volume, record.NodeId)));
        List<VolumeUse> uses = [.. used, .. unused.Select(record => new VolumeUse(record.Volume, record.NodeId, []))];
        var names = nodes.ToDictionary(node => node.ID, node => node.Description.Hostname);
        foreach (var record in records.Values)
            names.TryAdd(record.NodeId, record.Hostname);
        var saved = (await BackupRecord.ListAsync(api, cancellation)).ToDictionary(record => record.Key, record => record.Value.State);
        if (permit != Docker.Access.Permit.All)
        {
            var list = Of(uses, new Dictionary<string, NodeVolumes>(), names, saved,
                "Only admins see sizes and unused volumes. For a project's backups: skep status PROJECT", records);
            return list with { HasBackups = !permit.IsConfined };
        }
        if (program is null)
            return Of(uses, new Dictionary<string, NodeVolumes>(), names, saved,
                "Sizes and unused volumes are shown once the built-in registry is running: skep image up", records);
        var root = dockerRoot ?? (await api.InfoAsync(cancellation)).DockerRootDir;
        var said = await VolumeSizes.ReadAsync(api, program, root.Length > 0 ? root : UsualDockerRoot, Patience, cancellation);
        var silent = names.Where(node => !said.ContainsKey(node.Key)).Select(node => node.Value)
            .Except(said.Keys.Select(names.GetValueOrDefault)).ToList();
        return Of(uses, said, names, saved, silent.Count == 0 ? ""
            : $"No response from {string.Join(", ", silent)}: down, drained, without this version's system image, "
            + $"or with another data root than {root} (--docker-root). After upgrading skep, run: skep image up", records);
    }

    /// <summary>Named volumes, and those that skep deploy names: an image's volumes and shipped folders.</summary>
    public static List<VolumeUse> UsesOf(IReadOnlyList<Types.Service> services, IReadOnlyList<Types.Task> tasks,
        IReadOnlyList<Types.Node> nodes, IReadOnlyDictionary<string, VolumeRecord> records)
    {
        var placed = tasks.Where(task => task.NodeID.Length > 0).ToLookup(task => task.ServiceID);
        // They have no record. While a service has no task, its last one shows where they are.
        IEnumerable<Types.Task> TasksOf(Types.Service service) => placed[service.ID].Any(task => task.IsWanted())
            ? placed[service.ID].Where(task => task.IsWanted())
            : placed[service.ID].OrderByDescending(task => task.CreatedAt).Take(1);
        var unnamed =
            from service in services
            where !service.Spec.IsOneOff()
            from mount in service.Spec.Mounts()
            where VolumeLabels.IsUnprotected(mount) || (mount.Type == "volume" && VolumeLabels.IsFiles(mount.Source))
            from task in TasksOf(service)
            let volume = mount.Source.Replace(VolumeLabels.Slot, $"{task.Slot}", StringComparison.Ordinal)
            select new VolumeUse(volume, task.NodeID, [service]);
        return
        [
            .. VolumeUse.Of(services, tasks, nodes, records).Concat(unnamed)
                .GroupBy(use => (use.Volume, use.Node))
                .Select(same => same.First() with { Services = [.. same.SelectMany(use => use.Services).Distinct()] }),
        ];
    }

    public static VolumeList Of(IReadOnlyList<VolumeUse> uses, IReadOnlyDictionary<string, NodeVolumes> said,
        IReadOnlyDictionary<string, string> names, IReadOnlyDictionary<string, BackupState> saved, string unknown,
        IReadOnlyDictionary<string, VolumeRecord>? records = null)
    {
        var users = uses.ToDictionary(use => (use.Volume, use.Node), use => (IReadOnlyList<string>)[.. use.Services.Select(service => service.Spec.Name).Order(StringComparer.Ordinal)]);
        var found = said.SelectMany(node => node.Value.Volumes, (node, volume) => (Node: node.Key, Volume: volume)).ToDictionary(volume => (volume.Volume.Volume, volume.Node), volume => volume.Volume);
        // A template stands for the volumes that its tasks have got.
        foreach (var (template, node) in users.Keys.Where(key => VolumeUse.IsTemplate(key.Volume)).ToList())
        {
            var expanded = found.Keys.Where(key => key.Node == node && VolumeUse.Matches(template, key.Volume)).ToList();
            expanded.ForEach(key => users.TryAdd(key, users[(template, node)]));
            if (expanded.Count > 0)
                users.Remove((template, node));
        }
        var kept = said.SelectMany(node => node.Value.Kept, (node, copy) =>
            new VolumeRow(copy.Volume, names.GetValueOrDefault(node.Key, node.Key), copy.Size, IsCopy: true, [],
                null)
            { Kept = copy.Name, IsCurrent = false });
        var rows = users.Keys.Union(found.Keys).Select(key => new VolumeRow(key.Volume, names.GetValueOrDefault(key.Node, key.Node), found.GetValueOrDefault(key)?.Size, found.GetValueOrDefault(key)?.IsCopy ?? false, users.GetValueOrDefault(key) ?? [],
            users.ContainsKey(key) ? saved.GetValueOrDefault(key.Volume) : null)
        {
            IsCurrent = records?.GetValueOrDefault(key.Volume) is { } record ? record.NodeId == key.Node : null,
            IsIncomplete = records?.GetValueOrDefault(key.Volume) is { } home && home.NodeId == key.Node
                ? home.IsImporting || home.IsRestoring
                : found.GetValueOrDefault(key)?.IsIncomplete == true,
        });
        return new([.. rows.Concat(kept).OrderBy(row => row.Volume, StringComparer.Ordinal)
            .ThenBy(row => row.Node, StringComparer.Ordinal)], unknown);
    }
}
