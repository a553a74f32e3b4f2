using System.CommandLine;
using System.CommandLine.Invocation;

namespace Skep.Cli.Help;

/// <summary>Reports a command line that does not parse. The library would bury the error under the whole help.</summary>
internal static class UsageError
{
    /// <summary>Names that differ in more letters are not suggested.</summary>
    private const int MaxTypos = 2;

    /// <returns>False if there is no error to report.</returns>
    public static bool Report(ParseResult parsed, TextWriter errors)
    {
        var command = parsed.CommandResult.Command;
        // For a group without a subcommand, the library's list of commands is the best answer.
        if (parsed.Action is not ParseErrorAction || (!CommandHelp.IsRunnable(command) && parsed.UnmatchedTokens.Count == 0 && parsed.Errors.Count == 1))
            return false;
        var call = TerminalHelp.CallOf(parsed);
        var messages = parsed.UnmatchedTokens is [var word, ..]
            ? [Unknown(command, call, word)]
            : parsed.Errors.Select(error => Describe(error, command)).Distinct();
        foreach (var message in messages)
            errors.WriteLine($"skep: {message}");
        errors.WriteLine($"Run '{call} --help' for usage.");
        return true;
    }

    private static string Describe(System.CommandLine.Parsing.ParseError error, Command command) =>
        error.SymbolResult is System.CommandLine.Parsing.ArgumentResult { Tokens.Count: 0, Argument: var argument } && command.Arguments.Contains(argument)
            ? $"missing argument {argument.Name}"
            : error.Message;

    private static string Unknown(Command command, string call, string word)
    {
        if (word.StartsWith('-'))
            return $"unknown option '{word}'{Suggest(word, command.Options.Select(option => option.Name), "")}";
        if (command.Subcommands.Count == 0 || command.Arguments.Count > 0)
            return $"unexpected argument '{word}'";
        var names = command.Subcommands.Where(sub => !sub.Hidden).Select(sub => sub.Name);
        return $"unknown command '{word}'{Suggest(word, names, $"{call} ")}";
    }

    private static string Suggest(string word, IEnumerable<string> names, string prefix) =>
        names.MinBy(name => Distance(word, name)) is { } best && Distance(word, best) <= Math.Min(MaxTypos, word.Length / 2)
            ? $". Did you mean '{prefix}{best}'?"
            : "";

    /// <summary>The Levenshtein distance.</summary>
    private static int Distance(string from, string to)
    {
        var row = Enumerable.Range(0, to.Length + 1).ToArray();
        foreach (var letter in from)
        {
            var diagonal = row[0]++;
            for (var i = 1; i <= to.Length; i++)
            {
                var replaced = diagonal + (letter == to[i - 1] ? 0 : 1);
                diagonal = row[i];
                row[i] = Math.Min(replaced, Math.Min(row[i], row[i - 1]) + 1);
            }
        }
        return row[^1];
    }
}
