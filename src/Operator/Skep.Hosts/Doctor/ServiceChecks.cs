namespace Skep.Hosts.Doctor;

/// <summary>Checks whether services run near their data.</summary>
internal static class ServiceChecks
{
    private const string SiteLabel = Docker.AffinityRule.SiteLabel;

    /// <summary>Finds services whose data is in another site.</summary>
    public static IEnumerable<Finding> Sites(Examination seen)
    {
        if (seen.Cluster is not { } cluster)
            yield break;
        var sites = cluster.Nodes.Where(node => node.IsReady && node.Labels.ContainsKey(SiteLabel))
            .ToDictionary(node => node.Id, node => node.Labels[SiteLabel]);
        if (sites.Values.Distinct().Count() < 2)
            yield break;
        var placed = cluster.Tasks.Where(task => !task.HasEnded() && sites.ContainsKey(task.NodeID))
            .ToLookup(task => task.ServiceID, task => sites[task.NodeID]);
        var users = cluster.Services.Where(service => !service.HasMount("volume") && !(cluster.IsSkep && HasAffinity(service))).ToList();
        foreach (var data in cluster.Services.Where(service => service.HasMount("volume") && placed[service.ID].Any()))
        {
            var home = placed[data.ID].ToHashSet();
            var networks = data.Attachments.Select(attachment => attachment.Target).ToHashSet();
            foreach (var user in users.Where(service => service.Attachments.Exists(attachment => networks.Contains(attachment.Target))))
            {
                var away = placed[user.ID].Where(site => !home.Contains(site)).ToList();
                if (away.Count > 0)
                    yield return new Finding(Severity.Advice, user.Name,
                        $"{away.Count} of its {placed[user.ID].Count()} tasks run in {Checks.Some(away)}, but the data "
                        + $"of {data.Name} is in {Checks.Some(home)}. Their requests cross sites", cluster.IsSkep
                            ? $"skep cluster rebalance {user.Name}. If that moves nothing: skep why {user.Name}"
                            : $"docker service update --constraint-add node.labels.{SiteLabel}=={home.Order(StringComparer.Ordinal).First()} {user.Name}");
            }
        }
    }

    /// <summary>Whether its labels say where it should run.</summary>
    private static bool HasAffinity(Types.Service service) =>
        AffinityRule.Of(service.Spec.Labels).Count > 0 || !AffinityRule.PrefersData(service.Spec.Labels);
}
