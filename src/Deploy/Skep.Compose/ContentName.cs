using System.Security.Cryptography;
using System.Text;

namespace Skep.Compose;

/// <summary>Names that change with the content. So a changed config or secret is a new one, its users are updated, and a rollback finds the old one.</summary>
internal static class ContentName
{
    /// <summary>Docker takes no longer names.</summary>
    private const int MostLetters = 64;

    private const int HashLetters = 10;

    /// <summary>Everybody who sees the cluster sees the names. Guessing a password by one must cost much more than a hash.</summary>
    private const int Rounds = 100_000;

    public static string OfConfig(string name, ReadOnlySpan<byte> content) => Named(name, SHA256.HashData(content));

    public static string OfSecret(string name, ReadOnlySpan<byte> content) => Named(name, Rfc2898DeriveBytes.Pbkdf2(content, Encoding.UTF8.GetBytes(name), Rounds, HashAlgorithmName.SHA256, HashLetters / 2));

    private static string Named(string name, byte[] hash)
    {
        var plain = new string([.. name.Select(letter => char.IsAsciiLetterOrDigit(letter) || letter is '_' or '.' or '-' ? letter : '-')]);
        // The end of a path tells more than its beginning.
        return $"{(plain.Length > MostLetters - HashLetters - 1 ? plain[^(MostLetters - HashLetters - 1)..].TrimStart('-', '.', '_') : plain)}.{Convert.ToHexStringLower(hash)[..HashLetters]}";
    }
}
