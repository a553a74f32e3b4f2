using Skep.Docker;

namespace Skep.Client;

/// <summary>The causes of errors that the HTTP status does not tell apart.</summary>
public enum DockerError
{
    Other,

    /// <summary>The object has changed since it was read.</summary>
    OutOfSequence,

    NameTaken,

    /// <summary>A service refers to the network, config or secret.</summary>
    InUseByService,

    /// <summary>A task or a container still uses the object.</summary>
    InUse,

    /// <summary>The node cannot be removed until its demotion is complete.</summary>
    StillManager,

    /// <summary>The host is a worker, or in no swarm. A manager that has no leader is still a manager.</summary>
    NotManager,

    /// <summary>The server does not have the endpoint: it is a stock manager, or an older skepd.</summary>
    UnknownRoute,

    /// <summary>The managers have no leader, or have lost it during the request. A write may have taken effect.</summary>
    Interrupted,

    /// <summary>Another command has taken a lease that the write depends on.</summary>
    StaleLease,
}

/// <summary>The API has answered with an error. This is the only class that reads Docker's error messages.</summary>
public sealed class DockerException(int status, string message) : CommandException(WithoutRpcPrefix(message))
{
    /// <summary>What Skep's and stock managers say when Raft cannot commit. Stock's gRPC code is mostly Unknown.</summary>
    private static readonly string[] s_interruptions =
    [
        "rpc error: code = Unavailable", "rpc error: code = DeadlineExceeded", "rpc error: code = Canceled",
        "does not have a leader", "desc = raft: ", "lost leader status", "no elected cluster leader", "desc = context ",
    ];

    /// <summary>The HTTP status.</summary>
    public int Status => status;

    public DockerError Error { get; init; } = Classify(status, message);

    public bool IsNotFound => status == 404;

    public bool IsForbidden => status == 403;

    /// <summary>The host is no manager, or has no quorum.</summary>
    public bool IsUnavailable => status == 503;

    public bool IsInUse => Error is DockerError.InUse or DockerError.InUseByService;

    /// <summary>Whether the request refers to this network, and it does not exist.</summary>
    public bool IsMissingNetwork(string name) => Message.Contains($"network {name} not found", StringComparison.Ordinal);

    /// <inheritdoc cref="TaskErrorInfo.ConcernsNetwork"/>
    public bool ConcernsNetwork => Message.Contains("network", StringComparison.Ordinal);

    /// <summary>Whether the error is about the object with this name, whatever its cause.</summary>
    public bool Concerns(string name) => Message.Contains(name, StringComparison.Ordinal);

    /// <remarks>The status of one cause differs between Docker's versions, and is often 500.</remarks>
    private static DockerError Classify(int status, string message)
    {
        bool Says(string phrase) => message.Contains(phrase, StringComparison.Ordinal);
        return status switch
        {
            404 when message == "page not found" => DockerError.UnknownRoute,
            503 when Says("not a swarm manager") => DockerError.NotManager,
            >= 499 when s_interruptions.Any(Says) => DockerError.Interrupted,
            _ when Says(LeaseToken.Refusal) => DockerError.StaleLease,
            _ when Says("out of sequence") => DockerError.OutOfSequence,
            _ when Says("must be demoted") => DockerError.StillManager,
            _ when Says("is in use by service") || Says("is in use by the following service") => DockerError.InUseByService,
            _ when Says("is in use") || Says("has active endpoints") => DockerError.InUse,
            _ when Says("already exists") || Says("name conflicts") => DockerError.NameTaken,
            _ => DockerError.Other,
        };
    }
}
