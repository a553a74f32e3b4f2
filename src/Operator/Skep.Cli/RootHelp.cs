using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;

namespace Skep.Cli;

/// <summary>The help of skep itself: its commands by what people want to do. The commands' own help is the library's.</summary>
/// <param name="usual">The library's help.</param>
internal sealed class RootHelp(HelpAction usual, IReadOnlyList<(string Purpose, IReadOnlyList<Command> Commands)> groups) : SynchronousCommandLineAction
{
    public override bool ClearsParseErrors => true;

    public override int Invoke(ParseResult parseResult)
    {
        ArgumentNullException.ThrowIfNull(parseResult);
        if (parseResult.CommandResult.Command is not RootCommand root)
            return usual.Invoke(parseResult);
        var output = parseResult.InvocationConfiguration.Output;
        var width = groups.SelectMany(group => group.Commands).Max(command => command.Name.Length);
        output.WriteLine(root.Description!.Split("\n\n")[0]);
        foreach (var (purpose, commands) in groups)
        {
            output.WriteLine($"\n{purpose}");
            foreach (var command in commands)
                output.WriteLine($"  {command.Name.PadRight(width)}  {Summary(command)}");
        }
        output.WriteLine($"\n{root.Description[(root.Description.IndexOf("\n\n", StringComparison.Ordinal) + 2)..]}");
        output.WriteLine("\nskep COMMAND --help explains a command. All of them find the cluster as docker does: -H, DOCKER_HOST, or the docker context.");
        return 0;
    }

    /// <summary>The first sentence of the description.</summary>
    private static string Summary(Command command)
    {
        var text = command.Description!.ReplaceLineEndings(" ");
        var end = text.IndexOf(". ", StringComparison.Ordinal);
        return (end < 0 ? text : text[..end]).TrimEnd('.');
    }
}
