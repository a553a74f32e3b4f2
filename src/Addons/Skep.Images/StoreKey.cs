using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text;
using Skep.Docker;

namespace Skep.Images;

/// <summary>What opens a cluster's image store. One key gives two passwords: that for reading goes to every node that runs an image of the store, and says nothing about the other one.</summary>
public sealed class StoreKey(byte[] key)
{
    public const string User = BuiltInRegistry.User;
    internal const string Challenge = "Basic realm=\"skep\"";
    private const int Length = 32;

    public string ReadPassword { get; } = BuiltInRegistry.PasswordOf(key, BuiltInRegistry.Reading);

    /// <summary>How a request may read and change everything.</summary>
    public AuthenticationHeaderValue Writer => Header(WritePassword);

    internal string WritePassword { get; } = BuiltInRegistry.PasswordOf(key, BuiltInRegistry.Writing);

    public static byte[] Make() => RandomNumberGenerator.GetBytes(Length);

    /// <summary>What the value of the header Authorization allows.</summary>
    internal StoreAccess AccessOf(string? header) => Is(header, WritePassword) ? StoreAccess.Write : Is(header, ReadPassword) ? StoreAccess.Read : StoreAccess.None;

    private static bool Is(string? header, string password) => header is not null && CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(header), Encoding.UTF8.GetBytes(Header(password).ToString()));

    private static AuthenticationHeaderValue Header(string password) => new("Basic", Convert.ToBase64String(Encoding.ASCII.GetBytes($"{User}:{password}")));
}

internal enum StoreAccess
{
    None,
    Read,
    Write,
}
