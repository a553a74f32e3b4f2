using Skep.Edge.Certificates;
using Skep.Routes;
using Skep.Stacks;

namespace Skep.Edge;

/// <summary>How the reverse proxy is set up.</summary>
public sealed record EdgeOptions
{
    public const string DefaultSocket = "/var/run/docker.sock";

    internal const string AccountKeyPath = "/run/secrets/eab";

    /// <summary>Issues the certificates.</summary>
    public Authority Authority { get; init; } = new(Authority.LetsEncrypt);

    /// <summary>The certificates of the CAs that the controller trusts, as PEM; null for those of the image.</summary>
    public string? Roots { get; init; }

    /// <summary>Where a manager's Docker API is on its host.</summary>
    public string Socket { get; init; } = DefaultSocket;

    /// <summary>They are arguments of the controller, which passes them on.</summary>
    public ProxySettings Settings { get; init; } = new();

    /// <summary>The external account binding that is stored already: its key ID, and the secret with its key.</summary>
    public (string KeyId, string Secret)? StoredAccount { get; init; }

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
        Settings = new()
        {
            // In 0.2.0 it was an argument of the edges.
            HasAccessLog = Has(control, "--access-log") || Has(edge, "--access-log"),
            RedirectsHttp = Has(control, "--redirect-http"),
            TrustedProxies = AddonStack.ArgumentOf(control, "--trusted-proxy")?.Split(','),
            DefaultCertificate = AddonStack.ArgumentOf(control, "--default-certificate"),
        },
        StoredAccount = AddonStack.ArgumentOf(control, "--eab-key-id") is { } id
            && control?.TaskTemplate.ContainerSpec?.Secrets?.Find(secret => secret.File?.Name == Path.GetFileName(AccountKeyPath)) is { } key
                ? (id, key.SecretName)
                : null,
        Constraints = edge?.TaskTemplate.Placement?.Constraints ?? [],
    };

    /// <summary>The arguments of skep edge control.</summary>
    internal IEnumerable<string> ControlArguments()
    {
        static string[] Valued(string option, string? value) => string.IsNullOrEmpty(value) ? [] : [option, value];
        static string[] Flag(string option, bool isSet) => isSet ? [option] : [];
        return
        [
            "--authority", Authority.Directory == Authority.Inside ? KeptCertificate.Internal : Authority.Directory.AbsoluteUri,
            .. Valued("--email", Authority.Email),
            .. Valued("--eab-key-id", StoredAccount?.KeyId),
            .. Valued("--eab-key-file", StoredAccount is null ? null : AccountKeyPath),
            .. Flag("--access-log", Settings.HasAccessLog),
            .. Flag("--redirect-http", Settings.RedirectsHttp),
            .. Valued("--trusted-proxy", string.Join(',', Settings.TrustedProxies ?? [])),
            .. Valued("--default-certificate", Settings.DefaultCertificate),
        ];
    }

    private static bool Has(Types.ServiceSpec? spec, string option) => spec?.TaskTemplate.ContainerSpec?.Args?.Contains(option) == true;
}
