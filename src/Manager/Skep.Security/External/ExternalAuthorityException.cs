namespace Skep.Security.External;

/// <summary>An external CA cannot be reached, refused the request, or sent a wrong answer.</summary>
public sealed class ExternalAuthorityException(string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>Whether the CA did not receive the request or did not answer it.</summary>
    public bool IsUnreachable { get; init; }
}
