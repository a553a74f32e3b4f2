namespace Skep.Client;

/// <summary>The API has not answered. A write may have been made all the same.</summary>
public sealed class DockerConnectionException(string message, bool isRefused) : CommandException(message)
{
    /// <summary>Whether nothing listens at the address, as opposed to a request that timed out or was cut off.</summary>
    public bool IsRefused => isRefused;
}
