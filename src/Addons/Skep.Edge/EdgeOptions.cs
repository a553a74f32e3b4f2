using Skep.Edge.Certificates;
using Skep.Routes;
using Skep.Stacks;

namespace Skep.Edge;

/// <summary>How the reverse proxy is set up.</summary>
public sealed record EdgeOptions
{
    public const string DefaultSocket = "/var/run/docker.sock";

    /// <summary>Issues the certificates.</summary>
    public Authority Authority { get; init; } = new(Authority.LetsEncrypt);

    /// <summary>The certificates of the CAs that the controller trusts, as PEM; null for those of the image.</summary>
    public string? Roots { get; init; }

    /// <summary>Where a manager's Docker API is on its host.</summary>
    public string Socket { get; init; } = DefaultSocket;

    /// <summary>Whether the edges write a line for each request.</summary>
    public bool HasAccessLog { get; init; }

    /// <summary>The placement constraints of the edges; none for all nodes.</summary>
    public IReadOnlyList<string> Constraints { get; init; } = [];

    /// <summary>The options with which these services were deployed, apart from the trusted CAs.</summary>
    internal static EdgeOptions Of(Types.ServiceSpec? edge, Types.ServiceSpec? control) => new()
    {
        Authority = new(AddonStack.ArgumentOf(control, "--authority") switch
        {
            KeptCertificate.Internal => Authority.Inside,
            var url => Uri.TryCreate(url, UriKind.Absolute, out var directory) ? directory : Authority.LetsEncrypt,
        }, AddonStack.ArgumentOf(control, "--email")),
        Socket = control?.TaskTemplate.ContainerSpec?.Mounts?.Find(mount => mount.Target == DefaultSocket)?.Source
            ?? DefaultSocket,
        HasAccessLog = edge?.TaskTemplate.ContainerSpec?.Args?.Contains("--access-log") == true,
        Constraints = edge?.TaskTemplate.Placement?.Constraints ?? [],
    };
}
