using System.CommandLine;
using System.Globalization;
using System.Text.RegularExpressions;

namespace Skep.ManPages;

/// <summary>Reads help texts from the command tree, for the man pages and the CLI reference.</summary>
internal static partial class CommandHelp
{
    /// <summary>The root command of skepd, with its examples appended to the description.</summary>
    public static Command Skepd()
    {
        // skepd prints its examples after the help that System.CommandLine generates.
        var skepd = new Daemon.CommandLine().Root;
        using var output = new StringWriter();
        skepd.Parse("--help").Invoke(new InvocationConfiguration { Output = output });
        var help = output.ToString();
        skepd.Description += "\n\n" + help[help.IndexOf("Examples:", StringComparison.Ordinal)..].TrimEnd();
        return skepd;
    }

    /// <summary>Splits the description into its prose and its examples, which are empty if it has none.</summary>
    public static (string Text, string Examples) SplitDescription(Command command)
    {
        var parts = Description().Match(command.Description!).Groups;
        return (parts["text"].Value + parts["more"].Value, parts["examples"].Value);
    }

    /// <summary>The first statement of the description, on one line.</summary>
    public static string Summary(Command command) => Statement().Match(command.Description!).Value.Replace('\n', ' ');

    /// <summary>The option's names, shortest first, without the Windows spellings of --help.</summary>
    public static IEnumerable<string> Names(Option option) =>
        option.Aliases.Where(alias => alias is not ("-?" or "/?" or "/h"))
            .Append(option.Name)
            .OrderBy(name => name.Length);

    /// <summary>The placeholder for the option's value, or null for a flag.</summary>
    public static string? ValueName(Option option) =>
        IsFlag(option) ? null : (option.HelpName ?? option.Name.TrimStart('-')).ToUpperInvariant();

    /// <summary>The option's description, followed by its default value.</summary>
    public static string Describe(Option option) => option.HasDefaultValue && !IsFlag(option)
        ? string.Create(CultureInfo.InvariantCulture, $"{option.Description} (default: {option.GetDefaultValue()})")
        : option.Description ?? "";

    /// <summary>Whether the command can be run without a subcommand.</summary>
    public static bool IsRunnable(Command command) => command.Action is not null || command.Subcommands.Count == 0;

    private static bool IsFlag(Option option) => option.Arity.MinimumNumberOfValues == 0;

    /// <summary>The examples end where a paragraph is not indented.</summary>
    [GeneratedRegex(@"^(?<text>.*?)(\s*\bExamples?:\s(?<examples>.*?)(?<more>\n\n(?! ).*)?)?$", RegexOptions.Singleline)]
    private static partial Regex Description();

    [GeneratedRegex(@"^.*?(?=[.:;]\s|[.:;]?$)", RegexOptions.Singleline)]
    private static partial Regex Statement();
}
