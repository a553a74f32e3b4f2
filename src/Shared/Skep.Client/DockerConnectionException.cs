namespace Skep.Client;

/// <summary>The API has not answered.</summary>
public sealed class DockerConnectionException(string message, bool isRefused) : CommandException(message)
{
    /// <summary>Whether nothing listens at the address, as opposed to a request that timed out or was cut off.</summary>
    public bool IsRefused => isRefused;

    /// <summary>Whether no connection was made. Otherwise a write may have taken effect.</summary>
    public bool IsUnsent { get; init; }
}
