using System.Text.Json;
using System.Text.Json.Nodes;
using Skep.Client;
using Skep.Compose;
using Skep.Compose.Model;
using Skep.Volumes.Saving;

namespace Skep.Operations.Sources;

/// <summary>Reads a project with docker compose, so that it means what it means there.</summary>
internal static class ComposeReader
{
    /// <param name="options">Those of docker compose that choose files, profiles and variables.</param>
    /// <exception cref="CommandException">There is no project, or Compose refuses it.</exception>
    public static async Task<ComposeProject> LoadAsync(IReadOnlyList<string> options, CancellationToken cancellation)
    {
        var sources = await ProjectSources.FindAsync(options, cancellation);
        if (FirstFault(sources, SourceFaults.Silent) is { } fault)
            throw new CommandException(fault);
        string[] asJson = ["--format", "json"];
        // As JSON, Compose leaves out the x- keys of services.
        string[][] formats = sources.MayContain("x-") ? [asJson, []] : [asJson];
        var outputs = await Task.WhenAll(formats.Select(format => ConfigAsync(options, sources, format, cancellation)));
        var ((output, warnings), yaml) = (outputs[0], outputs.Length > 1 ? outputs[1].Output : "");
        try
        {
            var json = JsonNode.Parse(output) ?? throw new JsonException("it is empty");
            var probe = await ProbeAsync(json, options, sources, cancellation);
            ComposeOutput.Normalize(json, probe.OmitsCreateHostPath);
            if (WorkingDirectory.Resolve(sources.Folder) is var real && real != sources.Folder)
                ComposeOutput.MoveBinds(json, real, sources.Folder);
            var project = Project.Parse(json.ToJsonString());
            if (yaml.Contains(" x-", StringComparison.Ordinal))
                ComposeExtensions.Add(project, yaml);
            // A typo is better reported now than by a missing backup.
            foreach (var (name, service) in project.Services)
            {
                foreach (var labels in new[] { service.Labels, service.Deploy?.Labels, service.SkepLabels })
                    BackupPolicy.Of($"services.{name}", labels);
            }
            return new(project, sources, options, probe.Variables, warnings);
        }
        catch (JsonException e)
        {
            throw new CommandException($"cannot read the output of docker compose config: {e.Message}");
        }
        catch (FormatException e)
        {
            throw new CommandException(e.Message);
        }
    }

    /// <summary>Reads a project with the profiles of these services too, as docker compose up SERVICE does.</summary>
    /// <exception cref="CommandException">Also if one of them does not exist.</exception>
    public static async Task<ComposeProject> LoadAsync(
        IReadOnlyList<string> options, IReadOnlyList<string> services, CancellationToken cancellation)
    {
        var compose = await LoadAsync(options, cancellation);
        if (services.All(compose.Project.Services.ContainsKey))
            return compose;
        List<string> all = [.. compose.Project.Services.Keys, .. await InactiveServicesAsync(compose, cancellation)];
        if (services.FirstOrDefault(service => !all.Contains(service)) is { } unknown)
        {
            throw new CommandException($"the project {compose.Project.Name} has no service {unknown}. "
                + $"It has: {string.Join(", ", all.Order(StringComparer.Ordinal))}");
        }
        // --profile replaces COMPOSE_PROFILES, so the profiles of the active services are named too.
        var (output, _) = await ConfigAsync(
            options, compose.Sources, ["--format", "json", .. compose.Project.Services.Keys.Union(services)], cancellation);
        var profiles = JsonNode.Parse(output)!["services"]!.AsObject()
            .SelectMany(service => service.Value?["profiles"]?.AsArray() ?? [])
            .Select(profile => $"--profile={profile}");
        return await LoadAsync([.. options, .. profiles.Distinct()], cancellation);
    }

    /// <summary>Calls Compose once at most.</summary>
    /// <returns>Null if there is no Compose file.</returns>
    public static async Task<string?> FindNameAsync(IReadOnlyList<string> options, TextWriter errors, CancellationToken cancellation)
    {
        var sources = ProjectSources.Find(options, Environment.GetEnvironmentVariable);
        bool MaySet(string variable) => VariableFiles.MaySet(variable, options, sources.EnvFolders);
        if (!MaySet(ProjectSources.FileVariable))
        {
            if (sources is { Files: [], Input: null })
                return null;
            if (!MaySet("COMPOSE_PROJECT_NAME") && sources.PlainName is { } name)
                return name;
        }
        var (output, warnings) = await ConfigAsync(options, sources, ["--format", "json"], cancellation);
        foreach (var warning in warnings)
            errors.WriteLine($"docker compose: {warning}");
        return (string?)JsonNode.Parse(output)?["name"];
    }

    /// <summary>The keys of the services whose profiles are not active.</summary>
    public static async Task<IReadOnlyList<string>> InactiveServicesAsync(
        ComposeProject compose, CancellationToken cancellation)
    {
        async Task<string[]> ListAsync(IReadOnlyList<string> options, string what) =>
            (await ConfigAsync(options, compose.Sources, [what], cancellation)).Output
                .Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

        if (!compose.Sources.MayContain("profiles") || await ListAsync(compose.Options, "--profiles") is not [_, ..] profiles)
            return [];
        var all = await ListAsync([.. compose.Options, .. profiles.Select(profile => $"--profile={profile}")], "--services");
        return [.. all.Except(compose.Project.Services.Keys).Order(StringComparer.Ordinal)];
    }

    private static async Task<(string Output, IReadOnlyList<string> Warnings)> ConfigAsync(
        IReadOnlyList<string> options, ProjectSources sources, string[] arguments, CancellationToken cancellation)
    {
        List<string> command = [.. options];
        using var copies = VariableFiles.Of(command, sources.Folder);
        var (code, output, errors) = await ComposeProgram.RunAsync([.. command, "config", .. arguments], sources.Input, cancellation);
        if (code == 0)
            return (ComposeOutput.Unescape(output), ComposeOutput.Warnings(errors));
        if (VariableFiles.EncodingFault(errors) is { } encoding)
            throw new CommandException(encoding);
        var cause = FirstFault(sources, SourceFaults.Loud) is { } fault ? $"{fault}. It says: " : "";
        throw new CommandException(
            $"docker compose refuses this project: {cause}{ComposeOutput.Error(errors)}");
    }

    private static async Task<ComposeProbe> ProbeAsync(
        JsonNode project, IReadOnlyList<string> options, ProjectSources sources, CancellationToken cancellation)
    {
        var names = new[] { project["configs"], project["secrets"] }
            .SelectMany(files => files as JsonObject ?? [])
            .Select(file => (string?)file.Value?["environment"])
            .OfType<string>()
            .ToList();
        return names.Count > 0 || ComposeOutput.HasAmbiguousBind(project)
            ? await ComposeProbe.RunAsync(names, options, sources.EnvFolders, cancellation)
            : new(new Dictionary<string, string>(), OmitsCreateHostPath: false);
    }

    private static string? FirstFault(ProjectSources sources, Func<string, string, string?> find) =>
        sources.Read().Select(source => find(source.Name, source.Text)).FirstOrDefault(fault => fault is not null);
}
