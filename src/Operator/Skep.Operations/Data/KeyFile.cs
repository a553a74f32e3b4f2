using Skep.Client;

namespace Skep.Operations.Data;

/// <summary>The file in which a user keeps the keys to backups. Only its owner can read it.</summary>
public static class KeyFile
{
    private const string KeyLine = "SKEP_BACKUP_KEY=";

    /// <returns>Null if the file has no key for a cluster, or does not exist.</returns>
    public static string? FindKey(string file) => !File.Exists(file) ? null
        : TextFile.Read(file).Split('\n', StringSplitOptions.TrimEntries)
            .LastOrDefault(line => line.Length > KeyLine.Length && line.StartsWith(KeyLine, StringComparison.Ordinal))?[KeyLine.Length..];

    public static void AddKey(string file, string key) => Append(file,
        $"# restic's password for STORAGE/VOLUME: printf %s VOLUME | openssl sha256 -r -hmac \"$SKEP_BACKUP_KEY\" | cut -c-64\n{KeyLine}{key}\n");

    public static void Ensure(string file, string text)
    {
        if (!File.Exists(file) || !TextFile.Read(file).Contains(text, StringComparison.Ordinal))
            Append(file, text);
    }

    private static void Append(string file, string text) =>
        TextFile.Write(file, $"{(File.Exists(file) ? $"{TextFile.Read(file).TrimEnd()}\n" : "")}{text}",
            UnixFileMode.UserRead | UnixFileMode.UserWrite);
}
