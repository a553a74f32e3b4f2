using System.Security.Cryptography;

namespace Skep.Edge.Certificates;

/// <summary>By it, operators hand certificates to the control, which alone can open them. The key that seals certificates never leaves the edges.</summary>
internal static class Letterbox
{
    /// <summary>The length of a public key of the curve P-256.</summary>
    private const int PublicBytes = 91;

    /// <returns>Its public and its private key, as PEM.</returns>
    public static (string Public, string Private) Make()
    {
        using var key = ECDiffieHellman.Create(ECCurve.NamedCurves.nistP256);
        return (key.ExportSubjectPublicKeyInfoPem(), key.ExportPkcs8PrivateKeyPem());
    }

    public static byte[] Seal(string publicKey, string pem)
    {
        using var box = Read(publicKey);
        using var once = ECDiffieHellman.Create(ECCurve.NamedCurves.nistP256);
        return [.. once.ExportSubjectPublicKeyInfo(), .. SealedCertificate.Seal(once.DeriveKeyFromHash(box.PublicKey, HashAlgorithmName.SHA256), pem)];
    }

    /// <exception cref="CryptographicException">It is sealed for another letterbox, or broken.</exception>
    public static string Open(string privateKey, byte[] letter)
    {
        if (letter.Length < PublicBytes)
            throw new CryptographicException("the content is too short");
        using var box = Read(privateKey);
        using var once = ECDiffieHellman.Create();
        once.ImportSubjectPublicKeyInfo(letter.AsSpan(0, PublicBytes), out _);
        return SealedCertificate.Open(box.DeriveKeyFromHash(once.PublicKey, HashAlgorithmName.SHA256), letter[PublicBytes..]);
    }

    private static ECDiffieHellman Read(string pem)
    {
        var key = ECDiffieHellman.Create();
        key.ImportFromPem(pem);
        return key;
    }
}
