using System.Collections.Frozen;

namespace Skep.Api.Middleware;

/// <summary>The metric label of a call that goes to the engine: its part of the API. The set of labels is fixed, because clients choose the path.</summary>
internal static class PassedEndpoint
{
    private static readonly FrozenSet<string> Known = new[]
    {
        "_ping", "auth", "build", "commit", "configs", "containers", "distribution", "events", "exec", "grpc", "images", "info", "networks",
        "nodes", "plugins", "secrets", "services", "session", "swarm", "system", "tasks", "version", "volumes",
    }.ToFrozenSet();

    public static string Of(string path)
    {
        var end = path.IndexOf('/', 1);
        var first = path.Length < 2 ? "" : end < 0 ? path[1..] : path[1..end];
        return Known.Contains(first) ? "/" + first : "other";
    }
}
