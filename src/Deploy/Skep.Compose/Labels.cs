using Skep.Docker;

namespace Skep.Compose;

/// <summary>The labels by which docker and skep know what belongs to a project.</summary>
public static class Labels
{
    /// <summary>The image as the project names it. docker stack shows it instead of the digest.</summary>
    public const string Image = "com.docker.stack.image";

    /// <summary>A hash of all that the project wants of a service: the same one needs no update.</summary>
    public const string Version = "skep.deploy.version";

    /// <summary>When the service was deployed last, in seconds since 1970: what was deployed together is rolled back together.</summary>
    public const string Deployed = "skep.deploy.time";

    /// <summary>Whether the cluster decides how many replicas the service has.</summary>
    public static bool IsScaled(IReadOnlyDictionary<string, string>? labels) => Has(labels, "skep.scale");

    /// <summary>Whether the cluster decides when the service runs.</summary>
    public static bool IsScheduled(IReadOnlyDictionary<string, string>? labels) => Has(labels, "skep.schedule");

    private static bool Has(IReadOnlyDictionary<string, string>? labels, string name) => labels?.Keys.Any(key => key == name || key.StartsWith($"{name}.", StringComparison.Ordinal)) == true;

    internal static Dictionary<string, string> Of(string project, IEnumerable<KeyValuePair<string, string>>? own = null) => new(own ?? [], StringComparer.Ordinal) { [DockerLabels.Stack] = project };
}
