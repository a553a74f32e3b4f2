using System.Buffers.Text;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Skep.Docker.Access;

/// <summary>What the certificate of a person says besides the name, in the units (OU) of its subject: the permit, and the token that stands for it.</summary>
public static class PersonCertificate
{
    /// <summary>Engines and managers without roles take everybody on their list for an admin. They pass over certificates under this label of PEM.</summary>
    public const string GuardedLabel = "SKEP CERTIFICATE";

    private const string Unit = "2.5.4.11";
    private const string PermitUnit = "skep:";
    private const string TokenUnit = "skep-token:";

    public static string UnitOf(Permit permit) => PermitUnit + permit;

    public static string UnitOfToken(string token) => TokenUnit + Base64Url.EncodeToString(SHA256.HashData(Encoding.UTF8.GetBytes(token)));

    /// <summary>A certificate that says nothing of it is an admin's.</summary>
    /// <exception cref="FormatException">It says something that is no permit.</exception>
    public static Permit PermitOf(X509Certificate2 person) => UnitsOf(person, PermitUnit).ToList() switch
    {
        [var unit] => Permit.Parse(unit[PermitUnit.Length..]),
        [] when !person.Subject.Contains(PermitUnit, StringComparison.OrdinalIgnoreCase) => Permit.All,
        _ => throw new FormatException($"a certificate names its role once, like OU={PermitUnit}developer@team-a"),
    };

    /// <summary>See <see cref="UnitOfToken"/>; null if no token stands for the certificate.</summary>
    public static string? TokenUnitOf(X509Certificate2 person) => UnitsOf(person, TokenUnit).FirstOrDefault();

    /// <summary>Reads a list in PEM, with the certificates under <see cref="GuardedLabel"/>.</summary>
    public static X509Certificate2Collection ReadAll(string pem)
    {
        var all = new X509Certificate2Collection();
        all.ImportFromPem(pem.Replace(GuardedLabel, "CERTIFICATE", StringComparison.Ordinal));
        return all;
    }

    private static IEnumerable<string> UnitsOf(X509Certificate2 person, string beginning) => person.SubjectName.EnumerateRelativeDistinguishedNames()
        .Where(part => !part.HasMultipleElements && part.GetSingleElementType().Value == Unit)
        .Select(part => part.GetSingleElementValue() ?? "")
        .Where(unit => unit.StartsWith(beginning, StringComparison.Ordinal));
}
