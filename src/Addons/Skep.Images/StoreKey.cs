using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text;

namespace Skep.Images;

/// <summary>What opens a cluster's image store. One key gives two passwords: that for reading goes to every node that runs an image of the store, and says nothing about the other one.</summary>
public sealed class StoreKey(byte[] key)
{
    public const string User = "skep";
    private const int Length = 32;

    public string ReadPassword { get; } = Derive(key, "read");

    /// <summary>How a request may read and change everything.</summary>
    public AuthenticationHeaderValue Writer => Header(WritePassword);

    private string WritePassword { get; } = Derive(key, "write");

    public static byte[] Make() => RandomNumberGenerator.GetBytes(Length);

    /// <summary>What the value of the header Authorization allows.</summary>
    internal StoreAccess AccessOf(string? header) => Is(header, WritePassword) ? StoreAccess.Write : Is(header, ReadPassword) ? StoreAccess.Read : StoreAccess.None;

    private static bool Is(string? header, string password) => header is not null && CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(header), Encoding.UTF8.GetBytes(Header(password).ToString()));

    private static AuthenticationHeaderValue Header(string password) => new("Basic", Convert.ToBase64String(Encoding.ASCII.GetBytes($"{User}:{password}")));

    private static string Derive(byte[] key, string purpose) => Convert.ToHexStringLower(HMACSHA256.HashData(key, Encoding.ASCII.GetBytes(purpose)));
}

internal enum StoreAccess
{
    None,
    Read,
    Write,
}
