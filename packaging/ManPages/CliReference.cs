using System.CommandLine;
using System.Text.RegularExpressions;
using Skep.Cli;
using Skep.Cli.Help;
using Skep.Cli.Release020;
using Skep.Lab;

namespace Skep.ManPages;

/// <summary>Renders the help of skep and skepd as one Markdown page.</summary>
internal static partial class CliReference
{
    public const string Page = "docs/reference/cli.md";

    public const string RegenerateCommand = $"dotnet run --project packaging/ManPages -c Release -- --markdown {Page}";

    public static string ToMarkdown()
    {
        string[] blocks =
        [
            "# CLI reference",
            "This page is generated from the help texts of `skep` and [`skepd`](#skepd). To regenerate it:",
            Code(RegenerateCommand),
            .. Section(SkepCommand.Create(LabCommand.Create()), "skep"),
            "## Old spellings",
            "These commands of 0.2.0 and belt still work, with the same options.",
            "| Old | Current |\n| --- | --- |"
                + string.Concat(OldSpelling.All.Select(name => $"\n| `skep {name.Old}` | {Link($"skep {name.Current}")} |")),
            .. Section(SkepdHelp.Command(), "skepd"),
        ];
        return string.Join("\n\n", blocks.Where(block => block.Length > 0)) + "\n";
    }

    /// <param name="call">The words that call the command, such as "skep lab agents".</param>
    private static IEnumerable<string> Section(Command command, string call)
    {
        var (text, examples) = CommandHelp.SplitDescription(command);
        var subcommands = command.Subcommands.Where(sub => !sub.Hidden).ToList();
        var isNested = call.Count(letter => letter == ' ') > 1;
        return
        [
            $"{(isNested ? "###" : "##")} {call}",
            Prose(text),
            Code(string.Join('\n', CommandHelp.Usage(command, call))),
            Table("Argument", command.Arguments.Where(argument => !argument.Hidden)
                .Select(argument => ($"`{argument.Name}`", argument.Description ?? ""))),
            Table("Option", command.Options.Where(option => !option.Hidden)
                .Select(option => ($"`{CommandHelp.Form(option)}`", Describe(option)))),
            Table("Command", subcommands.Select(sub => (Link($"{call} {sub.Name}"), CommandHelp.Summary(sub)))),
            Code(Indent().Replace(examples, "")),
            .. subcommands.SelectMany(sub => Section(sub, $"{call} {sub.Name}")),
        ];
    }

    private static string Describe(Option option) =>
        CommandHelp.Describe(option) + (option.Recursive ? ". Also for all subcommands" : "");

    private static string Link(string call) => $"[`{call}`](#{call.Replace(' ', '-')})";

    /// <summary>Paragraphs with indented lines are laid out for a terminal, so they become code blocks.</summary>
    private static string Prose(string text) => string.Join("\n\n", text.Trim().Split("\n\n")
        .Select(paragraph => Indent().IsMatch(paragraph) ? Code(paragraph) : Escape(paragraph)));

    private static string Code(string text) => text.Length == 0 ? "" : $"```text\n{text.Trim('\n')}\n```";

    private static string Table(string title, IEnumerable<(string Name, string Text)> rows)
    {
        var body = string.Concat(rows.Select(row => $"\n| {Cell(row.Name)} | {Cell(Escape(row.Text))} |"));
        return body.Length == 0 ? "" : $"| {title} | Description |\n| --- | --- |{body}";
    }

    private static string Cell(string text) => text.Replace('\n', ' ').Replace("|", "\\|", StringComparison.Ordinal);

    private static string Escape(string text) => Markup().Replace(text, "\\$0");

    [GeneratedRegex(@"[\\*<~$]")]
    private static partial Regex Markup();

    [GeneratedRegex("^  ", RegexOptions.Multiline)]
    private static partial Regex Indent();
}
