using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Skep.Operations.Sources;

/// <summary>Reads what docker compose prints, and evens out the differences between its versions.</summary>
internal static partial class ComposeOutput
{
    private const string CreateHostPath = "create_host_path";

    /// <summary>Compose doubles each dollar, so that its output can be read again as a Compose file.</summary>
    public static string Unescape(string output) => output.Replace("$$", "$", StringComparison.Ordinal);

    /// <summary>Its standard error without the warnings.</summary>
    public static string Error(string errors) => WarningLine().Replace(errors, "").Trim();

    /// <summary>The warnings on its standard error, except that about the version key, which changes nothing.</summary>
    public static IReadOnlyList<string> Warnings(string errors) =>
    [
        .. Warning().Matches(errors)
            .Select(warning => warning.Groups["text"].Value.Replace("\\\"", "\"", StringComparison.Ordinal))
            .Where(warning => !warning.Contains("`version` is obsolete", StringComparison.Ordinal))
            .Distinct(),
    ];

    /// <summary>The variables that a project uses without a value or a default.</summary>
    public static IReadOnlyList<string> UnsetVariables(IEnumerable<string> warnings) =>
    [
        .. warnings.Select(warning => UnsetVariable().Match(warning)).Where(match => match.Success)
            .Select(match => match.Groups["name"].Value).Order(StringComparer.Ordinal),
    ];

    /// <summary>Whether the meaning of a bind mount depends on <see cref="ComposeProbe.OmitsCreateHostPath"/>.</summary>
    public static bool HasAmbiguousBind(JsonNode project) =>
        Binds(project).Any(mount => mount["bind"] is JsonObject options && !options.ContainsKey(CreateHostPath));

    /// <summary>Changes a project to the form that Compose 2.40 prints.</summary>
    public static void Normalize(JsonNode project, bool omitsCreateHostPath)
    {
        foreach (var options in Binds(project).Select(mount => mount["bind"]).OfType<JsonObject>())
        {
            if (omitsCreateHostPath)
                options.TryAdd(CreateHostPath, true);
        }
        foreach (var service in Services(project))
        {
            foreach (var use in Items(service["configs"]).Concat(Items(service["secrets"])))
            {
                if (use["mode"]?.GetValueKind() == JsonValueKind.Number)
                    use["mode"] = $"0{Convert.ToString((long)use["mode"]!, 8)}";
            }
            if (service["extra_hosts"] is JsonObject hosts)
                service["extra_hosts"] = new JsonArray([.. hosts.Select(host => (JsonNode)$"{host.Key}={host.Value}")]);
        }
    }

    /// <summary>Respells the bind sources in a folder, for a project that is reached through a symbolic link.</summary>
    public static void MoveBinds(JsonNode project, string from, string to)
    {
        foreach (var mount in Binds(project))
        {
            if ((string?)mount["source"] is { } source && $"{source}/".StartsWith($"{from}/", StringComparison.Ordinal))
                mount["source"] = to + source[from.Length..];
        }
    }

    private static IEnumerable<JsonObject> Services(JsonNode project) =>
        (project["services"] as JsonObject ?? []).Select(service => service.Value).OfType<JsonObject>();

    private static IEnumerable<JsonObject> Binds(JsonNode project) =>
        Services(project).SelectMany(service => Items(service["volumes"])).Where(mount => (string?)mount["type"] == "bind");

    private static IEnumerable<JsonObject> Items(JsonNode? list) => (list as JsonArray ?? []).OfType<JsonObject>();

    [GeneratedRegex(@"^time=\S+ level=warning .*$\n?", RegexOptions.Multiline)]
    private static partial Regex WarningLine();

    [GeneratedRegex("""level=warning msg="(?<text>(\\.|[^"\\])*)"(?=\s|$)""")]
    private static partial Regex Warning();

    [GeneratedRegex("""^The "(?<name>[^"]+)" variable is not set""")]
    private static partial Regex UnsetVariable();
}
