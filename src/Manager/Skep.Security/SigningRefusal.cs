using Skep.Security.External;

namespace Skep.Security;

/// <summary>Turns the reason why a certificate was not signed into a gRPC status for the caller.</summary>
internal static class SigningRefusal
{
    /// <summary>Returns null for an exception that is not a refusal by <see cref="CertificateSigner"/>.</summary>
    public static Status? Of(Exception fault) => fault switch
    {
        InvalidSigningRequestException => new Status(StatusCode.InvalidArgument, fault.Message),
        InvalidRootException => new Status(StatusCode.Internal, $"the cluster's root CA cannot be used: {fault.Message}"),
        ExternalAuthorityException => new Status(StatusCode.Unavailable, fault.Message),
        _ => null,
    };
}
