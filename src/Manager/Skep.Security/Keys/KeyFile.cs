using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Skep.Security.Keys;

/// <summary>The content of the key file. It has either <see cref="Keys"/> in clear text, or <see cref="Locked"/>.</summary>
internal sealed record KeyFile
{
    public const int CurrentFormat = 1;

    public int Format { get; init; } = CurrentFormat;

    /// <summary>The version of the cluster object from which the unlock key, or its absence, was taken.</summary>
    public ulong UnlockKeyVersion { get; init; }

    /// <summary>The secrets as JSON, encrypted with the unlock key.</summary>
    public byte[]? Locked { get; init; }

    public KeyFileSecrets? Keys { get; init; }

    /// <exception cref="InvalidManagerCertificateException">The file is missing, damaged, or from a newer skepd.</exception>
    public static KeyFile Read(string path)
    {
        try
        {
            var file = JsonSerializer.Deserialize(File.ReadAllBytes(path), KeyFileJson.Default.KeyFile);
            if (file is null || file.Format > CurrentFormat)
                throw new InvalidManagerCertificateException($"{path} is of format {file?.Format}, this skepd knows {CurrentFormat}; upgrade skepd on this host");
            return (file.Keys is null) != (file.Locked is null) ? file : throw new InvalidManagerCertificateException($"{path} is damaged: it holds no keys");
        }
        catch (JsonException e)
        {
            throw new InvalidManagerCertificateException($"{path} is damaged ({e.Message}); restore it from a backup, or remove the data directory and join again", e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new InvalidManagerCertificateException($"the manager's keys cannot be read: {e.Message}", e);
        }
    }

    /// <summary>Stores the secrets. They are encrypted unless the unlock key is empty.</summary>
    /// <exception cref="IOException">The file was not stored.</exception>
    public static void Write(string path, KeyFileSecrets keys, ReadOnlySpan<byte> unlockKey, ulong unlockKeyVersion)
    {
        var file = new KeyFile { UnlockKeyVersion = unlockKeyVersion };
        file = unlockKey.IsEmpty
            ? file with { Keys = keys }
            : file with { Locked = SealedBox.Seal(unlockKey, JsonSerializer.SerializeToUtf8Bytes(keys, KeyFileJson.Default.KeyFileSecrets), file.Context) };
        DurableFile.Replace(path, JsonSerializer.SerializeToUtf8Bytes(file, KeyFileJson.Default.KeyFile));
    }

    /// <summary>Returns the secrets; null when the unlock key is wrong.</summary>
    public KeyFileSecrets? Open(ReadOnlySpan<byte> unlockKey) =>
        Locked is null ? Keys
        : SealedBox.TryOpen(unlockKey, Locked, Context) is { } opened ? JsonSerializer.Deserialize(opened, KeyFileJson.Default.KeyFileSecrets)
        : null;

    private byte[] Context => Encoding.ASCII.GetBytes($"{Format} {UnlockKeyVersion}");
}

/// <summary>The secrets in the key file.</summary>
internal sealed record KeyFileSecrets
{
    /// <summary>The private keys of the manager's certificate, in PEM. During a renewal there are two, and one of them fits the certificate.</summary>
    public IReadOnlyList<string> PrivateKeys { get; init; } = [];

    /// <summary>Whether the private keys were in this file before it was locked with its present unlock key. Then others may have read them.</summary>
    public bool PrivateKeysAreExposed { get; init; }

    /// <summary>The keys of the log and the snapshots. The first is in use. An empty key stands for data that was written before there was encryption.</summary>
    public IReadOnlyList<byte[]> DataKeys { get; init; } = [];
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(KeyFile))]
[JsonSerializable(typeof(KeyFileSecrets))]
internal sealed partial class KeyFileJson : JsonSerializerContext;
