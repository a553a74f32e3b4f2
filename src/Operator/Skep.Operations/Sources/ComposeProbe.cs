using System.Text.Json.Nodes;
using Skep.Client;

namespace Skep.Operations.Sources;

/// <summary>
/// What Compose does not print about a project, found by giving it a tiny one. That works with every version:
/// config --environment is missing in older ones, and some builds do not know their own version.
/// </summary>
/// <param name="Variables">Those that were asked for and are set, in the shell, in .env or in an --env-file.</param>
/// <param name="OmitsCreateHostPath">Compose 5 prints create_host_path only if it is false, and Compose 2 if true.</param>
internal sealed record ComposeProbe(IReadOnlyDictionary<string, string> Variables, bool OmitsCreateHostPath)
{
    /// <param name="options">Those of docker compose. Only --env-file counts.</param>
    /// <param name="folders">Those whose .env counts without --env-file. The first one takes precedence.</param>
    public static async Task<ComposeProbe> RunAsync(
        IEnumerable<string> names, IReadOnlyList<string> options, IReadOnlyList<string> folders,
        CancellationToken cancellation)
    {
        var project = new JsonObject
        {
            ["services"] = new JsonObject
            {
                ["probe"] = new JsonObject
                {
                    ["image"] = "probe",
                    ["environment"] = new JsonArray([.. names.Distinct().Select(name => (JsonNode)name)]),
                    ["volumes"] = new JsonArray("/probe:/probe"),
                },
            },
        };
        List<string> command = [.. EnvFiles(options, folders).SelectMany(file => new[] { VariableFiles.Option, file })];
        using var copies = VariableFiles.Of(command, folders[0]);
        var (code, output, errors) = await ComposeProgram.RunAsync(
            [.. command, "--project-directory", folders[0], "-p", "probe", "-f", "-", "config", "--format", "json"],
            project.ToJsonString(), cancellation);
        if (code != 0)
        {
            throw new CommandException(
                VariableFiles.EncodingFault(errors) ?? $"docker compose refuses this project: {ComposeOutput.Error(errors)}");
        }

        var service = JsonNode.Parse(ComposeOutput.Unescape(output))!["services"]!["probe"]!;
        var variables = (service["environment"]?.AsObject() ?? [])
            .Where(variable => variable.Value is not null)
            .ToDictionary(variable => variable.Key, variable => (string)variable.Value!);
        return new(variables, service["volumes"]![0]!["bind"]?["create_host_path"] is null);
    }

    private static List<string> EnvFiles(IReadOnlyList<string> options, IReadOnlyList<string> folders)
    {
        List<string> given = [.. ProjectSources.ValuesOf(VariableFiles.Option, options)];
        var isChosenByVariable = Environment.GetEnvironmentVariable("COMPOSE_ENV_FILES") is [_, ..]
            || Environment.GetEnvironmentVariable("COMPOSE_DISABLE_ENV_FILE") is "1" or "true";
        if (given.Count > 0 || isChosenByVariable)
            return given;
        var files = folders.Distinct().Select(folder => Path.Combine(folder, ".env")).Where(File.Exists).ToList();
        // The second file may use the variables of the first, and of several --env-file the last one wins.
        return files.Count > 1 ? [.. files, files[0]] : files;
    }
}
