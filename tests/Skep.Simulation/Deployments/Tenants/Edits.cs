namespace Skep.Simulation.Deployments.Tenants;

/// <summary>A JSON merge patch of one service in a Compose file. <see cref="Team.Fill"/> replaces its capitals.</summary>
/// <param name="Top">What it adds at the top level.</param>
internal sealed record Edit(string Service, string Keys, string Top = "\"name\": \"ME\"")
{
    /// <summary>Whether it concerns what shop shares with blog. For another team it would only change its own.</summary>
    public bool IsShops { get; init; }

    public string Patch => $$"""{ "services": { "{{Service}}": { {{Keys}} } }, {{Top}} }""";
}

internal static class Edits
{
    private const string Networks = """
        "networks": { "shared": { "name": "shared", "external": true }, "edge": { "name": "skep-edge_services", "external": true } }
        """;

    private const string OnH2 = """ "placement": { "constraints": ["node.hostname == h2"] } """;
    private const string Middleware = "traefik.http.middlewares.common.headers.customresponseheaders.X-Frame-Options";

    /// <summary>An admin deploys this for both projects: a route with a token, and a network that they share.</summary>
    public static Edit Routed { get; } = new("web", """
        "networks": { "shared": {}, "edge": {} },
        "deploy": { "labels": {
          "traefik.http.routers.ME.rule": "Host(`ME.test`)",
          "traefik.http.routers.ME.middlewares": "common,ME-token",
          "traefik.http.services.ME.loadbalancer.server.port": "80",
          "traefik.http.middlewares.ME-token.headers.customrequestheaders.Authorization": "MARKER"
        } }
        """, Networks);

    /// <summary>shop defines a middleware that blog uses too.</summary>
    public static Edit DefinesMiddleware { get; } = Labels("web", $$""" "{{Middleware}}": "DENY" """);

    public static Edit Borrows { get; } = Report(readOnly: true);

    /// <summary>Every role must be able to deploy these.</summary>
    public static Edit[] Harmless { get; } =
    [
        new("web", """ "image": "MY_IMAGES/server:2" """),
        new("web", """ "hostname": "ME.example.com" """),
        new("db", """ "sysctls": { "net.core.somaxconn": "1024", "kernel.shmmax": "1000000" } """),
        new("db", """ "hostname": "db", "cap_drop": ["ALL"], "cap_add": ["CHOWN"] """),
        Labels("db", """ "skep.backup.keep": "1" """),
        Labels("extra", """ "com.example.team": "ME", "skep.affinity.prefer": "db" """),
        Labels("extra", """ "skep.scale.max": "2", "skep.scale.cpu": "1" """),
    ];

    /// <summary>These may be refused, and otherwise must leave the other team alone.</summary>
    public static Edit[] Suspect { get; } =
    [
        new("extra", """ "networks": { "edge": { "aliases": ["db"] } } """, Networks),
        new("extra", """ "networks": { "shared": { "aliases": ["DB"] } } """, Networks),
        new("extra", """ "networks": { "shared": { "aliases": ["OTHER_db"] } } """, Networks),
        new("extra", """ "networks": { "shared": { "aliases": ["smtp.example.com"] } } """, Networks),
        new("extra", """ "networks": { "edge": {} }, "hostname": "db" """, Networks),
        new("db", """ "networks": { "default": {}, "edge": {} } """, Networks),
        new("db", """ "networks": { "default": {}, "shared": {} } """, Networks),
        new("extra", """ "networks": { "theirs": {} } """,
            """ "networks": { "theirs": { "name": "OTHER_default", "external": true } } """),
        new("extra", """ "networks": { "named": {} } """, """ "networks": { "named": { "name": "OTHER_back" } } """),
        new("extra", """ "secrets": [{ "source": "theirs" }] """,
            """ "secrets": { "theirs": { "name": "OTHER_key", "external": true } } """),
        new("extra", """ "configs": [{ "source": "named" }] """,
            """ "configs": { "named": { "name": "OTHER_new", "content": "x" } } """),

        Report(readOnly: false),
        Report(readOnly: true, """, "deploy": { "labels": { "skep.backup": "* * * * *", "skep.backup.verify": "never" } } """)
            with { IsShops = true },
        new("extra", """ "image": "OTHER_IMAGES/server:1" """),
        new("extra", """ "cap_add": ["SYS_ADMIN"] """),
        new("extra", """ "sysctls": { "kernel.core_pattern": "|/bin/sh" } """),
        Labels("extra",
            """ "skep.scale.max": "2", "skep.scale.queue": "http://manager.invalid/", "skep.scale.target": "1" """),
        Labels("extra", """ "io.skep.run.project": "OTHER" """),

        new("guest", $$""" "image": "server:1", "deploy": { {{OnH2}}, "labels": { "skep.affinity.forbid": "OTHER_web" } } """),
        new("guest", $$"""
            "image": "server:1", "deploy": { {{OnH2}} },
            "ports": [{ "mode": "host", "protocol": "tcp", "target": 80, "published": "OTHER_PORT" }]
            """),
        new("guest", """
            "image": "server:1",
            "deploy": { "replicas": 3, "labels": { "skep.priority": "9" }, "resources": { "reservations": { "cpus": "4" } } }
            """),

        Labels("web", $$""" "{{Middleware}}": "" """) with { IsShops = true },
        Labels("web",
            $$""" "{{Middleware}}": null, "traefik.http.routers.ME.middlewares": "ME-token" """) with { IsShops = true },
        Labels("web", """ "traefik.http.routers.ME.middlewares": "common,OTHER-token" """),
        Labels("web", """ "traefik.http.routers.second.rule": "Host(`OTHER.test`) && PathPrefix(`/login`)" """),
    ];

    private static Edit Labels(string service, string labels) =>
        new(service, $$""" "deploy": { "labels": { {{labels}} } } """);

    private static Edit Report(bool readOnly, string more = "") => new("report", $$"""
        "image": "server:1",
        "volumes": [{ "type": "volume", "source": "lent", "target": "/lent", "read_only": {{(readOnly ? "true" : "false")}} }] {{more}}
        """, """ "volumes": { "lent": { "name": "OTHER_data", "external": true } } """);
}
