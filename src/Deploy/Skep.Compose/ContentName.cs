using System.Collections.Concurrent;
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

    /// <summary>A deployment translates its project several times.</summary>
    private static readonly ConcurrentDictionary<(string Salt, string Content), string> s_slowHashes = new();

    public static string OfConfig(string name, ReadOnlySpan<byte> content) =>
        Of(name, Convert.ToHexStringLower(SHA256.HashData(content))[..HashLetters]);

    public static string OfSecret(string name, ReadOnlySpan<byte> content) => Of(name, SlowHash(name, content));

    public static bool IsOne(string name) =>
        name.Length > HashLetters && name[^(HashLetters + 1)] == '.' && name[^HashLetters..].All(char.IsAsciiHexDigitLower);

    public static string SlowHash(string salt, ReadOnlySpan<byte> content)
    {
        var key = (salt, Convert.ToHexString(SHA256.HashData(content)));
        return s_slowHashes.TryGetValue(key, out var known) ? known : s_slowHashes[key] = Convert.ToHexStringLower(
            Rfc2898DeriveBytes.Pbkdf2(content, Encoding.UTF8.GetBytes(salt), Rounds, HashAlgorithmName.SHA256, HashLetters / 2));
    }

    public static string Of(string name, string hash)
    {
        var plain = new string([.. name.Select(letter => char.IsAsciiLetterOrDigit(letter) || letter is '_' or '.' or '-' ? letter : '-')]);
        // The end of a path tells more than its beginning.
        return $"{(plain.Length > MostLetters - HashLetters - 1 ? plain[^(MostLetters - HashLetters - 1)..].TrimStart('-', '.', '_') : plain)}.{hash}";
    }
}
