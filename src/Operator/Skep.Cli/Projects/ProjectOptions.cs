using System.CommandLine;
using Skep.Client;
using Skep.Operations.Sources;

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

    public ProjectChoice Of(ParseResult arguments) =>
        new() { Name = arguments.GetValue(_name), Files = arguments.GetValue(_files) ?? [], EnvFiles = arguments.GetValue(_variables) ?? [] };

    /// <summary>For commands that also take the project as an argument.</summary>
    /// <inheritdoc cref="ProjectChoice.FindNameAsync"/>
    public async Task<string?> FindAsync(ParseResult arguments, Argument<string?> name, CancellationToken cancellation)
    {
        if (arguments.GetValue(name) is not { } given)
            return await Of(arguments).FindNameAsync(arguments.Context(), cancellation);
        return Of(arguments).IsExplicit ? throw new CommandException($"{name.Name} cannot be used with -p or -f") : given;
    }
}
