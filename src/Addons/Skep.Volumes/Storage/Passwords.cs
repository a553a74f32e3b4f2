using System.Security.Cryptography;

namespace Skep.Volumes.Storage;

/// <summary>One key gives each volume a password, which tells nothing of the key or of the other passwords.</summary>
public static class Passwords
{
    public static string Make() => RandomNumberGenerator.GetHexString(48, lowercase: true);

    /// <summary>The same as: printf %s VOLUME | openssl sha256 -hmac KEY.</summary>
    public static string Of(string key, string volume) => Convert.ToHexStringLower(HMACSHA256.HashData(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(volume)));

    /// <summary>Tells whether two keys are the same. No volume has an empty name.</summary>
    internal static string FingerprintOf(string key) => Of(key, "")[..12];
}
