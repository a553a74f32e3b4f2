using Skep.Docker.Access;
using Skep.Hosts.Access;

namespace Skep.Hosts.Release020;

/// <summary>The users and the CA as release 0.2.0 kept them: in a folder on one machine, and in each host's CA file.</summary>
/// <param name="Authority">The certificate of the CA, in PEM.</param>
/// <param name="Credentials">See <see cref="UserList.Credentials"/>.</param>
public sealed record FormerAccess(string Authority, IReadOnlyDictionary<string, string> Credentials)
{
    /// <summary>The private key of the CA, which only the folder has.</summary>
    public string? Key { get; init; }

    /// <summary>The folder of a cluster below ~/.config/skep.</summary>
    public static string PathOf(string cluster) => Path.Combine(
        Environment.GetFolderPath(Environment.SpecialFolder.ApplicationData, Environment.SpecialFolderOption.DoNotVerify), "skep", "access", cluster);

    /// <returns>Null if there is no such folder.</returns>
    public static FormerAccess? FromFolder(string path)
    {
        if (!File.Exists(Path.Combine(path, "ca-key.pem")))
            return null;
        var people = Path.Combine(path, "people");
        var users = Directory.Exists(people) ? Directory.GetFiles(people, "*.pem") : [];
        return FromFile(string.Concat(users.Prepend(Path.Combine(path, "ca.pem")).Select(TextFile.Read))) is { } access
            ? access with { Key = TextFile.Read(Path.Combine(path, "ca-key.pem")) }
            : throw new CommandException($"{Path.Combine(path, "ca.pem")} has no certificate. Restore that folder from its backup");
    }

    /// <summary>Reads a host's CA file. A copy of a list that the cluster has lost may name revoked users, so it gives none.</summary>
    /// <returns>Null if it has no certificate.</returns>
    public static FormerAccess? FromFile(string pem)
    {
        if (PersonCertificate.ReadAll(pem).ToList() is not [var authority, .. var users])
            return null;
        var byName = users.Where(_ => !pem.StartsWith(UserList.CopyHeader, StringComparison.Ordinal))
            .Select(user => KeyValuePair.Create(Credential.NameIn(user), UserList.CredentialOf(user)));
        return new(authority.ExportCertificatePem() + "\n", byName.DistinctBy(user => user.Key).ToDictionary());
    }

    /// <summary>
    /// The hosts say who has access, because a folder may be an old copy. A user whom one of them lacks was revoked while
    /// another was off.
    /// </summary>
    /// <returns>Null if there is neither a host's file nor a folder.</returns>
    public static FormerAccess? Merge(IReadOnlyList<FormerAccess> hosts, FormerAccess? folder)
    {
        if (hosts is not [var first, ..])
            return folder;
        var everywhere = first.Credentials.Where(user => hosts.All(host => host.Credentials.GetValueOrDefault(user.Key) == user.Value));
        return new(first.Authority, everywhere.ToDictionary()) { Key = folder?.Authority == first.Authority ? folder.Key : null };
    }

    /// <summary>Keeps a folder's users from reaching the hosts again, through release 0.2.0 or a new cluster of that name.</summary>
    public static void Retire(string path)
    {
        var people = Path.Combine(path, "people");
        if (Directory.Exists(people))
            Directory.Move(people, FormattableString.Invariant($"{people}.until-{DateTime.UtcNow:yyyyMMdd-HHmmss}"));
    }

    /// <summary>Forgets all access, because the cluster is gone.</summary>
    public static void Delete(string path)
    {
        if (Directory.Exists(path))
            Directory.Delete(path, recursive: true);
    }
}
