using System.CommandLine;
using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Skep.Api.Hosting;
using Skep.Cli.Help;

namespace Skep.ManPages;

/// <summary>The manual page of one command.</summary>
/// <param name="call">The words that call the command, such as "skep lab agents".</param>
internal sealed partial class ManPage(Command command, string call, int section, string[] seeAlso)
{
    private static readonly DateTimeOffset Date = Environment.GetEnvironmentVariable("SOURCE_DATE_EPOCH") is { Length: > 0 } seconds
        ? DateTimeOffset.FromUnixTimeSeconds(long.Parse(seconds, CultureInfo.InvariantCulture))
        : DateTimeOffset.UtcNow;

    public string Name { get; } = call.Replace(' ', '-');

    public int Section => section;

    /// <param name="moreSections">Sections of this page alone. They are roff already.</param>
    public string ToRoff(string moreSections)
    {
        var (text, examples) = CommandHelp.SplitDescription(command);
        var page = new StringBuilder()
            .Append(CultureInfo.InvariantCulture, $".TH {Escape(Name.ToUpperInvariant())} {section} {Date:yyyy-MM-dd} \"Skep {ApiHost.ProductVersion}\" \"Skep\"\n")
            // Commands and options are easier to read and to copy without stretched gaps and hyphenated words.
            .Append(".ad l\n.nh\n")
            .Append(CultureInfo.InvariantCulture, $".SH NAME\n{Escape(Name)} \\- {Summary(command)}\n")
            .Append(CultureInfo.InvariantCulture, $".SH SYNOPSIS\n{string.Join("\n.br\n", Synopsis())}\n")
            .Append(CultureInfo.InvariantCulture, $".SH DESCRIPTION\n{Escape(text).Replace("\n\n", "\n.PP\n")}\n");
        AppendList(page, "ARGUMENTS", command.Arguments, argument => (Italic(argument.Name), Escape(argument.Description!)));
        AppendList(page, "OPTIONS", OptionsOf(command), option => (Form(option), Escape(CommandHelp.Describe(option))));
        AppendList(page, "COMMANDS", command.Subcommands.Where(sub => !sub.Hidden), sub => ($"{Bold($"{Name}-{sub.Name}")}(1)", Summary(sub)));
        if (examples.Length > 0)
            page.Append(CultureInfo.InvariantCulture, $".SH EXAMPLES\n.nf\n{Examples(examples)}\n.fi\n");
        page.Append(moreSections);
        return page.Append(CultureInfo.InvariantCulture, $".SH SEE ALSO\n{string.Join(",\n", seeAlso.Select(Reference))}\n").ToString();
    }

    private static void AppendList<T>(StringBuilder page, string title, IEnumerable<T> items, Func<T, (string Tag, string Text)> show)
    {
        var list = string.Concat(items.Select(show).Select(item => $".TP\n{item.Tag}\n{item.Text}\n"));
        if (list.Length > 0)
            page.Append(CultureInfo.InvariantCulture, $".SH {title}\n{list}");
    }

    private IEnumerable<string> Synopsis()
    {
        if (CommandHelp.IsRunnable(command))
        {
            var required = command.Options.Where(option => option.Required).Select(Form);
            var arguments = command.Arguments.Select(argument => argument.Arity.MinimumNumberOfValues == 0 ? $"[{Italic(argument.Name)}]" : Italic(argument.Name));
            yield return string.Join(' ', [Bold(call), .. required, $"[{Italic("OPTION")}]...", .. arguments]);
        }
        if (command.Subcommands.Count > 0)
            yield return $"{Bold(call)} [{Italic("OPTION")}]... {Italic("COMMAND")} [{Italic("ARGUMENT")}]...";
    }

    /// <summary>The command's own options, then those that it has from the commands above it.</summary>
    private static IEnumerable<Option> OptionsOf(Command command) =>
        command.Options.Concat(command.Parents.OfType<Command>().SelectMany(OptionsOf).Where(option => option.Recursive));

    /// <summary>How an option is written: <c>-H, --host HOST</c>.</summary>
    private static string Form(Option option)
    {
        var form = string.Join(", ", CommandHelp.Names(option).Select(Bold));
        return CommandHelp.ValueName(option) is { } value ? $"{form} {Italic(value)}" : form;
    }

    private static string Summary(Command command) => Escape(CommandHelp.Summary(command));

    private static string Examples(string examples)
    {
        var lines = Indent().Replace(examples, "");
        lines = Continuation().Replace(lines, "");
        lines = Remark().Replace(lines, "\n    ");
        lines = LongCommand().Replace(lines, "$0 \\\n     ");
        return Sentence().Replace(Escape(lines), ".fi\n$0\n.nf");
    }

    private static string Reference(string page) => $"{Bold(page[..^3])}{page[^3..]}";

    private static string Bold(string text) => $"\\fB{Escape(text)}\\fR";

    private static string Italic(string text) => $"\\fI{Escape(text)}\\fR";

    /// <summary>Roff has a meaning for a dot that begins a line, and makes typographic signs of others, which a shell would not understand.</summary>
    private static string Escape(string text) => Special().Replace(text, sign => sign.Value switch
    {
        "." => "\\&.",
        "\\" => "\\e",
        "-" => "\\-",
        "'" => "\\(aq",
        "`" => "\\(ga",
        "^" => "\\(ha",
        _ => "\\(ti",
    });

    [GeneratedRegex(@"^\.|[\\\-'`^~]", RegexOptions.Multiline)]
    private static partial Regex Special();

    [GeneratedRegex("^  ", RegexOptions.Multiline)]
    private static partial Regex Indent();

    /// <summary>Where an example goes on in the next line. It is broken again to the width of a page.</summary>
    [GeneratedRegex(@"\\\n *")]
    private static partial Regex Continuation();

    /// <summary>The gap between an example and what it does.</summary>
    [GeneratedRegex(@"(?<=\S) {2,}(?=\S)")]
    private static partial Regex Remark();

    /// <summary>As much of a long line as fits on a terminal, up to an option.</summary>
    [GeneratedRegex("(?=.{74}| --.{66}).{20,66}(?= --)")]
    private static partial Regex LongCommand();

    /// <summary>A line among the examples that introduces the next ones.</summary>
    [GeneratedRegex("^.*:$", RegexOptions.Multiline)]
    private static partial Regex Sentence();
}
