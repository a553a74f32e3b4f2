using System.CommandLine;
using System.CommandLine.Invocation;
using System.CommandLine.Parsing;
using System.Globalization;
using System.Text.RegularExpressions;
using Skep.Cli.Release020;

namespace Skep.Cli.Help;

/// <summary>
/// Prints --help. The library's own help is empty for hidden commands, cannot group commands, and does not reflow text.
/// </summary>
/// <param name="groups">The top-level commands, under their headings.</param>
internal sealed partial class TerminalHelp(IReadOnlyList<(string Heading, IReadOnlyList<Command> Commands)> groups)
    : SynchronousCommandLineAction
{
    private const int DefaultWidth = 80;
    private const int MinWidth = 50;
    private const int MaxWidth = 120;

    /// <summary>A longer name gets a line of its own.</summary>
    private const int MaxNameWidth = 26;

    public override bool ClearsParseErrors => true;

    /// <summary>The words that call the parsed command, such as "skep machine ls".</summary>
    public static string CallOf(ParseResult parsed) =>
        string.Join(' ', PathOf(parsed).Skip(1).Select(command => command.Name).Prepend("skep"));

    public override int Invoke(ParseResult parseResult)
    {
        ArgumentNullException.ThrowIfNull(parseResult);
        parseResult.InvocationConfiguration.Output.WriteLine(Render(parseResult, TerminalWidth()));
        return 0;
    }

    public string Render(ParseResult parsed, int width)
    {
        var command = parsed.CommandResult.Command;
        var call = CallOf(parsed);
        var (text, examples) = CommandHelp.SplitDescription(command);
        var subcommands = command.Subcommands.Where(sub => !sub.Hidden).ToList();
        var inherited = PathOf(parsed).SkipLast(1).SelectMany(parent => parent.Options).Where(option => option.Recursive);
        var options = command.Options.Concat(inherited).Where(option => !option.Hidden)
            .OrderBy(option => option.Recursive);
        var nameWidth = subcommands.Select(sub => sub.Name.Length).DefaultIfEmpty().Max();
        string[] blocks =
        [
            "Usage:  " + string.Join("\n        ", CommandHelp.Usage(command, call)),
            command is OldSpelling old ? Prose($"'{call}' is an alias of '{old.Current}'.", width) : "",
            Prose(text, width),
            .. (command is RootCommand ? groups : [("Commands", subcommands)]).Select(group =>
                Table(group.Heading, group.Commands.Select(sub => (sub.Name.PadRight(nameWidth), CommandHelp.Summary(sub))), width)),
            Table("Arguments", command.Arguments.Select(argument => (argument.Name, argument.Description ?? "")), width),
            Table("Options", options.Select(option => (Form(option), CommandHelp.Describe(option))), width),
            Examples(examples, width),
            subcommands.Count > 0 ? Prose($"Run '{call} COMMAND --help' for more information.", width) : "",
        ];
        return string.Join("\n\n", blocks.Where(block => block.Length > 0));
    }

    private static Stack<Command> PathOf(ParseResult parsed)
    {
        var path = new Stack<Command>();
        for (SymbolResult? result = parsed.CommandResult; result is CommandResult command; result = result.Parent)
            path.Push(command.Command);
        return path;
    }

    private static int TerminalWidth()
    {
        if (!int.TryParse(Environment.GetEnvironmentVariable("COLUMNS"), CultureInfo.InvariantCulture, out var width))
            width = Console.IsOutputRedirected ? 0 : Console.WindowWidth;
        return width > 0 ? Math.Clamp(width, MinWidth, MaxWidth) : DefaultWidth;
    }

    /// <summary>Long names line up, whether or not the option has a short one.</summary>
    private static string Form(Option option)
    {
        var form = CommandHelp.Form(option);
        return form.StartsWith("--", StringComparison.Ordinal) ? $"    {form}" : form;
    }

    /// <summary>Reflows paragraphs, except those that are laid out with indented lines.</summary>
    private static string Prose(string text, int width) => string.Join("\n\n", text.Trim().Split("\n\n").Select(paragraph =>
        paragraph.Contains("\n  ", StringComparison.Ordinal) ? paragraph : string.Join('\n', Wrap(paragraph, width))));

    private static string Table(string heading, IEnumerable<(string Name, string Text)> entries, int width)
    {
        var rows = entries.ToList();
        if (rows.Count == 0)
            return "";
        var nameWidth = rows.Select(row => row.Name.Length).Where(length => length <= MaxNameWidth).DefaultIfEmpty().Max();
        var indent = new string(' ', nameWidth + 4);
        var lines = rows.Select(row =>
        {
            var name = row.Name.Length > nameWidth ? $"  {row.Name}\n{indent}" : $"  {row.Name}".PadRight(indent.Length);
            return (name + string.Join($"\n{indent}", Wrap(row.Text, width - indent.Length))).TrimEnd();
        });
        return $"{heading}:\n{string.Join('\n', lines)}";
    }

    /// <summary>A remark follows its command as a shell comment, or precedes it if the terminal is too narrow.</summary>
    private static string Examples(string examples, int width)
    {
        if (examples.Length == 0)
            return "";
        var lines = examples.StartsWith(' ') ? examples : $"  {examples}";
        var beside = Remark().Replace(lines, "  ${command}${gap}# ${remark}");
        var fits = beside.Split('\n').All(line => line.Length <= width || !line.Contains("  # ", StringComparison.Ordinal));
        return "Examples:\n" + (fits ? beside : Remark().Replace(lines, "  # ${remark}\n  ${command}"));
    }

    private static IEnumerable<string> Wrap(string text, int width) =>
        Top.TopDrawing.Wrap(text.ReplaceLineEndings(" "), width);

    [GeneratedRegex(@"^  (?<command>\S.*?)(?<gap> {2,})(?<remark>\S.*)$", RegexOptions.Multiline)]
    private static partial Regex Remark();
}
