using System.Text.Json;
using Skep.Compose.Model;

namespace Skep.Compose;

/// <summary>Mounts the configs and secrets that a service names.</summary>
internal static class FileUses
{
    private const string SecretsFolder = "/run/secrets/";
    private const uint DefaultMode = 0b100_100_100;

    public static void Add(ServiceContext context, ContainerSpec container)
    {
        foreach (var use in context.Service.Configs ?? [])
            container.Configs!.Add(new() { ConfigName = context.NameOf("configs", use.Source), File = TargetOf(use, use.Target is { Length: > 0 } target ? target : $"/{use.Source}") });
        foreach (var use in context.Service.Secrets ?? [])
        {
            var path = use.Target is { Length: > 0 } target ? target : use.Source;
            var name = path.StartsWith(SecretsFolder, StringComparison.Ordinal) ? path[SecretsFolder.Length..] : path;
            container.Secrets!.Add(new() { SecretName = context.NameOf("secrets", use.Source), File = TargetOf(use, name) });
        }
    }

    /// <summary>Its absolute path in the container.</summary>
    public static string PathOf(FileUse use, bool isSecret) =>
        Path.Combine(isSecret ? SecretsFolder : "/", use.Target is { Length: > 0 } target ? target : use.Source);

    private static FileTarget TargetOf(FileUse use, string name) => new()
    {
        Name = name,
        UID = use.Uid ?? "0",
        GID = use.Gid ?? "0",
        // Compose before 2.34 prints a number.
        Mode = use.Mode switch
        {
            { ValueKind: JsonValueKind.Number } number => (uint)ComposeValue.Integer(number) & 0xfff,
            { ValueKind: JsonValueKind.String } text when text.GetString() is { Length: > 0 } octal => ComposeValue.Octal(octal),
            _ => DefaultMode,
        },
    };
}
