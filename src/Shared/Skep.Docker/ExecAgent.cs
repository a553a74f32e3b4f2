namespace Skep.Docker;

/// <summary>
/// The job that lends a node's engine to the managers, for a team's docker exec and to delete volumes. A manager starts
/// it on demand, with a key of its own for mutual TLS, and it ends when it is idle.
/// </summary>
public static class ExecAgent
{
    public const string Stack = "skep-exec";
    public const string Command = "exec-agent";
    public const int Port = 9331;
    public const string EngineSocket = "/var/run/docker.sock";

    public static TimeSpan IdleTimeout { get; } = TimeSpan.FromMinutes(10);

    /// <summary>That of its service, and of the secret with its key.</summary>
    public static string NameOf(string nodeId) => $"{Stack}_{nodeId}";
}
