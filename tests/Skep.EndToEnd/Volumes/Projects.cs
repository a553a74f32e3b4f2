namespace Skep.EndToEnd.Volumes;

/// <summary>Compose files of the volume tests.</summary>
internal static class Projects
{
    /// <summary>The service app with the volume data.</summary>
    /// <param name="backup">More keys of x-backup. Its schedule is never due during a test.</param>
    /// <param name="host">Null for any.</param>
    public static string Notes(string? host, string backup = "", string command = "sleep 1d") => $$"""
        services:
        {{Service("app", "data", host, backup, command)}}
        volumes: { data: {} }
        """;

    /// <summary>The services db on h4 and web on h3, with the volumes data and uploads.</summary>
    public static string Shop(string backup = "") => $$"""
        services:
        {{Service("db", "data", "h4", backup, "sleep 1d")}}
        {{Service("web", "uploads", "h3", backup, "sleep 1d")}}
        volumes: { data: {}, uploads: {} }
        """;

    private static string Service(string name, string volume, string? host, string backup, string command) => $$"""
          {{name}}:
            image: box:1
            command: [sh, -c, '{{command}}']
            restart: always
            stop_signal: SIGKILL
            healthcheck: { test: "test ! -e /data/corrupt", interval: 1s, retries: 1 }
            volumes: ["{{volume}}:/data"]
            deploy:
              restart_policy: { delay: 1s }
              placement: { constraints: [{{(host is null ? "" : $"node.hostname=={host}")}}] }
            x-backup: { schedule: "0 0 29 2 *", verify: never, {{backup}} }
        """;
}
