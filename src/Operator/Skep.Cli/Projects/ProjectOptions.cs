using System.CommandLine;
using Skep.Cli.Deploy;
using Skep.Client;

namespace Skep.Cli.Projects;

/// <summary>The options that choose a project, for commands that otherwise take the one in the current directory.</summary>
/// <param name="hasShortFile">False where -f means something else.</param>
internal sealed class ProjectOptions(bool hasShortFile = true)
{
    private readonly Option<string?> _name = new("--project-name", "-p")
    {
        Description = "Project name (default: that of the Compose file in this directory)",
        HelpName = "name",
    };
    private readonly Option<string[]> _files = new("--file", hasShortFile ? ["-f"] : [])
    {
        Description = "Compose file that names the project",
    };
    private readonly Option<string[]> _variables = new("--env-file")
    {
        Description = "File with environment variables for the Compose file (default: .env)",
        HelpName = "file",
    };

    public void AddTo(Command command)
    {
        command.Add(_name);
        command.Add(_files);
        command.Add(_variables);
    }

    public bool AreGiven(ParseResult arguments) => arguments.IsGiven(_name) || arguments.IsGiven(_files);

    /// <returns>Null if nothing names a project, and there is no Compose file.</returns>
    /// <exception cref="CommandException">Compose cannot read the file.</exception>
    public async Task<string?> FindAsync(ParseResult arguments, CancellationToken cancellation)
    {
        if (arguments.GetValue(_name) is { } given)
            return given.Length > 0 ? given : throw new CommandException($"{_name.Name} must not be empty");
        if (Environment.GetEnvironmentVariable("COMPOSE_PROJECT_NAME") is { Length: > 0 } named)
            return named;
        if (!arguments.IsGiven(_files) && (await ProjectSources.FindAsync([], cancellation)).Read().Count == 0)
            return null;

        IEnumerable<string> Words(Option<string[]> option) =>
            (arguments.GetValue(option) ?? []).Select(value => $"{option.Name}={value}");
        try
        {
            return await DeployCommand.ProjectNameAsync([.. Words(_files), .. Words(_variables)], cancellation);
        }
        catch (CommandException e)
        {
            throw new CommandException($"cannot tell the project's name, so pass it with -p: {e.Message}");
        }
    }

    /// <exception cref="CommandException">There is no project.</exception>
    public async Task<string> RequireAsync(ParseResult arguments, CancellationToken cancellation) =>
        await FindAsync(arguments, cancellation) ?? throw NoProject();

    /// <summary>For commands that also take the project as an argument.</summary>
    /// <inheritdoc cref="FindAsync(ParseResult, CancellationToken)"/>
    public async Task<string?> FindAsync(ParseResult arguments, Argument<string?> name, CancellationToken cancellation)
    {
        if (arguments.GetValue(name) is not { } given)
            return await FindAsync(arguments, cancellation);
        return AreGiven(arguments) ? throw new CommandException($"{name.Name} cannot be used with -p or -f") : given;
    }

    /// <summary>A service of the Compose file, in any profile.</summary>
    /// <returns>Also null if there is no file, if it cannot be read, or if it is another project's.</returns>
    public async Task<Compose.Model.Service?> FindServiceAsync(
        ParseResult arguments, string project, string key, CancellationToken cancellation)
    {
        IEnumerable<string> Words(string name, Option<string[]> option) =>
            (arguments.GetValue(option) ?? []).SelectMany(value => new[] { name, value });
        try
        {
            string[] options = [.. Words("-f", _files), .. Words(VariableFiles.Option, _variables)];
            var found = (await ComposeReader.LoadAsync(options, [key], cancellation)).Project;
            return found.Name == project ? found.Services.GetValueOrDefault(key) : null;
        }
        catch (CommandException)
        {
            return null;
        }
    }

    public static CommandException NoProject() =>
        new("no Compose file in this directory or above. Name the project with -p, or its file with --file");
}
