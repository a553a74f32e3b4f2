using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd.Volumes;

/// <summary>PostgreSQL runs its init scripts once. After a failure, its next task is healthy without them.</summary>
[Long(Part.Volumes)]
public sealed class FirstStartTests
{
    [Fact]
    public async Task A_failed_init_script_is_not_accepted_and_a_slow_one_is_not_killed()
    {
        await using var cluster = await VolumeCluster.StartAsync();
        await cluster.LoadPostgresAsync("h4");
        var folder = Directory.CreateDirectory($"{cluster.Hosts.Folder}/shop").FullName;
        await File.WriteAllTextAsync($"{folder}/compose.yaml", Project("""
                volumes: ["data:/var/lib/postgresql/data", "./init.sql:/docker-entrypoint-initdb.d/init.sql:ro"]
                healthcheck: { test: pg_isready -h 127.0.0.1, interval: 2s, retries: 3 }
            """));
        var deploy = $"deploy --yes -f {folder}/compose.yaml";

        await File.WriteAllTextAsync($"{folder}/init.sql", "create table a(); select nonsense; create table b();");
        Assert.Contains("\"nonsense\" does not exist", (await cluster.TrySkepAsync(deploy)).Err, StringComparison.Ordinal);

        await File.WriteAllTextAsync($"{folder}/init.sql", "create table a(); select pg_sleep(15); create table b();");
        var refused = await cluster.TrySkepAsync(deploy);
        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("skep volume rm shop_data", refused.Out + refused.Err, StringComparison.Ordinal);
        await cluster.VolumeAsync("rm shop_data --yes");

        await cluster.SkepAsync(deploy);
        Assert.Equal("0", await cluster.SqlAsync("shop_db", "select count(*) from b"));
        Assert.Contains("nothing to do", await cluster.SkepAsync($"{deploy} --timeout 1m"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_dump_without_roles_fails_its_test_and_its_restore_and_the_recipe_of_the_guide_works()
    {
        await using var cluster = await VolumeCluster.StartAsync();
        await cluster.LoadPostgresAsync("h4");
        await cluster.DeployAsync("shop", Project(Recipe().Where(line => !line.Contains("roles.sql", StringComparison.Ordinal))));
        await cluster.EnableBackupsAsync("node:h2");
        await cluster.SqlAsync("shop_db",
            "create role app; create table orders as select generate_series(1, 1000); alter table orders owner to app");
        await cluster.VolumeAsync("backup shop_data --yes");
        var test = await cluster.RefusesAsync("shop_db failed while it started", "verify shop_data");
        Assert.Contains("role \"app\" does not exist", test.Out + test.Err, StringComparison.Ordinal);
        await cluster.RefusesAsync("role \"app\" does not exist", "restore shop_data --yes");
        Assert.Equal("1000", await cluster.SqlAsync("shop_db", "select count(*) from orders"));

        await cluster.DeployAsync("shop", Project(Recipe()));
        await cluster.VolumeAsync("backup shop_data --yes");
        await cluster.VolumeAsync("verify shop_data");
        await cluster.SqlAsync("shop_db", "delete from orders");
        await cluster.VolumeAsync("restore shop_data --yes");
        Assert.Equal("1000", await cluster.SqlAsync("shop_db", "set role app; select count(*) from orders"));
    }

    /// <summary>The lines of the guide, with a schedule that is never due during a test.</summary>
    private static IEnumerable<string> Recipe() => File.ReadLines($"{Hosts.Repository}/docs/guides/backups.md")
        .SkipWhile(line => !line.Contains("dump:/docker-entrypoint-initdb.d", StringComparison.Ordinal))
        .TakeWhile(line => line.Length > 0)
        .Select(line => line.Replace("0 3 * * *", "0 0 29 2 *", StringComparison.Ordinal))
        .Append("      verify: never");

    private static string Project(params IEnumerable<string> settings) => $$"""
        services:
          db:
            image: {{Postgres.Image}}
            environment: { POSTGRES_PASSWORD: secret }
            deploy: { placement: { constraints: [node.hostname==h4] } }
        {{string.Join('\n', settings)}}
        volumes: { data: {}, dump: {} }
        """;
}
