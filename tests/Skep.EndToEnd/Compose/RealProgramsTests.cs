using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd.Compose;

/// <summary>Well-known programs in a Compose file as people write it, each used by its client before and after an update.</summary>
[Long(Part.Folders)]
public sealed class RealProgramsTests
{
    /// <summary>Kernels without IPVS have no virtual IPs, so clients use the names of the tasks.</summary>
    private const string Project = """
        name: real
        x-all: &all { environment: { ROUND: "${ROUND}" } }
        services:
          db:
            <<: *all
            image: postgres:debian
            volumes: ["./pg:/var/lib/postgresql/data", "./init:/docker-entrypoint-initdb.d"]
            healthcheck: { test: pg_isready -h db, interval: 2s, start_period: 3m }
          cache: { <<: *all, image: "redis:debian" }
          web:
            <<: *all
            image: nginx:debian
            volumes: ["./nginx:/etc/nginx/conf.d", "./html:/srv/html:ro"]
          git:
            <<: *all
            image: gitea:debian
            volumes: ["./gitea:/etc/gitea", "repositories:/var/lib/gitea"]
            healthcheck: { test: "curl -fs http://git:3000/api/healthz", interval: 2s, start_period: 3m }
          mysql:
            image: mariadb:debian
            environment: { ROUND: "${ROUND}", MARIADB_DATABASE: wordpress, MARIADB_USER: blog, MARIADB_PASSWORD: "{{pass}}" }
            healthcheck: { test: "mariadb-admin ping -h mysql", interval: 2s, start_period: 3m }
          blog:
            image: wordpress:debian
            environment:
              ROUND: "${ROUND}"
              WORDPRESS_DB_HOST: tasks.mysql
              WORDPRESS_DB_USER: blog
              WORDPRESS_DB_PASSWORD: "{{pass}}"
              WORDPRESS_CONFIG_EXTRA: "define('WP_HTTP_BLOCK_EXTERNAL', true); define('DISABLE_WP_CRON', true);"
              PHP_CLI_SERVER_WORKERS: 4
            volumes: ["./uploads:/var/www/html/wp-content/uploads"]
            depends_on: { mysql: { condition: service_healthy } }
            healthcheck: { test: "curl -s http://blog:8080/wp-admin/install.php", interval: 2s, start_period: 3m }
          client: { image: "nginx:debian", command: sleep 1d, init: true }
        volumes: { repositories: {} }
        """;

    private const string Files = """
        mkdir -p init nginx html/empty gitea uploads; : >uploads/.gitkeep; chown -R 33:33 uploads
        echo 'CREATE TABLE orders (id int); INSERT INTO orders VALUES (1);' >init/1.sql
        printf '#!/bin/sh\npsql -c "INSERT INTO orders VALUES (2)"\n' >init/2.sh; chmod +x init/2.sh
        echo 'server { listen 80; root /srv/html; }' >nginx/shop.conf
        printf '[security]\nINSTALL_LOCK = true\n[database]\nDB_TYPE = sqlite3\n' >gitea/app.ini; chown -R 1000:1000 gitea; chmod 600 gitea/app.ini
        """;

    private const string Write = """
        psql -h tasks.db -U postgres -c 'INSERT INTO orders VALUES (3)'
        redis-cli -h tasks.cache set greeting hello; redis-cli -h tasks.cache save
        git init -q -b main /tmp/code; cd /tmp/code; echo code >README; git add .; git -c user.name=a -c user.email=a@example.test commit -qm first
        curl -fsu team:password1 -d name=shop http://tasks.git:3000/api/v1/user/repos; git push -q http://team:password1@tasks.git:3000/team/shop main
        curl -fs -d 'weblog_title=Orchard&user_name=team&admin_password=p&admin_password2=p&pw_weak=1&admin_email=a@example.test' \
            'http://tasks.blog:8080/wp-admin/install.php?step=2'
        blog() { curl -fs -b /tmp/cookies -c /tmp/cookies "http://tasks.blog:8080/$1" "${@:2}"; }
        blog wp-login.php -d 'log=team&pwd=p'
        blog '?rest_route=/wp/v2/media' -H "X-WP-Nonce: $(blog 'wp-admin/admin-ajax.php?action=rest-nonce')" -H 'Content-Type: text/plain' \
            -H 'Content-Disposition: attachment; filename=note.txt' -d uploaded | tr -d '\\' | grep -o 'http://[^"]*note.txt' | head -1 >/tmp/upload
        """;

    private const string Read = """
        psql -h tasks.db -U postgres -Atc 'SELECT sum(id) FROM orders'
        redis-cli -h tasks.cache get greeting
        curl -fs http://tasks.web/
        cd "$(mktemp -d)"; git clone -q http://team:password1@tasks.git:3000/team/shop .; cat README
        curl -fs http://tasks.blog:8080/ | grep -o '<title>Orchard'
        curl -fs "$(cat /tmp/upload)"
        """;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(30);

    [Fact]
    public async Task PostgreSQL_Redis_nginx_Gitea_and_WordPress_keep_their_data_and_get_their_edits()
    {
        await using var cluster = new Cluster();
        Assert.SkipWhen(cluster.Unavailable is not null, cluster.Unavailable ?? "");
        await cluster.NeedAsync();
        string[] engines = [cluster.Hosts.EngineSocket("h1"), cluster.Hosts.EngineSocket("h2")];
        var made = await Command.Run(Path.Combine(Hosts.Repository, "tests/Skep.EndToEnd/Lab/official-images"),
            [await TestPrograms.FromCondaAsync("gitea", "gitea"), .. engines], Timeout);
        Assert.SkipWhen(made.ExitCode == 3, made.Err);
        made.OrFail();
        await Monitoring.LoadImageAsync(cluster.Hosts, "volume image");
        using var folder = new ComposeFolder(cluster) { Timeout = Timeout };
        (await Command.Run("bash", ["-ec", $"cd {folder.FullName}\n{Files}"], Timeout)).OrFail();

        async Task<string[]> ExecAsync(string service, string script)
        {
            var found = await Task.WhenAll(engines.Select(engine => EngineHttp.ContainersAsync(engine, $"com.docker.swarm.service.name=real_{service}")));
            var (engine, containers) = Assert.Single(engines.Zip(found), one => one.Second.Length > 0);
            return (await Command.Run(Cluster.DockerCli, ["-H", engine, "exec", Assert.Single(containers), "bash", "-ec", script], Timeout)).OrFail().Lines;
        }
        async Task DeployAsync(string round)
        {
            folder.Write(".env", $"ROUND={round}\n");
            folder.Write("html/index.html", $"shop {round}\n");
            (await folder.DeployAsync(Project)).OrFail();
        }

        await DeployAsync("1");
        await ExecAsync("git", "gitea -c /etc/gitea/app.ini admin user create --username team --password password1 --email a@example.test --must-change-password=false");
        var settings = await ExecAsync("git", "cat /etc/gitea/app.ini");
        Assert.Contains(settings, line => line.StartsWith("INTERNAL_TOKEN", StringComparison.Ordinal));
        await ExecAsync("client", Write);
        Assert.Equal(["6", "hello", "shop 1", "code", "<title>Orchard", "uploaded"], await ExecAsync("client", Read));

        // What a local docker compose up leaves.
        folder.Write("pg/PG_VERSION", "15\n");
        await DeployAsync("2");
        Assert.Equal(["6", "hello", "shop 2", "code", "<title>Orchard", "uploaded"], await ExecAsync("client", Read));
        Assert.Equal(settings, await ExecAsync("git", "cat /etc/gitea/app.ini"));
    }
}
