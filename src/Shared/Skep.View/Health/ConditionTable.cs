namespace Skep.View.Health;

/// <summary>All conditions of health. To add one, write a class that judges the facts, and list it here.</summary>
internal static class ConditionTable
{
    /// <summary>A condition may read those above it, to share their root cause or to keep silent about it.</summary>
    private static readonly Func<HealthFacts, IEnumerable<Condition>>[] s_all =
    [
        facts => facts.Cluster.Conditions,
        FullNetworks.Judge,
        ReleaseConditions.Judge,
        ProxyConditions.Judge,
        RouteConditions.Judge,
        PortConditions.Judge,
        UnlessDrill(CopyConditions.Judge),
        ReplicaConditions.Judge,
        UnlessDrill(BackupConditions.OfVolumes),
        UnlessDrill(BackupConditions.OfCluster),
        UnlessDrill(ScheduleConditions.Judge),
        GitOpsConditions.Judge,
        StoppedServices.Judge,
        StoppedServices.OfRegistry,
        ScaledDatabases.Judge,
        Namesakes.Judge,
        UnlessDrill(LeftBehindData.Judge),
    ];

    public static IReadOnlyList<Condition> Judge(HealthFacts facts)
    {
        foreach (var judge in s_all)
            facts.Judged = [.. facts.Judged, .. judge(facts)];
        return facts.Judged;
    }

    /// <summary>The copy of a recovery drill must not write backups or run jobs.</summary>
    private static Func<HealthFacts, IEnumerable<Condition>> UnlessDrill(Func<HealthFacts, IEnumerable<Condition>> judge) =>
        facts => facts.IsDrill ? [] : judge(facts);
}
