using System.Text;

namespace Skep.Security;

/// <summary>Reads texts with one or more certificates in PEM.</summary>
internal static class PemCertificates
{
    /// <exception cref="CryptographicException">A certificate cannot be read.</exception>
    public static X509Certificate2Collection Read(ReadOnlySpan<byte> pem)
    {
        var certificates = new X509Certificate2Collection();
        certificates.ImportFromPem(Encoding.UTF8.GetString(pem));
        return certificates;
    }

    /// <summary>Returns the certificates with lines of one length and without other text, so that equal certificates give equal bytes.</summary>
    public static ByteString Normalize(ByteString pem)
    {
        var normal = new StringBuilder();
        ReadOnlySpan<char> rest = pem.ToStringUtf8();
        while (PemEncoding.TryFind(rest, out var found))
        {
            var data = new byte[found.DecodedDataLength];
            if (rest[found.Label].SequenceEqual("CERTIFICATE") && Convert.TryFromBase64Chars(rest[found.Base64Data], data, out var length))
                normal.Append(PemEncoding.Write("CERTIFICATE", data.AsSpan(0, length))).Append('\n');
            rest = rest[found.Location.End..];
        }
        return ByteString.CopyFromUtf8(normal.ToString());
    }
}
