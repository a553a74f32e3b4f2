using System.Numerics;
using System.Security.Cryptography;
using System.Text;

namespace Skep.Wire;

/// <summary>
/// A join token for <c>docker swarm join --token</c>: <c>SWMTKN-1-DIGEST-SECRET</c>. By the digest, a new node recognises the right cluster. By the secret, the cluster
/// knows that the node may join, and in which role.
/// </summary>
/// <param name="RootDigest">The SHA-256 (32 bytes) of the root certificate's PEM, exactly as managers send it.</param>
/// <param name="Secret">The secret: 25 characters in base 36.</param>
public sealed record JoinToken(ReadOnlyMemory<byte> RootDigest, string Secret)
{
    /// <summary>The number of random bytes in a secret.</summary>
    public const int SecretBytes = 16;

    private const string Prefix = "SWMTKN-1-";
    private const string Alphabet = "0123456789abcdefghijklmnopqrstuvwxyz";

    /// <summary>The number of base-36 digits for 256 bits.</summary>
    private const int DigestLength = 50;

    /// <summary>The number of base-36 digits for 128 bits.</summary>
    private const int SecretLength = 25;

    /// <summary>Makes a new token for the cluster with this root certificate.</summary>
    /// <param name="rootCertificatePem">Exactly the bytes that GetRootCACertificate returns.</param>
    /// <param name="secret">16 random bytes.</param>
    public static string Create(ReadOnlySpan<byte> rootCertificatePem, ReadOnlySpan<byte> secret)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(secret.Length, SecretBytes);
        return $"{Prefix}{ToBase36(SHA256.HashData(rootCertificatePem), DigestLength)}-{ToBase36(secret, SecretLength)}";
    }

    /// <summary>Parses a token.</summary>
    /// <exception cref="FormatException">The text is not a join token. The message does not contain the text.</exception>
    public static JoinToken Parse(string token)
    {
        ArgumentNullException.ThrowIfNull(token);
        var parts = token.Split('-');
        if (parts is not ["SWMTKN", "1", { Length: DigestLength } digest, { Length: SecretLength } secret]
            || FromBase36(digest) is not { } value || value.GetByteCount(isUnsigned: true) > SHA256.HashSizeInBytes || FromBase36(secret) is null)
        {
            throw new FormatException("invalid join token");
        }
        var bytes = new byte[SHA256.HashSizeInBytes];
        var number = value.ToByteArray(isUnsigned: true, isBigEndian: true);
        number.CopyTo(bytes.AsSpan(bytes.Length - number.Length));
        return new JoinToken(bytes, secret);
    }

    /// <summary>Whether the token's digest is that of this certificate.</summary>
    public bool IsOf(ReadOnlySpan<byte> rootCertificatePem) => RootDigest.Span.SequenceEqual(SHA256.HashData(rootCertificatePem));

    /// <exception cref="FormatException">The token is another cluster's.</exception>
    public void Require(ReadOnlySpan<byte> rootCertificatePem)
    {
        if (!IsOf(rootCertificatePem))
            throw new FormatException($"remote CA does not match fingerprint. Expected: {Convert.ToHexStringLower(RootDigest.Span)}");
    }

    /// <summary>Compares two tokens in constant time, so that the duration does not tell how much of a token was right.</summary>
    public static bool AreSame(string expected, string presented) =>
        expected.Length > 0 && CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(expected), Encoding.UTF8.GetBytes(presented));

    private static string ToBase36(ReadOnlySpan<byte> bytes, int length)
    {
        Span<char> digits = stackalloc char[length];
        var value = new BigInteger(bytes, isUnsigned: true, isBigEndian: true);
        for (var i = length - 1; i >= 0; i--)
        {
            value = BigInteger.DivRem(value, Alphabet.Length, out var digit);
            digits[i] = Alphabet[(int)digit];
        }
        return new string(digits);
    }

    private static BigInteger? FromBase36(string digits)
    {
        var value = BigInteger.Zero;
        foreach (var c in digits)
        {
            var digit = Alphabet.IndexOf(c, StringComparison.Ordinal);
            if (digit < 0)
                return null;
            value = (value * Alphabet.Length) + digit;
        }
        return value;
    }
}
