using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;
using Skep.Client;

namespace Skep.Operations.GitOps;

/// <summary>A file that sops has encrypted.</summary>
internal static class SopsFile
{
    /// <summary>No secret or config can be larger.</summary>
    private const int MaxBytes = 2 << 20;

    public static bool IsEncrypted(FileInfo file) => file.Length < MaxBytes && File.ReadLines(file.FullName).Any(line =>
        line.TrimStart(' ', '\t', '"') is ['m', 'a', 'c', ..] or ['s', 'o', 'p', 's', ..]
        && line.Contains("ENC[AES256_GCM,", StringComparison.Ordinal));

    /// <summary>Decrypts it in place.</summary>
    /// <param name="name">Its path in the folder.</param>
    /// <param name="key">The text of an age key file.</param>
    public static async Task DecryptAsync(string folder, string name, string? key, TimeSpan timeout, CancellationToken cancellation)
    {
        var path = Path.Combine(folder, name);
        var format = FormatOf(name, await File.ReadAllTextAsync(path, cancellation));
        string[] arguments = ["--decrypt", "--in-place", "--input-type", format, "--output-type", format, path];
        var start = new ProcessStartInfo("sops", arguments) { WorkingDirectory = folder };
        if (key is not null)
            start.Environment["SOPS_AGE_KEY"] = key;
        await ShellCommand.RunAsync(
            start, $"{name} cannot be decrypted{(key is null ? " without --sops-key" : "")}", timeout, cancellation);
    }

    /// <summary>sops itself goes by the extension, which says nothing for names such as .env.production.</summary>
    private static string FormatOf(string name, string text)
    {
        var lines = text.Split('\n', StringSplitOptions.TrimEntries);
        if (lines.Any(line => line.StartsWith("sops_mac=", StringComparison.Ordinal)))
            return "dotenv";
        if (lines.Contains("[sops]"))
            return "ini";
        if (!text.AsSpan().TrimStart().StartsWith('{'))
            return "yaml";
        return IsWrappedData(text) && !name.EndsWith(".json", StringComparison.Ordinal) ? "binary" : "json";
    }

    private static bool IsWrappedData(string json)
    {
        try
        {
            return JsonNode.Parse(json) is JsonObject { Count: 2 } content && content["data"] is JsonValue;
        }
        catch (JsonException)
        {
            return false;
        }
    }
}
