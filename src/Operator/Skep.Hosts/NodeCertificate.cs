using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Skep.Hosts;

/// <summary>The node and the cluster that a swarm-node.crt names.</summary>
public sealed record NodeCertificate(string NodeId, string ClusterId)
{
    private const string CommonNameOid = "2.5.4.3";
    private const string OrganizationOid = "2.5.4.10";

    /// <param name="base64">The whole file.</param>
    /// <returns>Null if it is damaged.</returns>
    internal static NodeCertificate? Parse(string base64)
    {
        try
        {
            using var certificate = X509Certificate2.CreateFromPem(Encoding.ASCII.GetString(Convert.FromBase64String(base64)));
            string Field(string oid) => certificate.SubjectName.EnumerateRelativeDistinguishedNames()
                .FirstOrDefault(name => !name.HasMultipleElements && name.GetSingleElementType().Value == oid)
                ?.GetSingleElementValue() ?? "";
            return new(Field(CommonNameOid), Field(OrganizationOid));
        }
        catch (Exception e) when (e is FormatException or CryptographicException)
        {
            return null;
        }
    }
}
