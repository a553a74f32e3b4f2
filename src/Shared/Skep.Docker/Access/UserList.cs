using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Skep.Docker.Access;

/// <summary>A user of the Docker API over TLS.</summary>
/// <param name="Certificate">Self-signed, with the role in its subject. A token's hash is there too.</param>
public sealed record ApiUser(string Name, X509Certificate2 Certificate)
{
    public Permit Permit => PersonCertificate.PermitOf(Certificate);

    public bool HasToken => PersonCertificate.TokenUnitOf(Certificate) is not null;

    public DateTimeOffset Expires => Certificate.NotAfter;
}

/// <summary>
/// The users in the cluster's state: the labels of one config, whose data is the CA of the hosts' certificates.
/// Every kind of manager can store a config.
/// </summary>
public sealed class UserList(IReadOnlyDictionary<string, string>? labels)
{
    public const string ConfigName = "skep-access_users";

    /// <summary>The config with the CA's private key.</summary>
    public const string KeyConfigName = "skep-access_key";

    /// <summary>The hosts that go by their CA file, and not by this list: their ssh targets, separated by spaces.</summary>
    public const string FileHostsLabel = "skep.access.file-hosts";

    /// <summary>Set while some hosts may still have a certificate of the former CA.</summary>
    public const string RotatingLabel = "skep.access.rotating";

    /// <summary>Begins a CA file that is only a copy of this list, and may be outdated.</summary>
    public const string CopyHeader = "# The users in the cluster's state replace these.\n";

    private const string UserPrefix = "skep.access.user.";

    /// <summary>By name: each user's certificate in base64.</summary>
    public IReadOnlyDictionary<string, string> Credentials { get; } = (labels ?? new Dictionary<string, string>())
        .Where(label => label.Key.StartsWith(UserPrefix, StringComparison.Ordinal))
        .ToDictionary(label => label.Key[UserPrefix.Length..], label => label.Value);

    public IReadOnlyList<string> FileHosts { get; } =
        labels?.GetValueOrDefault(FileHostsLabel)?.Split(' ', StringSplitOptions.RemoveEmptyEntries) ?? [];

    /// <inheritdoc cref="RotatingLabel"/>
    public bool IsRotating { get; } = labels?.ContainsKey(RotatingLabel) == true;

    public IReadOnlyList<ApiUser> Users => field ??=
        [.. Credentials.OrderBy(user => user.Key, StringComparer.Ordinal).Select(user => Parse(user.Key, user.Value)).OfType<ApiUser>()];

    /// <summary>The names of those who are not admins.</summary>
    public IReadOnlyList<string> WithRoles => [.. Users.Where(user => user.Permit != Permit.All).Select(user => user.Name)];

    public static string LabelOf(string name) => UserPrefix + name;

    public static string CredentialOf(X509Certificate2 certificate) => Convert.ToBase64String(certificate.RawData);

    public ApiUser? Find(string name) => Users.FirstOrDefault(user => user.Name == name);

    /// <returns>Null for a label that was edited by hand, and so grants nothing.</returns>
    private static ApiUser? Parse(string name, string credential)
    {
        try
        {
            var user = new ApiUser(name, X509CertificateLoader.LoadCertificate(Convert.FromBase64String(credential)));
            _ = user.Permit;
            return user;
        }
        catch (Exception e) when (e is FormatException or CryptographicException)
        {
            return null;
        }
    }
}
