using System.Text.Json;
using Skep.Docker.Json;

namespace Skep.Client;

/// <summary>The folder where the docker command keeps its settings, credentials and contexts.</summary>
internal static class DockerSettings
{
    public const string ConfigFile = "config.json";

    public static string Folder => FolderOf(Environment.GetEnvironmentVariable("DOCKER_CONFIG"), Environment.GetFolderPath(Environment.SpecialFolder.UserProfile));

    /// <param name="given">What DOCKER_CONFIG says.</param>
    public static string FolderOf(string? given, string home) => given is { Length: > 0 } ? given : Path.Combine(home, ".docker");

    /// <returns>Null if there is no such file.</returns>
    /// <exception cref="CommandException">The file is damaged.</exception>
    public static T? Read<T>(string file)
        where T : class => File.Exists(file) ? Parse<T>(File.ReadAllText(file), file) : null;

    /// <exception cref="CommandException">The text is no JSON of this form.</exception>
    public static T? Parse<T>(string text, string from)
    {
        try
        {
            return JsonSerializer.Deserialize(text, GoJson.TypeOf<T>());
        }
        catch (JsonException e)
        {
            throw new CommandException($"cannot parse {from}: {e.Message}");
        }
    }
}
