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
            yield return new Finding(Severity.Advice, "data", $"nothing saves {Checks.Some(never)}: with {(never.Count == 1 ? "its node, the data is lost" : "their nodes, the data is lost")}", $"skep volume backup {never.Order(StringComparer.Ordinal).First()} --to s3:https://..., or regularly: skep volume up, and 'x-backup: daily' in the Compose file (see docs/guides/volumes.md)");
        foreach (var backup in backups.Values.Where(backup => volumes.Contains(backup.Volume)).OrderBy(backup => backup.Volume, StringComparer.Ordinal))
        {
            foreach (var (text, command) in backup.Faults(NodeOf(seen, cluster.Services.First(service => service.Volumes.Contains(backup.Volume)))?.Hostname, seen.Now))
                yield return new Finding(Severity.Trouble, backup.Volume, text, command);
            if (backup is { Due: null, Failure: null } && !(seen.Now - backup.Saved <= BackupState.Old))
                yield return new Finding(Severity.Trouble, backup.Volume, $"it was saved {(backup.Saved is { } saved ? $"last on {saved:yyyy-MM-dd}" : "never, though it has a place for backups")}", $"skep volume backup {backup.Volume}, and 'x-backup: daily' in its Compose file");
        }
    }

    public static IEnumerable<Finding> Stopped(Examination seen) => (seen.Cluster?.Services ?? []).Where(service => service.StoppedSince is { } since && seen.Now - since > Patience)
        .Select(service => new Finding(Severity.Trouble, service.Name, "skep volume has stopped it, and was cut off", "the same command again starts it"));

    public static IEnumerable<Finding> LostNodes(Examination seen) => (seen.Cluster?.Services ?? []).Where(service => HasLostNode(seen, service)).Select(service =>
    {
        var node = NodeOf(seen, service)!;
        var isSaved = service.Volumes.All(volume => seen.Cluster!.Backups?.GetValueOrDefault(volume)?.Saved is not null);
        return new Finding(Severity.Trouble, service.Name, $"it waits for {node.Hostname}, which has its data and is down", $"start {node.Hostname} again{(isSaved ? $". If it is lost for good: skep node recover {node.Hostname}" : "; its data was never saved")}");
    });

    public static bool HasLostNode(Examination seen, ServiceFacts service) => service.Volumes.Count > 0 && NodeOf(seen, service) is { IsReady: false };

    private static NodeFacts? NodeOf(Examination seen, ServiceFacts service) => seen.Cluster!.Nodes.Where(node => node.Id == service.Node || node.Hostname == service.Node).MaxBy(node => node.IsReady);
}
