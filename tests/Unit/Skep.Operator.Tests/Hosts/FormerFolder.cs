using Skep.Docker.Access;
using Skep.Hosts.Access;

namespace Skep.UnitTests.Hosts;

/// <summary>Writes the access folder of release 0.2.0, and gives the CA file that this release sent to the hosts.</summary>
internal sealed class FormerFolder
{
    public FormerFolder(string path, DateTimeOffset now)
    {
        Path = path;
        Directory.CreateDirectory($"{path}/people");
        (Authority, var key) = Certificates.Authority(now);
        File.WriteAllText($"{path}/ca.pem", Authority);
        File.WriteAllText($"{path}/ca-key.pem", key);
    }

    public string Path { get; }

    public string Authority { get; }

    public (string Certificate, string Key) Grant(string name, int days, DateTimeOffset now, Permit? permit = null, string? token = null)
    {
        var (certificate, key, _) = Credential.Issue(new(name, permit ?? Permit.All, token is not null, days), now, token);
        var isGuarded = token is not null || (permit ?? Permit.All) != Permit.All;
        File.WriteAllText($"{Path}/people/{name}.pem", isGuarded ? certificate.Replace(" CERTIFICATE-", $" {PersonCertificate.GuardedLabel}-") : certificate);
        return (certificate, key);
    }

    public void Revoke(string name) => File.Delete($"{Path}/people/{name}.pem");

    public HostAccess ForHosts(DateTimeOffset now)
    {
        var people = Directory.EnumerateFiles($"{Path}/people", "*.pem").Order(StringComparer.Ordinal).Select(File.ReadAllText);
        return new(Authority, File.ReadAllText($"{Path}/ca-key.pem"), string.Concat(people.Prepend(Authority)), now);
    }
}
