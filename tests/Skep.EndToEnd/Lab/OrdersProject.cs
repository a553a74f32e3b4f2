namespace Skep.EndToEnd.Lab;

/// <summary>The Compose file of PostgreSQL and a web application that stores one row for each request.</summary>
public sealed record OrdersProject
{
    public const string Name = "orders";
    public const int Port = 8080;

    public string Database { get; init; } = "db";

    public string Volume { get; init; } = "data";

    public string Constraint { get; init; } = "";

    public int MaxConnections { get; init; } = 20;

    public bool IsDatabaseBroken { get; init; }

    public string Web { get; init; } = "web";

    /// <summary>What the web application answers with.</summary>
    public int Version { get; init; } = 1;

    /// <summary>0 for a global service.</summary>
    public int Replicas { get; init; } = 1;

    public bool IsWebBroken { get; init; }

    /// <summary>The number of the migration job, which adds a row to the table migrations each time; 0 for none.</summary>
    public int Migration { get; init; }

    public bool IsMigrationBroken { get; init; }

    public string ToYaml() => $$"""
        name: {{Name}}
        services:
        {{DatabaseService}}
        {{WebService}}
        {{(Migration > 0 ? MigrationService : "")}}
        volumes: { {{Volume}}: {} }
        configs:
          start-database:
            content: |
              if [ ! -e /data/PG_VERSION ]; then
                initdb --no-sync -A trust -D /data
                echo 'host all all all trust' >>/data/pg_hba.conf
                echo 'create table orders (id int primary key); create table migrations (id int);' | postgres --single -D /data postgres
              fi
              exec postgres -D /data -k /tmp -h 0.0.0.0 -N "$$MAX_CONNECTIONS" "$$@"
          store-order:
            content: |
              #!/bin/sh
              psql -q -c "insert into orders values ($$QUERY_STRING) on conflict do nothing" &&
                printf 'Content-Type: text/plain\n\nstored by version %s' "$$VERSION"
        """;

    private string DatabaseService => $$"""
          {{Database}}:
            image: postgres:debian
            command: [sh, -e, /start-database{{(IsDatabaseBroken ? ", --no-such-setting=1" : "")}}]
            environment: { MAX_CONNECTIONS: "{{MaxConnections}}" }
            configs: [start-database]
            volumes: ["{{Volume}}:/data"]
            networks: { default: { aliases: [database] } }
            stop_signal: SIGINT
            healthcheck: { test: pg_isready -h 127.0.0.1, interval: 1s, start_period: 2m }
            deploy:
              endpoint_mode: dnsrr
              update_config: { monitor: 3s }
              placement: { constraints: [{{Constraint}}] }
        """;

    private string WebService => $$"""
          {{Web}}:
            image: postgres:debian
            command: {{(IsWebBroken ? "sh -c 'sleep 1; exit 3'" : $"httpd -f -p {Port} -h /www")}}
            environment: { VERSION: "{{Version}}", PGHOST: database, PGCONNECT_TIMEOUT: "2" }
            configs: [{ source: store-order, target: /www/cgi-bin/order, mode: 0555 }]
            ports: [{ target: {{Port}}, published: {{Port}}, mode: host }]
            stop_signal: SIGKILL
            depends_on:
              {{Database}}: { condition: service_healthy }
              {{(Migration > 0 ? "migrate: { condition: service_completed_successfully }" : "")}}
            deploy:
              endpoint_mode: dnsrr
              update_config: { monitor: 3s }
              {{(Replicas > 0 ? $"replicas: {Replicas}" : "mode: global")}}
        """;

    private string MigrationService => $$"""
          migrate:
            image: postgres:debian
            command:
              - sh
              - -c
              - until pg_isready; do sleep 1; done; psql -c 'insert into {{(IsMigrationBroken ? "missing" : "migrations")}} values ({{Migration}})'
            environment: { PGHOST: database }
            depends_on: { {{Database}}: { condition: service_healthy } }
            deploy: { endpoint_mode: dnsrr }
        """;
}
