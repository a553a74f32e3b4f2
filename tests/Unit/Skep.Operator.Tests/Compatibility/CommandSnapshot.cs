using System.CommandLine;
using System.CommandLine.Parsing;

namespace Skep.UnitTests.Compatibility;

/// <summary>
/// A program's commands as lines of text: "COMMAND | WHAT | SHAPE". Every spelling of a command has its own lines, so
/// it does not matter whether an old spelling survives as an alias or as a hidden command.
/// </summary>
internal static class CommandSnapshot
{
    private const string Separator = " | ";

    public static IEnumerable<string> Of(string program, RootCommand root) => Lines(program, root, inherited: []);

    /// <summary>Gives the line's words to the parser, and compares what it finds with the line.</summary>
    /// <returns>Null if the line still holds.</returns>
    public static string? Difference(RootCommand root, string line)
    {
        var columns = line.Split(Separator);
        var (words, what, shape) = (columns[0].Split(' ')[1..], columns[1], columns[2]);
        var parsed = root.Parse(words);
        if (parsed.Tokens.Count(token => token.Type == TokenType.Command) != words.Length)
            return "the command is gone";
        var command = parsed.CommandResult.Command;
        return what.Split(' ') switch
        {
            ["command"] => CommandDifference(command, shape),
            ["argument", var position] => Compare(shape, command.Arguments.Where((_, i) => $"{i + 1}" == position).Select(Shape)),
            _ => what.Split(' ').Select(flag => Compare(shape, Resolve(root, words, flag).Select(Shape), mayRelax: false)).FirstOrDefault(found => found is not null),
        };
    }

    private static IEnumerable<string> Lines(string path, Command command, IReadOnlyList<Option> inherited)
    {
        yield return Line("command", Shape(command));
        foreach (var (index, argument) in command.Arguments.Index())
            yield return Line($"argument {index + 1}", Shape(argument));
        foreach (var options in command.Options.UnionBy(inherited, option => option.Name).GroupBy(Shape))
            yield return Line(string.Join(' ', options.SelectMany(option => option.Aliases.Prepend(option.Name))), options.Key);

        List<Option> recursive = [.. command.Options.Where(option => option.Recursive), .. inherited];
        var below = command.Subcommands.SelectMany(inner => inner.Aliases.Prepend(inner.Name).SelectMany(name => Lines($"{path} {name}", inner, recursive)));
        foreach (var line in below)
            yield return line;

        string Line(string what, string shape) => string.Join(Separator, path, what, shape);
    }

    private static IEnumerable<Option> Resolve(RootCommand root, string[] words, string flag)
    {
        for (SymbolResult? result = root.Parse([.. words, flag]).CommandResult; result is CommandResult command; result = result.Parent)
        {
            foreach (var option in command.Children.OfType<OptionResult>().Where(option => option.IdentifierToken?.Value == flag))
                yield return option.Option;
        }
    }

    /// <summary>A group may gain an action. A command that ran must still run, and must not demand more input.</summary>
    private static string? CommandDifference(Command command, string shape) => shape == "group" ? null : Compare(shape, [Shape(command)]);

    private static string? Compare(string expected, IEnumerable<string> found, bool mayRelax = true) => found.FirstOrDefault() switch
    {
        null => "it is gone",
        var shape when expected.Split(' ').Any(part => !shape.Split(' ').Any(now => now == part || (mayRelax && IsRelaxed(part, now)))) => $"it is now: {shape}",
        _ => null,
    };

    /// <summary>A required argument may become optional.</summary>
    private static bool IsRelaxed(string released, string now) =>
        (released, now) is ("requires=1", "requires=0") or ("1..1", "0..1");

    private static string Shape(Command command)
    {
        var required = command.Arguments.Count(argument => argument.Arity.MinimumNumberOfValues > 0 && !argument.HasDefaultValue)
            + command.Options.Count(option => option.Required && !option.HasDefaultValue);
        return command.Action is null && command.Subcommands.Count > 0 ? "group" : $"requires={required}";
    }

    private static string Shape(Argument argument) => Shape(argument.ValueType, argument.Arity);

    private static string Shape(Option option) =>
        Shape(option.ValueType, option.Arity) + (option.AllowMultipleArgumentsPerToken ? " several-values-per-flag" : "");

    /// <summary>An enum is described by its values, since users never see its name. It may gain more.</summary>
    private static string Shape(Type type, ArgumentArity arity)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        var name = type.IsEnum ? $"enum {string.Join(' ', Enum.GetNames(type))}" : type.Name;
        var maximum = arity.MaximumNumberOfValues == ArgumentArity.ZeroOrMore.MaximumNumberOfValues ? "*" : $"{arity.MaximumNumberOfValues}";
        return $"{arity.MinimumNumberOfValues}..{maximum} {name}";
    }
}
