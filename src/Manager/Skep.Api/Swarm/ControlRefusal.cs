using Skep.Leader;

namespace Skep.Api.Swarm;

/// <summary>Turns a manager's error into the answer of stock's daemon: with gRPC's prefix before the message, and the matching HTTP code.</summary>
internal static class ControlRefusal
{
    public static ApiException ToApi(ControlException refusal)
    {
        var (code, status) = refusal.Error switch
        {
            ControlError.InvalidArgument => ("InvalidArgument", 400),
            ControlError.NotFound => ("NotFound", 404),
            ControlError.AlreadyExists => ("AlreadyExists", 409),
            ControlError.PermissionDenied => ("PermissionDenied", 403),
            ControlError.FailedPrecondition => ("FailedPrecondition", 400),
            ControlError.OutOfSequence => ("Unknown", 500),
            ControlError.Unavailable => ("Unavailable", 503),
            ControlError.Unimplemented => ("Unimplemented", 501),
            _ => ("Internal", 500),
        };
        return new ApiException(status, $"rpc error: code = {code} desc = {refusal.Message}", refusal);
    }
}
