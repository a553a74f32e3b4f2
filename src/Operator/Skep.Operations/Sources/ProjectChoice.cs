using Skep.Client;

namespace Skep.Operations.Sources;

/// <summary>The options of docker compose that choose a project. Without any, it is the one in the current directory.</summary>
public sealed record ProjectChoice
{
    public string? Name { get; init; }

    public IReadOnlyList<string> Files { get; init; } = [];

    public IReadOnlyList<string> EnvFiles { get; init; } = [];

    public IReadOnlyList<string> Profiles { get; init; } = [];

    /// <summary>Whether the user has named the project or its file.</summary>
    public bool IsExplicit => Name is not null || Files.Count > 0;

    /// <summary>As arguments of docker compose.</summary>
    internal IReadOnlyList<string> Arguments =>
    [
        .. Files.SelectMany(file => new[] { "-f", file }),
        .. EnvFiles.SelectMany(file => new[] { VariableFiles.Option, file }),
        .. Profiles.SelectMany(profile => new[] { "--profile", profile }),
        .. Name is null ? [] : new[] { "-p", Name },
    ];

    public static CommandException NoProject() =>
        new("no Compose file in this directory or above. Name the project with -p, or its file with --file");

    /// <returns>Null if nothing names a project, and there is no Compose file.</returns>
    /// <exception cref="CommandException">Compose cannot read the file.</exception>
    public async Task<string?> FindNameAsync(OperationContext context, CancellationToken cancellation)
    {
        if (Name is not null)
            return Name.Length > 0 ? Name : throw new CommandException("--project-name must not be empty");
        if (Environment.GetEnvironmentVariable("COMPOSE_PROJECT_NAME") is { Length: > 0 } named)
            return named;
        try
        {
            return await ComposeReader.FindNameAsync(Arguments, context.Errors, cancellation);
        }
        catch (CommandException e)
        {
            throw new CommandException($"cannot tell the project's name, so pass it with -p: {e.Message}");
        }
    }

    /// <summary>A service of the Compose file, in any profile.</summary>
    /// <returns>Also null if there is no file, if it cannot be read, or if it is another project's.</returns>
    internal async Task<Compose.Model.Service?> FindServiceAsync(string project, string key, CancellationToken cancellation)
    {
        try
        {
            var found = (await ComposeReader.LoadAsync((this with { Name = null }).Arguments, [key], cancellation)).Project;
            return found.Name == project ? found.Services.GetValueOrDefault(key) : null;
        }
        catch (CommandException)
        {
            return null;
        }
    }
}
