using Skep.View;

namespace Skep.Hosts.Doctor;

/// <summary>Checks whether the data of services is safe, and within their reach.</summary>
internal static class DataChecks
{
    /// <summary>A service stands still for seconds while its data is moved.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    public static IEnumerable<Finding> Backups(Examination seen)
    {
        if (seen.Cluster is not { Backups: { } backups } cluster)
            yield break;
        var volumes = cluster.Services.SelectMany(service => service.Volumes).Distinct().ToList();
        var never = volumes.Where(volume => !backups.ContainsKey(volume)).ToList();
        if (never.Count > 0)
            yield return new Finding(Severity.Advice, "data",
                $"no backup is configured for {Checks.Some(never)}: "
                + $"{(never.Count == 1 ? "if its node is lost, so is the data" : "if their nodes are lost, so is the data")}",
                    $"skep volume backup {never.Order(StringComparer.Ordinal).First()} --to s3:https://... --key-file backups.key, or on a "
                    + "schedule: skep volume enable-backups, and 'x-backup: daily' in the Compose file (see "
                    + "docs/guides/backups.md)");
        foreach (var service in cluster.Services.Where(service => service.UnnamedVolumes.Count > 0 && service.Volumes.Any(backups.ContainsKey)))
        {
            yield return new Finding(Severity.Advice, service.Name,
                $"its anonymous volume at {Checks.Some([.. service.UnnamedVolumes])} is in no backup, and the stop for a backup can empty it",
                "mount a named volume there, if the data matters");
        }
        foreach (var backup in backups.Values.Where(backup => volumes.Contains(backup.Volume)).OrderBy(backup => backup.Volume, StringComparer.Ordinal))
        {
            foreach (var (text, command) in backup.Faults(NodeOf(seen, cluster.Services.First(service => service.Volumes.Contains(backup.Volume)))?.Hostname, seen.Now))
                yield return new Finding(Severity.Trouble, backup.Volume, text, command);
            if (backup is { Due: null, Failure: null } && !(seen.Now - backup.Saved <= BackupState.Old))
                yield return new Finding(Severity.Trouble, backup.Volume,
                    backup.Saved is { } saved ? $"its last backup was on {saved:yyyy-MM-dd}" : "it has a backup destination, but has never been backed up", $"skep volume backup {backup.Volume}, and 'x-backup: daily' in its Compose file");
        }
    }

    public static IEnumerable<Finding> ClusterBackup(Examination seen)
    {
        if (seen.Cluster is not { IsSkep: true, ClusterBackup: { } backup } cluster || cluster.Services.All(service => service.Name != VolumeLabels.Scheduler))
            yield break;
        if (backup.Failure is { } failure)
            yield return new Finding(Severity.Trouble, "cluster", $"its last backup failed: {failure.Reason}", "skep cluster backup");
        else if (seen.Now - backup.Saved > TimeSpan.FromDays(2))
            yield return new Finding(Severity.Trouble, "cluster", $"its last backup was on {backup.Saved:yyyy-MM-dd}", $"docker service logs {VolumeLabels.Scheduler}");
        if (backup.Repository.StartsWith("node:", StringComparison.Ordinal))
        {
            yield return new Finding(Severity.Advice, "cluster", "its backups are on one of its nodes, and would be lost with all machines",
                "skep volume enable-backups --to s3:https://...");
        }
    }

    public static IEnumerable<Finding> Stopped(Examination seen) => (seen.Cluster?.Services ?? []).Where(service => service.StoppedSince is { } since && seen.Now - since > Patience)
        .Select(service => new Finding(Severity.Trouble, service.Name,
            "it was stopped by a 'skep volume' command that did not finish", "repeat that command to start the service"));

    public static IEnumerable<Finding> LostNodes(Examination seen) => (seen.Cluster?.Services ?? []).Where(service => HasLostNode(seen, service)).Select(service =>
    {
        var node = NodeOf(seen, service)!;
        if (seen.Cluster!.Nodes.Any(other => other.IsReady && other.Hostname == node.Hostname))
        {
            return new Finding(Severity.Trouble, service.Name,
                $"its data is on {node.Hostname}, which has rejoined the cluster under a new node ID",
                "deploy its project again with 'skep deploy', which checks that the host still has the data");
        }
        if (node.IsSilent)
        {
            return new Finding(Severity.Trouble, service.Name, $"its data is on {node.Hostname}, which is not responding",
                $"check {node.Hostname} and its network to the managers. It may be reconnecting");
        }
        var isSaved = service.Volumes.All(volume => seen.Cluster!.Backups?.GetValueOrDefault(volume)?.Saved is not null);
        return new Finding(Severity.Trouble, service.Name, $"its data is on {node.Hostname}, which is down", $"start {node.Hostname} again{(isSaved ? $". If it is permanently lost: skep node recover {node.Hostname}" : "; not all of the service's data has a backup")}");
    });

    public static bool HasLostNode(Examination seen, ServiceFacts service) => service.Volumes.Count > 0 && NodeOf(seen, service) is { IsReady: false };

    private static NodeFacts? NodeOf(Examination seen, ServiceFacts service) => seen.Cluster!.Nodes.Where(node => node.Id == service.Node || node.Hostname == service.Node).MaxBy(node => node.IsReady);
}
