namespace Skep.View.Health;

/// <summary>Finds databases whose replicas write to one volume. Other programs may share their files on purpose.</summary>
internal static class ScaledDatabases
{
    private static readonly string[] s_images =
        ["postgres", "postgresql", "postgis", "pgvector", "timescaledb", "mysql", "mariadb", "mongo", "mongodb", "redis", "valkey"];

    public static IEnumerable<Condition> Judge(HealthFacts facts) =>
        from service in facts.Services
        where service is { Wanted: > 1, IsJob: false } && s_images.Contains(ImageName.Short(service.Image).Split(':')[0])
        let problem = facts.Data.SharedByReplicas(service.Id, facts.RunningTasks(service))
        where problem is not null
        select Condition.Of("data", service.Name, service.Application, [problem], doubt: null, "", facts.Now);
}
