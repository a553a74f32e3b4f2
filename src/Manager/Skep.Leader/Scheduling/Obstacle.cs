namespace Skep.Leader.Scheduling;

/// <summary>Something that keeps tasks from a node, in SwarmKit's words. Waiting tasks have these words in their error, so every manager can read the reason there.</summary>
public sealed class Obstacle
{
    public static readonly Obstacle NotReady = new("nodes", "not available for new tasks", (nodes, words) => $"{nodes} {words}");
    public static readonly Obstacle Resources = new("resources", "insufficient resources");
    public static readonly Obstacle Plugins = new("plugins", "missing plugin");
    public static readonly Obstacle Constraints = new("constraints", "scheduling constraints not satisfied");
    public static readonly Obstacle Platform = new("platform", "unsupported platform");
    public static readonly Obstacle Ports = new("ports", "host-mode port already in use");
    public static readonly Obstacle Replicas = new("replicas", "max replicas per node limit exceed", (_, words) => words);
    public static readonly Obstacle Volumes = new("volumes", "cannot fulfill requested CSI volume mounts");
    public static readonly Obstacle Data = new("data", Docker.VolumeWait.Marker, (_, words) => $"a volume {words} another node");
    public static readonly Obstacle Affinity = new("affinity", "affinity rules not satisfied");

    internal const string NoNode = "no suitable node";

    private const string NotTried = "turn";

    private const string NoNetwork = "network";

    private static readonly Obstacle[] s_all =
        [Data, NotReady, Resources, Plugins, Constraints, Platform, Ports, Replicas, Volumes, Affinity];

    private readonly string _words;
    private readonly Func<string, string, string> _say;

    private Obstacle(string name, string words, Func<string, string, string>? say = null) => (Name, _words, _say) = (name, words, say ?? ((nodes, of) => $"{of} on {nodes}"));

    public string Name { get; }

    /// <summary>All reasons why tasks wait: the obstacles, "turn" for tasks that were not tried yet, and "network" for those that get no address or port.</summary>
    public static IReadOnlyList<string> Reasons { get; } = [.. s_all.Select(obstacle => obstacle.Name), NotTried, NoNetwork];

    /// <summary>The main reason in a waiting task's error, one of <see cref="Reasons"/>.</summary>
    public static string ReasonIn(string error)
    {
        ArgumentNullException.ThrowIfNull(error);
        if (error.Length == 0)
            return NotTried;
        // The most frequent obstacle comes first.
        var first = error.Split(';')[0];
        if (Array.Find(s_all, obstacle => first.Contains(obstacle._words, StringComparison.Ordinal)) is { } found)
            return found.Name;
        return error == NoNode ? NotReady.Name : NoNetwork;
    }

    internal string On(int nodes) => _say(nodes == 1 ? "1 node" : string.Create(System.Globalization.CultureInfo.InvariantCulture, $"{nodes} nodes"), _words);
}
