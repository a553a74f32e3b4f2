using System.Security.Cryptography;

namespace Skep.Edge;

/// <summary>Authenticates the controller's probes. Every routed application can reach the port that they use.</summary>
internal static class ProbeToken
{
    public static string Of(byte[] key) => Convert.ToHexStringLower(HMACSHA256.HashData(key, "route probe"u8));

    public static bool IsValid(byte[] key, string token) =>
        CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(token), Encoding.UTF8.GetBytes(Of(key)));
}
