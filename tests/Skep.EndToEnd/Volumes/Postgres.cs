using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd.Volumes;

/// <summary>
/// Real PostgreSQL, which starts like the official image. It needs POSTGRES_PASSWORD, and stop_signal: SIGINT to stop
/// while clients are connected.
/// </summary>
internal static class Postgres
{
    public const string Image = "postgres:lab";

    private const int NotInstalled = 3;

    /// <summary>Skips the test if this machine has no PostgreSQL.</summary>
    public static async Task LoadPostgresAsync(this VolumeCluster cluster, params string[] hosts)
    {
        var loaded = await Command.Run($"{Hosts.Repository}/tests/Skep.EndToEnd/Lab/postgres-image",
            ["--entrypoint", .. hosts.Select(cluster.Hosts.EngineSocket)], TimeSpan.FromMinutes(5));
        Assert.SkipWhen(loaded.ExitCode == NotInstalled, loaded.Err);
        loaded.OrFail();
    }

    /// <returns>The rows, without headings.</returns>
    public static Task<string> SqlAsync(this VolumeCluster cluster, string service, string sql) =>
        cluster.ExecAsync(service, $"psql -qAt -v ON_ERROR_STOP=1 -U postgres <<'SQL'\n{sql}\nSQL");
}
