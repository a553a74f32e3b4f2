namespace Skep.Api;

/// <summary>
/// A failure that the client is told about: it gets the answer <c>{"message": …}</c> with this status code. Any handler may throw it. The message is one line, and says
/// what to do if the user can do something.
/// </summary>
public class ApiException : Exception
{
    /// <summary>HTTP status code, 400..599.</summary>
    public int StatusCode { get; }

    public ApiException(int statusCode, string message, Exception? inner = null) : base(message, inner)
    {
        StatusCode = statusCode;
    }
}
