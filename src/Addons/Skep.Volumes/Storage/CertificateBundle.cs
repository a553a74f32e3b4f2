using System.Text.RegularExpressions;

namespace Skep.Volumes.Storage;

/// <summary>Files with CA certificates in PEM.</summary>
public static partial class CertificateBundle
{
    /// <summary>Each certificate once, and nothing else: the result goes into a config, which is no place for a private key.</summary>
    /// <returns>Null if there is no certificate.</returns>
    public static string? Merge(params string?[] bundles)
    {
        var certificates = bundles
            .SelectMany(bundle => Certificate().Matches((bundle ?? "").ReplaceLineEndings("\n")))
            .Select(match => $"{match.Value}\n")
            .Distinct();
        return string.Concat(certificates) is { Length: > 0 } merged ? merged : null;
    }

    [GeneratedRegex("-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----")]
    private static partial Regex Certificate();
}
