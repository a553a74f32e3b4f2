using System.CommandLine;
using System.CommandLine.Help;
using Skep.Cli;
using Skep.Cli.Help;

namespace Skep.UnitTests.Cli;

/// <summary>The commands of skep, each with the words that call it.</summary>
internal static class CommandTree
{
    /// <summary>Without the root, old spellings and the programs that add-ons run.</summary>
    public static IReadOnlyList<(string Path, Command Command)> Visible() => [.. Below(SkepCommand.Create(), "")];

    public static ParseResult Parse(string words) =>
        SkepCommand.Create().Parse(words.Split(' ', StringSplitOptions.RemoveEmptyEntries));

    public static string Help(string path, int width = 80)
    {
        var parsed = Parse(path);
        return ((TerminalHelp)parsed.RootCommandResult.Command.Options.OfType<HelpOption>().Single().Action!).Render(parsed, width);
    }

    private static IEnumerable<(string Path, Command Command)> Below(Command parent, string path) =>
        parent.Subcommands.Where(command => !command.Hidden).SelectMany(command =>
            Below(command, $"{path}{command.Name} ").Prepend((path + command.Name, command)));
}
