using System.Formats.Tar;
using System.Security.Cryptography;
using System.Text;

namespace Skep.Hosts.Access;

/// <summary>What hosts need to serve their Docker API with TLS on port 2376.</summary>
/// <param name="Authority">The CA that signs their certificates, in PEM.</param>
/// <param name="People">The certificates of those who may come in, in PEM.</param>
/// <param name="Now">Decides whether a certificate is due for renewal.</param>
public sealed record HostAccess(string Authority, string AuthorityKey, string People, DateTimeOffset Now)
{
    public const int Port = 2376;

    /// <summary>Engines must restart for a new certificate, so it lasts long.</summary>
    private const int Days = 1095;

    private const int RenewalDays = 90;

    /// <summary>Whether a host has the right files: its mark names the contents that it has, and the day from which they are due for renewal.</summary>
    /// <param name="mark">What the host's file "mark" says; null if it has none.</param>
    public bool IsCurrent(string? mark) =>
        mark?.Split(' ') is [var contents, var renewal] && contents == Contents && long.TryParse(renewal, NumberStyles.None, CultureInfo.InvariantCulture, out var due) && Now.ToUnixTimeSeconds() < due;

    /// <summary>An archive with the CA, the list of people, and a new certificate for the host. The host renames "mark.new" to "mark" when the new files are in use.</summary>
    /// <param name="names">The host names and addresses by which clients reach the host.</param>
    /// <param name="more">Further files.</param>
    internal Stream FilesFor(IEnumerable<string> names, params (string Name, string Text)[] more)
    {
        var (certificate, key) = Certificates.Host(Authority, AuthorityKey, names, Now, Days);
        var archive = new MemoryStream();
        using (var tar = new TarWriter(archive, leaveOpen: true))
        {
            foreach (var (name, text) in more.Concat([("people.pem", People), ("cert.pem", certificate), ("key.pem", key), ("mark.new", $"{Contents} {Now.AddDays(Days - RenewalDays).ToUnixTimeSeconds()}")]))
                tar.WriteEntry(new PaxTarEntry(TarEntryType.RegularFile, name) { Mode = UnixFileMode.UserRead | UnixFileMode.UserWrite, DataStream = new MemoryStream(Encoding.UTF8.GetBytes(text)) });
        }
        archive.Position = 0;
        return archive;
    }

    private string Contents => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(People)));
}
