using System.CommandLine;
using System.Globalization;
using System.Text.RegularExpressions;
using Skep.Client;

namespace Skep.Cli.Help;

/// <summary>Reads help texts from the command tree, for --help, the man pages and the CLI reference.</summary>
internal static partial class CommandHelp
{
    /// <param name="call">The words that call the command, such as "skep lab agents".</param>
    public static IEnumerable<string> Usage(Command command, string call)
    {
        if (IsRunnable(command))
        {
            var required = command.Options.Where(option => option.Required)
                .Select(option => $"{option.Name} {ValueName(option)}");
            yield return string.Join(' ', [call, .. required, "[OPTIONS]", .. command.Arguments.Select(Form)]);
        }
        if (command.Subcommands.Any(sub => !sub.Hidden))
            yield return $"{call} COMMAND";
    }

    /// <summary>How an option is written: <c>-H, --host HOST</c>.</summary>
    public static string Form(Option option) => $"{string.Join(", ", Names(option))} {ValueName(option)}".TrimEnd();

    /// <summary>Splits the description into its prose and its examples, which are empty if it has none.</summary>
    public static (string Text, string Examples) SplitDescription(Command command)
    {
        var parts = Description().Match(command.Description!).Groups;
        return (parts["text"].Value + parts["more"].Value, parts["examples"].Value);
    }

    /// <summary>The first statement of the description, on one line.</summary>
    public static string Summary(Command command) => Statement().Match(command.Description!).Value.Replace('\n', ' ');

    /// <summary>The option's names, the short one first, without the Windows spellings of --help.</summary>
    public static IEnumerable<string> Names(Option option) =>
        option.Aliases.Where(alias => alias is not ("-?" or "/?" or "/h"))
            .Prepend(option.Name)
            .OrderBy(name => name.StartsWith("--", StringComparison.Ordinal));

    /// <summary>The placeholder for the option's value, or null for a flag.</summary>
    public static string? ValueName(Option option)
    {
        if (IsFlag(option))
            return null;
        var name = option.HelpName ?? option.Name.TrimStart('-');
        // Choices are typed as they are shown.
        var value = name.Contains('|', StringComparison.Ordinal) ? name : name.ToUpperInvariant();
        return option.Arity.MinimumNumberOfValues == 0 ? $"[{value}]" : value;
    }

    /// <summary>The option's description, followed by its default value.</summary>
    public static string Describe(Option option)
    {
        if (!option.HasDefaultValue || IsFlag(option))
            return option.Description ?? "";
        var value = option.GetDefaultValue();
        if (option.HelpName == CommonOptions.DurationValue && value is int or double)
            value = Durations.Format(Convert.ToDouble(value, CultureInfo.InvariantCulture));
        return string.Create(CultureInfo.InvariantCulture, $"{option.Description} (default: {value})");
    }

    /// <summary>Whether the command can be run without a subcommand.</summary>
    public static bool IsRunnable(Command command) => command.Action is not null || command.Subcommands.Count == 0;

    private static bool IsFlag(Option option) => option.Arity.MinimumNumberOfValues == 0 && option.HelpName is null;

    private static string Form(Argument argument)
    {
        var name = argument.Arity.MaximumNumberOfValues > 1 ? $"{argument.Name}..." : argument.Name;
        return argument.Arity.MinimumNumberOfValues == 0 ? $"[{name}]" : name;
    }

    /// <summary>The examples end where a paragraph is not indented.</summary>
    [GeneratedRegex(@"^(?<text>.*?)(\s*\bExamples?:\s(?<examples>.*?)(?<more>\n\n(?! ).*)?)?$", RegexOptions.Singleline)]
    private static partial Regex Description();

    [GeneratedRegex(@"^.*?(?=[.:;]\s|[.:;]?$)", RegexOptions.Singleline)]
    private static partial Regex Statement();
}
