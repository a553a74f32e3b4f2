using System.Text.RegularExpressions;
using Skep.Docker.Access;

namespace Skep.Hosts.Access;

/// <summary>
/// Who may reach a cluster's Docker APIs with TLS, kept on the operator's machine. The CA signs only the hosts' certificates. People have certificates of their own that hosts
/// know one by one, like ssh's authorized keys: to revoke one, it is taken off the hosts' list.
/// </summary>
public sealed partial class AccessFolder
{
    /// <summary>All certificates are sent to hosts in one file, which servers look through at each connection.</summary>
    private const int MostPeople = 200;

    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode OwnerOnlyFolder = OwnerOnly | UnixFileMode.UserExecute;

    private readonly string _path;
    private readonly string _people;

    private AccessFolder(string path)
    {
        _path = path;
        _people = Path.Combine(path, "people");
    }

    /// <summary>The folder of a cluster below ~/.config/skep.</summary>
    public static string PathOf(string cluster) => Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.ApplicationData, Environment.SpecialFolderOption.DoNotVerify), "skep", "access", cluster);

    /// <exception cref="CommandException">There is no such folder.</exception>
    public static AccessFolder Open(string path) => File.Exists(Path.Combine(path, "ca-key.pem")) ? new AccessFolder(path) : throw new CommandException(
        $"cluster.yaml sets 'tls', but its certificates are not on this machine. Copy {path} from the machine where "
        + "'skep access grant' was first run");

    /// <summary>Opens the folder, and makes it with a new CA if there is none.</summary>
    public static AccessFolder Create(string path, DateTimeOffset now)
    {
        var folder = new AccessFolder(path);
        if (File.Exists(Path.Combine(path, "ca-key.pem")))
            return folder;
        Directory.CreateDirectory(folder._people, OwnerOnlyFolder);
        var (certificate, key) = Certificates.Authority(now);
        Write(Path.Combine(path, "ca.pem"), certificate);
        Write(Path.Combine(path, "ca-key.pem"), key);
        return folder;
    }

    /// <summary>Forgets all access, because the cluster is gone.</summary>
    public static void Delete(string path)
    {
        if (Directory.Exists(path))
            Directory.Delete(path, recursive: true);
    }

    public string Authority => File.ReadAllText(Path.Combine(_path, "ca.pem"));

    /// <summary>The people who may come in, with the end of their certificates.</summary>
    public IReadOnlyList<(string Name, DateTimeOffset Ends, Permit Permit)> People =>
        [.. Directory.EnumerateFiles(_people, "*.pem").Order(StringComparer.Ordinal).Select(PersonIn)];

    /// <summary>Gives somebody a new certificate. The one that he had before is worth nothing once the hosts have the new list.</summary>
    /// <param name="permit">Null for an admin.</param>
    /// <param name="token">What stands for the certificate; null for nothing. It is kept nowhere.</param>
    /// <returns>The certificate and its key, in PEM. The key is kept nowhere.</returns>
    /// <exception cref="CommandException">The name cannot be used, or there are too many people.</exception>
    public (string Certificate, string Key) Grant(string name, int days, DateTimeOffset now, Permit? permit = null, string? token = null)
    {
        if (!Name().IsMatch(name))
            throw new CommandException(
                $"invalid name '{name}': use letters, digits, dots, dashes and underscores, and start with a letter or "
                + "digit");
        if (!File.Exists(FileOf(name)) && People.Count >= MostPeople)
            throw new CommandException(
                $"the limit of {MostPeople} users is reached. List them with 'skep access ls', and revoke those who no "
                + "longer need access");
        var units = new[] { permit is null || permit == Permit.All ? null : PersonCertificate.UnitOf(permit), token is null ? null : PersonCertificate.UnitOfToken(token) }.OfType<string>().ToList();
        var (certificate, key) = Certificates.Person(name, units, now, days);
        Write(FileOf(name), units.Count == 0 ? certificate : certificate.Replace(" CERTIFICATE-", $" {PersonCertificate.GuardedLabel}-", StringComparison.Ordinal));
        return (certificate, key);
    }

    /// <exception cref="CommandException">Nobody of this name has access.</exception>
    public void Revoke(string name)
    {
        if (!Name().IsMatch(name) || !File.Exists(FileOf(name)))
            throw new CommandException(
                $"no such user: '{name}'. Users with access: "
                + $"{string.Join(", ", People.Select(person => person.Name).DefaultIfEmpty("none"))}");
        File.Delete(FileOf(name));
    }

    /// <summary>What hosts need to know.</summary>
    /// <param name="now">Decides which hosts need a new certificate.</param>
    public HostAccess ForHosts(DateTimeOffset now)
    {
        // Servers do not take an empty list. The CA signs nothing that a client could use.
        var people = Directory.EnumerateFiles(_people, "*.pem").Order(StringComparer.Ordinal).Select(File.ReadAllText).Prepend(Authority);
        return new HostAccess(Authority, File.ReadAllText(Path.Combine(_path, "ca-key.pem")), string.Concat(people), now);
    }

    private string FileOf(string name) => Path.Combine(_people, name + ".pem");

    private static (string, DateTimeOffset, Permit) PersonIn(string file)
    {
        using var certificate = PersonCertificate.ReadAll(File.ReadAllText(file))[0];
        return (Path.GetFileNameWithoutExtension(file), certificate.NotAfter, PersonCertificate.PermitOf(certificate));
    }

    private static void Write(string file, string text) => TextFile.Write(file, text, OwnerOnly);

    [GeneratedRegex("^[a-zA-Z0-9][a-zA-Z0-9_.-]{0,63}$")]
    private static partial Regex Name();
}
