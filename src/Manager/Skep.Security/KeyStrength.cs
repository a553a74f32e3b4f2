namespace Skep.Security;

/// <summary>Checks whether the cluster accepts a key. The rules are SwarmKit's: ECDSA on the three NIST curves, or RSA from 2,048 bits.</summary>
internal static class KeyStrength
{
    private const int MinRsaBits = 2048;

    /// <summary>Limits the work of one signature check. Longer keys are not in use.</summary>
    private const int MaxRsaBits = 8192;

    /// <summary>P-256, P-384 and P-521. Engines do not support other curves, even those of the same length.</summary>
    private static readonly string[] Curves = ["1.2.840.10045.3.1.7", "1.3.132.0.34", "1.3.132.0.35"];

    /// <summary>Returns what is wrong with the key; null when it is acceptable.</summary>
    public static string? Weakness(PublicKey key)
    {
        try
        {
            using var ecdsa = key.GetECDsaPublicKey();
            if (ecdsa is not null)
                return ecdsa.ExportParameters(false).Curve is { IsNamed: true } curve && Curves.Contains(curve.Oid.Value) ? null : "has an unsupported ECDSA key: use P-256, P-384 or P-521";
            using var rsa = key.GetRSAPublicKey();
            if (rsa is not null)
                return rsa.KeySize is >= MinRsaBits and <= MaxRsaBits ? null : $"has an RSA key of {rsa.KeySize} bits: use {MinRsaBits} to {MaxRsaBits}, or an ECDSA key";
        }
        catch (CryptographicException)
        {
            return "has a key that cannot be read";
        }
        return "has a key of an unsupported kind: use an ECDSA or RSA key";
    }
}
