using System.CommandLine;
using System.Text.Json.Nodes;
using Skep.Cli.Help;
using Skep.Client;
using Skep.Hosts.Addons;
using Skep.Operations.Addons;
using Skep.Planning;

namespace Skep.Cli;

/// <summary>The command that starts an add-on. Its options are also the add-on's keys in cluster.yaml.</summary>
/// <param name="requestOf">Also gets the folder at which relative paths begin.</param>
internal sealed class AddonCommand(string name, string description, Func<ParseResult, string, AddonRequest> requestOf)
    : Command(name, description)
{
    private static readonly string[] s_notInFile = ["--yes", "--json", "--dry-run", "--force"];

    /// <param name="file">The cluster file.</param>
    /// <exception cref="CommandException">The add-on does not take these options.</exception>
    public static AddonRequest RequestOf(AddonSpec spec, string file)
    {
        try
        {
            var parsed = Parse(spec);
            return ((AddonCommand)parsed.CommandResult.Command).RequestOf(parsed, Path.GetDirectoryName(Path.GetFullPath(file))!);
        }
        catch (CommandException e)
        {
            throw new CommandException($"addons.{spec.Addon.Key} in cluster.yaml: {e.Message}");
        }
    }

    /// <summary>The command that stops an add-on.</summary>
    public static Command Down(Addon addon, string name, string description) =>
        new Command(name, description) { CommonOptions.DryRun(), CommonOptions.Yes(), CommonOptions.Json() }.Does(async (arguments, cancellation) =>
        {
            var changes = await AddonOperations.DownAsync(arguments.Context(), addon, arguments.IsDryRun(), cancellation);
            arguments.Finish(() => Json.Changes(changes));
        });

    public AddonRequest RequestOf(ParseResult arguments, string folder = "") =>
        requestOf(arguments, folder) with { IsDryRun = arguments.IsDryRun() };

    /// <summary>Makes the command start its add-on.</summary>
    /// <param name="toJson">Gets the plans.</param>
    public Command Starts(Func<IReadOnlyList<DeployPlan>, JsonNode> toJson) => this.Does(async (arguments, cancellation) =>
    {
        var plans = await AddonOperations.UpAsync(arguments.Context(), RequestOf(arguments), cancellation);
        arguments.Finish(() => toJson(plans));
    });

    private static ParseResult Parse(AddonSpec spec)
    {
        var root = SkepCommand.Create();
        List<string> arguments = [.. spec.Addon.Up.Split(' ')];
        var known = root.Parse(arguments).CommandResult.Command.Options.ExceptBy(s_notInFile, option => option.Name).ToList();
        foreach (var (key, value) in spec.Options)
        {
            var option = known.Find(option => option.Name == $"--{key}") ?? throw new CommandException(
                $"unknown key '{key}'. Valid keys: {string.Join(", ", known.Select(option => option.Name[2..]))}");
            arguments.AddRange((option.ValueType == typeof(bool), bool.TryParse(value, out var isOn)) switch
            {
                (true, true) => [$"{option.Name}={isOn}"],
                (true, false) => throw new CommandException($"{key} must be true or false, not '{value}'"),
                (false, true) when option.Arity.MinimumNumberOfValues == 0 => isOn ? [option.Name] : [],
                _ => (string[])[option.Name, value],
            });
        }
        var parsed = root.Parse(arguments);
        return parsed.Errors is [var error, ..]
            ? throw new CommandException(UsageError.Describe(error, parsed.CommandResult.Command))
            : parsed;
    }
}
