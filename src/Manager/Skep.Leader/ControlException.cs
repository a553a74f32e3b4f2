namespace Skep.Leader;

/// <summary>Why a request was refused. The names are gRPC's; the API turns them into HTTP codes as stock Docker does.</summary>
public enum ControlError
{
    /// <summary>HTTP 400.</summary>
    InvalidArgument,

    /// <summary>HTTP 404.</summary>
    NotFound,

    /// <summary>HTTP 409.</summary>
    AlreadyExists,

    /// <summary>HTTP 403, as stock Docker maps gRPC's PermissionDenied.</summary>
    PermissionDenied,

    /// <summary>HTTP 400: the state does not allow the request.</summary>
    FailedPrecondition,

    /// <summary>HTTP 500: another writer was first. Stock Docker reports "update out of sequence" as Unknown, and so as HTTP 500.</summary>
    OutOfSequence,

    /// <summary>HTTP 503: there is no leader, or it was lost while the request waited and the outcome is unknown.</summary>
    Unavailable,

    /// <summary>HTTP 501.</summary>
    Unimplemented,

    /// <summary>HTTP 500: an error in skepd itself.</summary>
    Internal,
}

/// <summary>A request was refused. The message is shown to the user.</summary>
public sealed class ControlException(ControlError error, string message) : Exception(message)
{
    public ControlError Error { get; } = error;
}
