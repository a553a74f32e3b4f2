namespace Skep.Hosts;

/// <summary>The key engine-source of cluster.yaml: where hosts get the packages of the Docker Engine.</summary>
public static class EngineSource
{
    public const string Key = "engine-source";

    /// <returns>The URL of Docker's repository or of its mirror; null for the distribution's packages.</returns>
    /// <exception cref="CommandException">The value is invalid.</exception>
    public static string? UrlOf(string value) => value.ToLowerInvariant() switch
    {
        "distribution" => null,
        "docker" => "https://download.docker.com",
        _ when Uri.TryCreate(value, UriKind.Absolute, out var url) && url.Scheme is "http" or "https" => url.AbsoluteUri.TrimEnd('/'),
        _ => throw new CommandException($"{Key} must be distribution, docker, or the URL of a mirror of Docker's, not '{value}'"),
    };
}
