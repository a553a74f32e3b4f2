namespace Skep.Planning;

/// <summary>The labels by which docker and skep know what belongs to a project.</summary>
public static class Labels
{
    /// <summary>The image as the project names it. docker stack shows it instead of the digest.</summary>
    public const string Image = "com.docker.stack.image";

    /// <summary>A hash of all that the project wants of a service. Release 0.2.0 updates a service when it differs.</summary>
    public const string Version = DockerLabels.DeployVersion;

    /// <summary>When the service was deployed last, in seconds since 1970. Release 0.2.0 rolls back by it.</summary>
    public const string Deployed = DockerLabels.Deployed;

    /// <summary>Who owned the checkout whose files the service has, as UID:GID.</summary>
    public const string FilesOwner = "skep.files.owner";

    /// <summary>See <see cref="OneShots"/>.</summary>
    public const string Completed = "skep.completed";

    /// <summary>Whether the cluster decides how many replicas the service has.</summary>
    public static bool IsScaled(IReadOnlyDictionary<string, string>? labels) => Has(labels, "skep.scale");

    /// <summary>Whether the cluster decides when the service runs.</summary>
    public static bool IsScheduled(IReadOnlyDictionary<string, string>? labels) => Has(labels, "skep.schedule");

    /// <summary>Whether an autoscaler or swarm-cronjob sets the replicas.</summary>
    public static bool HasAutomaticReplicas(IReadOnlyDictionary<string, string>? labels) =>
        IsScaled(labels) || labels?.GetValueOrDefault("swarm.cronjob.enable") == "true";

    /// <summary>The hash in <see cref="Version"/>, without the word that joining the edge network appends.</summary>
    public static string? VersionOf(ServiceSpec? spec) => spec?.Labels?.GetValueOrDefault(Version)?.Split('-')[0];

    /// <summary>Whether there is a label of this name, or one below it.</summary>
    internal static bool Has(IReadOnlyDictionary<string, string>? labels, string name) =>
        labels?.Keys.Any(key => key == name || key.StartsWith($"{name}.", StringComparison.Ordinal)) == true;

    public static Dictionary<string, string> Of(string project, IEnumerable<KeyValuePair<string, string>>? own = null) =>
        new(own ?? [], StringComparer.Ordinal) { [DockerLabels.Stack] = project };
}
