using System.Text.RegularExpressions;
using Skep.Planning;
using Skep.Planning.Specs;
using Skep.Volumes.Moving;

namespace Skep.Volumes.Importing;

/// <summary>Where skep volume import puts a folder.</summary>
/// <param name="Mount">The volume, as its services would create it.</param>
/// <param name="Record">The volume's record before the import.</param>
/// <param name="Copies">The hostnames of the nodes that have data in the volume already.</param>
public sealed partial record ImportPlan(
    Types.Mount Mount, Types.Node Node, VolumeRecord? Record, IReadOnlyList<string> Copies)
{
    public string Volume => Mount.Source;

    public string Hostname => Node.Description.Hostname;

    /// <summary>Whether any service mounts the volume.</summary>
    public bool IsUsed { get; init; }

    /// <summary>The services that run during the copy, and stop while the data is swapped.</summary>
    public IReadOnlyList<string> Stopped { get; init; } = [];

    /// <exception cref="CommandException">Engines accept no such name.</exception>
    public static void CheckName(string volume)
    {
        if (!VolumeName().IsMatch(volume))
            throw new CommandException(
                $"invalid volume name '{volume}': use letters, digits, '_', '.' and '-', such as shop_data");
    }

    /// <param name="node">The name or ID that the user has given.</param>
    /// <param name="cluster">With all services in <see cref="ClusterFacts.Others"/>, their tasks, and all nodes.</param>
    /// <exception cref="CommandException">It is not safe, or not possible.</exception>
    public static ImportPlan Of(string volume, string? node, bool replaces, ClusterFacts cluster)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        if (SavedFolder.Parse(volume) is { } folder)
            throw new CommandException($"{volume} is the host folder {folder.Path}. Stop its services, and copy the files there yourself");
        var users = cluster.UsersOf(volume).ToList();
        var mount = users.SelectMany(user => user.Spec.Mounts()).FirstOrDefault(mount => mount.Source == volume)
            ?? new() { Type = "volume", Source = volume };
        if (!VolumeRecord.AppliesTo(mount))
            throw new CommandException(
                $"{volume} has a driver or options, so its data is not on a node. Copy the folder to its storage");
        var running = users.FindAll(user => user.Spec.Mode.Replicated?.Replicas > 0);
        if (running.Count == 0)
            CheckStopped(volume, cluster);

        var record = cluster.VolumeRecords.GetValueOrDefault(volume);
        var search = cluster.VolumeSearches.GetValueOrDefault(volume);
        var copies = (search?.Found ?? new HashSet<string>())
            .Union(record is null || search?.Missing.Contains(record.NodeId) == true ? [] : [record.NodeId])
            .ToList();
        var home = record?.NodeId ?? users.Select(user => user.Spec.PinnedNode()).FirstOrDefault(id => id is not null);
        var target = node is not null
            ? MovePlan.Find(node, cluster.Nodes)
            : Choose(volume, home is null ? copies : [home], users, cluster);
        if (!target.TakesTasks())
            throw new CommandException(
                $"{target.Description.Hostname} is not ready and active, so the import cannot run there. "
                + "See: docker node ls");
        if (users.Find(user => !user.Spec.Fits(target)) is { } misfit)
            throw new CommandException($"{misfit.Spec.Name} uses {volume}, "
                + $"and cannot run on {target.Description.Hostname}. Choose its node with --node");

        // What an interrupted import has left is no data to protect.
        if (record is { IsImporting: true })
            copies = [];
        var hostnames = copies.Select(id => cluster.FindNode(id)?.Description.Hostname ?? record?.Hostname ?? id)
            .Order(StringComparer.Ordinal).ToList();
        if (running.Count > 0 && !replaces)
            throw new CommandException(
                $"{running[0].Spec.Name} uses {volume}. Add --replace, which stops the service briefly, "
                + "and keeps a copy of its data");
        if (hostnames.Count > 0 && !replaces)
            throw new CommandException(
                $"{volume} exists on {string.Join(", ", hostnames)}. Add --replace, which keeps a copy of its data");
        return new(mount, target, record, hostnames) { IsUsed = users.Count > 0, Stopped = running.ConvertAll(user => user.Spec.Name) };
    }

    /// <exception cref="CommandException">A service runs on the volume, or may start at any moment.</exception>
    public static void CheckStopped(string volume, ClusterFacts cluster)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        foreach (var user in cluster.UsersOf(volume))
        {
            var (name, isActive) = (user.Spec.Name, cluster.Tasks[user.ID].Any(task => !task.HasEnded()));
            if (user.Spec.Labels?.ContainsKey(VolumeLabels.Pause) == true)
                throw new CommandException(
                    $"{name} is stopped while {volume} is moved, backed up or restored. Try again later");
            if (isActive || (!user.Spec.IsJob() && user.Spec.Replicas() != 0))
            {
                var remedy = user.Spec.Mode.Replicated is null
                    ? $"docker service rm {name}"
                    : $"docker service scale {name}=0";
                throw new CommandException($"{name} uses {volume}. Stop the service, and wait until it has ended: {remedy}");
            }
        }
    }

    /// <param name="homes">The IDs of the nodes that have the volume, or must get it.</param>
    private static Types.Node Choose(string volume, List<string> homes, List<Types.Service> users, ClusterFacts cluster)
    {
        if (homes.Count > 1)
            throw new CommandException($"several nodes have {volume}. Choose one with --node");
        if (homes is [var home])
            return cluster.FindNode(home) ?? throw new CommandException(
                $"the node of {volume} is no longer in the cluster. Choose another node with --node");
        return cluster.Nodes
            .Where(node => node.TakesTasks()
                && DockerLabels.NamespaceOf(node) is null)
            .Where(node => users.TrueForAll(user => user.Spec.Fits(node)))
            .OrderBy(node => cluster.VolumeRecords.Values.Count(record => record.NodeId == node.ID))
            .ThenBy(node => node.Description.Hostname, StringComparer.Ordinal)
            .FirstOrDefault() ?? throw new CommandException($"no node is available for {volume}. See: docker node ls");
    }

    [GeneratedRegex(@"\A[a-zA-Z0-9][a-zA-Z0-9_.-]{1,254}\z")]
    private static partial Regex VolumeName();
}
