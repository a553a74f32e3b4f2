using System.Formats.Tar;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Skep.Docker.Access;

namespace Skep.Hosts.Access;

/// <summary>The users in a host's CA file.</summary>
public enum CaFile
{
    Everyone,

    /// <summary>For engines, which know no roles and restart for each change.</summary>
    Admins,

    /// <summary>For managers that read the users from their state. See <see cref="UserList.CopyHeader"/>.</summary>
    Copy,
}

/// <summary>What hosts need to serve their Docker API with TLS on port 2376.</summary>
/// <param name="Authority">The CA that signs their certificates, in PEM.</param>
/// <param name="AuthorityKey">Null while it is only in the folder of another admin.</param>
/// <param name="People">The CA and the certificates of the users, in PEM.</param>
/// <param name="Now">Decides whether a certificate is due for renewal.</param>
public sealed partial record HostAccess(string Authority, string? AuthorityKey, string People, DateTimeOffset Now)
{
    public const int Port = 2376;

    /// <summary>Engines must restart for a new certificate, so it lasts long.</summary>
    private const int Days = 1095;

    private const int RenewalDays = 90;
    private const string CopyMark = "copy-";

    /// <summary>See <see cref="AccessPlan.FileHosts"/>.</summary>
    public IReadOnlyList<string> FileHosts { get; init; } = [];

    public UserList Users { get; private init; } = new(null);

    /// <summary>The text is that of release 0.2.0, so that its hosts need no new file.</summary>
    public static HostAccess Of(string authority, string? key, UserList users, DateTimeOffset now)
    {
        var people = users.Users.OrderBy(user => $"{user.Name}.pem", StringComparer.Ordinal).Select(user => PemEncoding.WriteString(
            user is { HasToken: false } && user.Permit == Permit.All ? "CERTIFICATE" : PersonCertificate.GuardedLabel, user.Certificate.RawData) + "\n");
        // Servers do not take an empty list. The CA signs nothing that a client could use.
        return new(authority, key, authority + string.Concat(people), now) { Users = users };
    }

    /// <param name="mark">What the host's file "mark" says; null if it has none.</param>
    public static bool IsCopy(string? mark) => mark?.StartsWith(CopyMark, StringComparison.Ordinal) == true;

    /// <summary>Whether a host has the right files: its mark names the contents that it has, and the day from which they are due for renewal.</summary>
    /// <inheritdoc cref="IsCopy"/>
    public bool IsCurrent(string? mark, CaFile file = CaFile.Everyone) => HasUsers(mark, file) && !IsDue(mark);

    /// <inheritdoc cref="IsCopy"/>
    public bool HasUsers(string? mark, CaFile file) =>
        mark?.Split(' ') is [var contents, _] && (contents == ContentsOf(file) || (file == CaFile.Admins && contents == ContentsOf(CaFile.Everyone)));

    /// <inheritdoc cref="IsCopy"/>
    public bool IsDue(string? mark) => RenewalIn(mark) is not { } due || Now.ToUnixTimeSeconds() >= due;

    /// <summary>An archive with the CA file and a new certificate for the host. The host renames "mark.new" to "mark" when the new files are in use.</summary>
    /// <param name="names">The host names and addresses by which clients reach the host.</param>
    /// <param name="mark">The host's present one. Without the CA's key, it keeps its certificate.</param>
    /// <param name="more">Further files.</param>
    /// <exception cref="CommandException">The host needs a certificate, and the CA's key is missing.</exception>
    internal Stream FilesFor(IEnumerable<string> names, CaFile file = CaFile.Everyone, string? mark = null, params (string Name, string Text)[] more)
    {
        List<(string Name, string Text)> files = [.. more, ("people.pem", TextOf(file))];
        if (AuthorityKey is not null)
        {
            var (certificate, key) = Certificates.Host(Authority, AuthorityKey, names, Now, Days);
            files.AddRange(("cert.pem", certificate), ("key.pem", key));
        }
        else if (IsDue(mark))
        {
            throw new CommandException("it needs a TLS certificate, but the cluster does not have the CA's key yet. Run 'skep apply' "
                + "once on the machine that has this cluster's folder in ~/.config/skep/access");
        }
        var due = AuthorityKey is null ? RenewalIn(mark) : Now.AddDays(Days - RenewalDays).ToUnixTimeSeconds();
        var archive = new MemoryStream();
        using (var tar = new TarWriter(archive, leaveOpen: true))
        {
            foreach (var (name, text) in files.Append(("mark.new", $"{ContentsOf(file)} {due}")))
                tar.WriteEntry(new PaxTarEntry(TarEntryType.RegularFile, name) { Mode = UnixFileMode.UserRead | UnixFileMode.UserWrite, DataStream = new MemoryStream(Encoding.UTF8.GetBytes(text)) });
        }
        archive.Position = 0;
        return archive;
    }

    private static long? RenewalIn(string? mark) =>
        mark?.Split(' ') is [_, var renewal] && long.TryParse(renewal, NumberStyles.None, CultureInfo.InvariantCulture, out var due) ? due : null;

    private string TextOf(CaFile file) => file switch
    {
        CaFile.Admins => Guarded().Replace(People, ""),
        CaFile.Copy => UserList.CopyHeader + People,
        _ => People,
    };

    private string ContentsOf(CaFile file) =>
        (file == CaFile.Copy ? CopyMark : "") + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(TextOf(file))));

    [GeneratedRegex($"-----BEGIN {PersonCertificate.GuardedLabel}-----[^-]+-----END {PersonCertificate.GuardedLabel}-----\n")]
    private static partial Regex Guarded();
}
