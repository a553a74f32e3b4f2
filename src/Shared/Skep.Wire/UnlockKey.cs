namespace Skep.Wire;

/// <summary>
/// The cluster's unlock key, which encrypts the secrets on each manager's disk. The cluster object has it while autolock is on. <c>docker swarm unlock-key</c> prints
/// it as <c>SWMKEY-1-</c> and unpadded base 64.
/// </summary>
public static class UnlockKey
{
    /// <summary>The length of a new key in bytes.</summary>
    public const int Bytes = 32;

    /// <summary>The name of this key among the cluster's unlock keys: the role whose secrets it encrypts.</summary>
    public const string Subsystem = "swarm-manager";

    private const string Prefix = "SWMKEY-1-";

    public static string Format(ReadOnlySpan<byte> key) => Prefix + Convert.ToBase64String(key).TrimEnd('=');

    /// <summary>Parses a key in its printed form.</summary>
    /// <exception cref="FormatException">The text is not an unlock key. The message does not contain the text.</exception>
    public static byte[] Parse(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        var digits = text.StartsWith(Prefix, StringComparison.Ordinal) ? text[Prefix.Length..] : "";
        var bytes = new byte[digits.Length];
        return digits.Length > 0 && !digits.Contains('=', StringComparison.Ordinal)
            && Convert.TryFromBase64String(digits.PadRight((digits.Length + 3) / 4 * 4, '='), bytes, out var length)
                ? bytes[..length]
                : throw new FormatException("invalid key string");
    }

    /// <summary>Returns the cluster's unlock key; empty while autolock is off.</summary>
    public static ReadOnlyMemory<byte> Of(Cluster cluster)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        return cluster.Spec?.EncryptionConfig is { AutoLockManagers: true }
            ? cluster.UnlockKeys.FirstOrDefault(key => key.Subsystem == Subsystem)?.Key.Memory ?? default
            : default;
    }
}
