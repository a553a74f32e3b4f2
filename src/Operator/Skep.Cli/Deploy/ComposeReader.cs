using System.ComponentModel;
using Skep.Volumes.Saving;
using System.Diagnostics;
using System.Text.RegularExpressions;
using Skep.Client;
using Skep.Compose;
using Skep.Compose.Model;

namespace Skep.Cli.Deploy;

/// <summary>Reads a project with docker compose, so that it means what it means there.</summary>
internal static partial class ComposeReader
{
    private const string None =
        "skep deploy needs Docker Compose on this machine. Install docker-compose-plugin (docker-compose in Debian "
        + "and Ubuntu)";

    /// <param name="options">Those of docker compose that choose files, profiles and variables.</param>
    /// <exception cref="CommandException">There is no project, or docker compose refuses it. Its own words say why, and the line where they do not.</exception>
    public static async Task<Project> ReadAsync(IReadOnlyList<string> options, CancellationToken cancellation)
    {
        var sources = new ProjectSources([.. options.Zip(options.Skip(1)).Where(pair => pair.First == "-f").Select(pair => pair.Second)]);
        var texts = sources.Read();
        if (texts.Select(text => SourceFaults.Silent(text.Name, text.Text)).FirstOrDefault(fault => fault is not null) is { } silent)
            throw new CommandException(silent);
        List<string> command = [.. options];
        using var variables = VariableFiles.Of(command, sources.Folder);
        command.Add("config");
        string[] asJson = [.. command, "--format", "json"];
        var (code, output, errors) = await RunAsync("docker", ["compose", .. asJson], cancellation);
        // Without its plugin, docker says all kinds of things.
        var hasPlugin = code == 0 || (await RunAsync("docker", ["compose", "version"], cancellation)).Code == 0;
        if (!hasPlugin)
            (code, output, errors) = await RunAsync("docker-compose", asJson, cancellation);
        if (code == -1)
            throw new CommandException(None);
        if (code != 0)
            throw new CommandException($"docker compose refuses this project: {(texts.Select(text => SourceFaults.Loud(text.Name, text.Text)).FirstOrDefault(fault => fault is not null) is { } loud ? $"{loud}. It says: " : "")}{Warnings().Replace(errors, "").Trim()}");
        // Everybody has the line about the version, and it changes nothing.
        foreach (var warning in Warning().Matches(errors).Select(warning => warning.Groups["text"].Value.Replace("\\\"", "\"", StringComparison.Ordinal)).Distinct().Where(warning => !warning.Contains("`version` is obsolete", StringComparison.Ordinal)))
            await Console.Error.WriteLineAsync($"docker compose: {warning}");
        try
        {
            // It doubles each dollar, so that its output can be read again as a Compose file.
            var project = Project.Parse(output.Replace("$$", "$", StringComparison.Ordinal));
            if (sources.ReadAll().Any(text => ComposeExtensions.AreIn(text.Text)))
                ComposeExtensions.Add(project, (hasPlugin ? await RunAsync("docker", ["compose", .. command], cancellation) : await RunAsync("docker-compose", command, cancellation)).Output.Replace("$$", "$", StringComparison.Ordinal));
            // A slip of the pen is better told now than by a backup that is missing.
            foreach (var (name, service) in project.Services)
                Array.ForEach([service.Labels, service.Deploy?.Labels, service.SkepLabels], labels => BackupPolicy.Of($"services.{name}", labels));
            return project;
        }
        catch (FormatException e)
        {
            throw new CommandException(e.Message);
        }
    }

    /// <summary>The keys of the services whose profiles are not active.</summary>
    public static async Task<IReadOnlyList<string>> InactiveServicesAsync(
        Project project, IReadOnlyList<string> options, ProjectSources sources, CancellationToken cancellation)
    {
        if (!sources.ReadAll().Exists(source => source.Text.Contains("profiles", StringComparison.Ordinal)))
            return [];
        List<string> command = [.. options];
        using var variables = VariableFiles.Of(command, sources.Folder);
        var hasPlugin = (await RunAsync("docker", ["compose", "version"], cancellation)).Code == 0;
        async Task<string[]> ListAsync(string[] arguments)
        {
            var (code, output, errors) = await (hasPlugin ? RunAsync(
                "docker", ["compose", .. arguments], cancellation) : RunAsync("docker-compose", arguments, cancellation));
            return code == 0
                ? output.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
                : throw new CommandException(
                    $"docker compose cannot list the services of all profiles: {Warnings().Replace(errors, "").Trim()}");
        }
        var profiles = await ListAsync([.. command, "config", "--profiles"]);
        var all = await ListAsync([.. command, .. profiles.Select(profile => $"--profile={profile}"), "config", "--services"]);
        return [.. all.Except(project.Services.Keys).Order(StringComparer.Ordinal)];
    }

    /// <returns>The exit code; -1 if there is no such program.</returns>
    private static async Task<(int Code, string Output, string Errors)> RunAsync(string program, IReadOnlyList<string> arguments, CancellationToken cancellation)
    {
        try
        {
            using var process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true })!;
            var errors = process.StandardError.ReadToEndAsync(cancellation);
            var output = await process.StandardOutput.ReadToEndAsync(cancellation);
            await process.WaitForExitAsync(cancellation);
            return (process.ExitCode, output, await errors);
        }
        catch (Win32Exception)
        {
            return (-1, "", "");
        }
    }

    [GeneratedRegex(@"^time=\S+ level=warning .*$\n?", RegexOptions.Multiline)]
    private static partial Regex Warnings();

    [GeneratedRegex("""level=warning msg="(?<text>(\\.|[^"\\])*)"(?=\s|$)""")]
    private static partial Regex Warning();
}
