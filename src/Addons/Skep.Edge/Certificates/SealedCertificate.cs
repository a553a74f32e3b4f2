using System.Security.Cryptography;
using Skep.Routes;

namespace Skep.Edge.Certificates;

/// <summary>A certificate with its key, as the cluster keeps it: only the edges and their control can open it.</summary>
public sealed record SealedCertificate(string Host, DateTimeOffset From, DateTimeOffset Until, byte[] Content, string? By = null) : KeptCertificate(Host, From, Until, By)
{
    private const int KeyBytes = 32;
    private const int NonceBytes = 12;
    private const int TagBytes = 16;

    public static byte[] NewKey() => RandomNumberGenerator.GetBytes(KeyBytes);

    public static byte[] Seal(byte[] key, string pem)
    {
        var text = Encoding.UTF8.GetBytes(pem);
        var content = new byte[NonceBytes + TagBytes + text.Length];
        RandomNumberGenerator.Fill(content.AsSpan(0, NonceBytes));
        using var cipher = new AesGcm(key, TagBytes);
        cipher.Encrypt(content.AsSpan(0, NonceBytes), text, content.AsSpan(NonceBytes + TagBytes), content.AsSpan(NonceBytes, TagBytes));
        return content;
    }

    /// <exception cref="CryptographicException">This is not the key, or the content is broken.</exception>
    public static string Open(byte[] key, byte[] content)
    {
        if (content.Length < NonceBytes + TagBytes)
            throw new CryptographicException("the content is too short");
        var text = new byte[content.Length - NonceBytes - TagBytes];
        using var cipher = new AesGcm(key, TagBytes);
        cipher.Decrypt(content.AsSpan(0, NonceBytes), content.AsSpan(NonceBytes + TagBytes), content.AsSpan(NonceBytes, TagBytes), text);
        return Encoding.UTF8.GetString(text);
    }
}
