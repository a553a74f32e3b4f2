using System.Security.Cryptography;
using Org.BouncyCastle.Crypto.Generators;

namespace Skep.Edge.Requests;

/// <summary>Compares passwords with what htpasswd writes: bcrypt, Apache's MD5 (apr1) and SHA-1.</summary>
internal static class PasswordHash
{
    private const string Letters = "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";

    public static bool Fits(string password, string hash)
    {
        if (hash.StartsWith("$2", StringComparison.Ordinal))
            return OpenBsdBCrypt.CheckPassword(hash, password.ToCharArray());
        var bytes = Encoding.UTF8.GetBytes(password);
        var own = hash.StartsWith("{SHA}", StringComparison.Ordinal) ? $"{{SHA}}{Convert.ToBase64String(Sha1(bytes))}" : Md5Crypt(bytes, hash.Split('$')[1], hash.Split('$')[2]);
        return CryptographicOperations.FixedTimeEquals(Encoding.ASCII.GetBytes(own), Encoding.ASCII.GetBytes(hash));
    }

#pragma warning disable CA5350, CA5351 // Weak, but people have files with them.
    private static byte[] Sha1(byte[] bytes) => SHA1.HashData(bytes);

    /// <summary>A thousand rounds of MD5, as crypt(3) and Apache do them.</summary>
    private static string Md5Crypt(byte[] password, string kind, string saltText)
    {
        var salt = Encoding.ASCII.GetBytes(saltText);
        var hash = MD5.HashData([.. password, .. salt, .. password]);
        var first = new List<byte>([.. password, .. Encoding.ASCII.GetBytes($"${kind}$"), .. salt]);
        for (var left = password.Length; left > 0; left -= hash.Length)
            first.AddRange(hash.AsSpan(0, Math.Min(left, hash.Length)));
        for (var bits = password.Length; bits > 0; bits >>= 1)
            first.Add((bits & 1) == 1 ? (byte)0 : password[0]);
        hash = MD5.HashData(first.ToArray());
        for (var round = 0; round < 1000; round++)
        {
            var (one, other) = round % 2 == 1 ? (password, hash) : (hash, password);
            hash = MD5.HashData([.. one, .. round % 3 == 0 ? [] : salt, .. round % 7 == 0 ? [] : password, .. other]);
        }
        var text = new StringBuilder($"${kind}${saltText}$");
        for (var i = 0; i < 5; i++)
            Add((hash[i] << 16) | (hash[i + 6] << 8) | hash[i == 4 ? 5 : i + 12], 4);
        Add(hash[11], 2);
        return text.ToString();

        void Add(int value, int letters)
        {
            for (; letters > 0; letters--, value >>= 6)
                text.Append(Letters[value & 63]);
        }
    }
#pragma warning restore CA5350, CA5351
}
