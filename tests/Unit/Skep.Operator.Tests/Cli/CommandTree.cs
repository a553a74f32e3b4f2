using System.CommandLine;
using System.CommandLine.Help;
using Skep.Cli;
using Skep.Cli.Help;
using Skep.Lab;

namespace Skep.UnitTests.Cli;

/// <summary>The commands of skep, each with the words that call it.</summary>
internal static class CommandTree
{
    /// <summary>With those that skep-lab runs.</summary>
    public static RootCommand Create() => SkepCommand.Create(LabCommand.Create());

    /// <summary>Without the root, old spellings and the programs that add-ons run.</summary>
    public static IReadOnlyList<(string Path, Command Command)> Visible() => [.. Below(Create(), "")];

    public static ParseResult Parse(string words) =>
        Create().Parse(words.Split(' ', StringSplitOptions.RemoveEmptyEntries));

    public static string Help(string path, int width = 80)
    {
        var parsed = Parse(path);
        return ((TerminalHelp)parsed.RootCommandResult.Command.Options.OfType<HelpOption>().Single().Action!).Render(parsed, width);
    }

    private static IEnumerable<(string Path, Command Command)> Below(Command parent, string path) =>
        parent.Subcommands.Where(command => !command.Hidden).SelectMany(command =>
            Below(command, $"{path}{command.Name} ").Prepend((path + command.Name, command)));
}
