using System.Security.Cryptography;
using System.Text;

namespace Skep.Docker;

/// <summary>Tells whether a service still runs the program that its release gave it, without reading the release.</summary>
public static class ContainerHash
{
    private const int Digits = 8;

    public static string Of(string image, IEnumerable<string>? command, IEnumerable<string>? arguments, IEnumerable<string>? environment)
    {
        string[] parts = [image, .. command ?? [], "", .. arguments ?? [], "", .. (environment ?? []).Order(StringComparer.Ordinal)];
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\0', parts))))[..Digits];
    }
}
