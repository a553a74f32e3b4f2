using System.CommandLine;
using System.CommandLine.Parsing;

namespace Skep.Capacity;

/// <summary>Options with a range, and durations that may be fractions of a second.</summary>
internal static class NumberOptions
{
    public static Option<double> Seconds(string name, string description, double defaultSeconds) => new(name)
    {
        Description = description,
        HelpName = "duration",
        DefaultValueFactory = _ => defaultSeconds,
        CustomParser = result => Parse(name, result, inMilliseconds: false),
    };

    public static Option<double?> OptionalDuration(string name, string description, bool inMilliseconds = false) => new(name)
    {
        Description = description,
        HelpName = "duration",
        CustomParser = result => Parse(name, result, inMilliseconds),
    };

    /// <exception cref="CommandException">The value is out of range.</exception>
    public static T Within<T>(string option, T value, T least, T most) where T : IComparable<T> =>
        value.CompareTo(least) >= 0 && value.CompareTo(most) <= 0 ? value : throw new CommandException($"{option} {value} is not between {least} and {most}");

    /// <summary>A bare number is returned as it is: each command checks its own range.</summary>
    private static double Parse(string name, ArgumentResult result, bool inMilliseconds)
    {
        var text = result.Tokens[0].Value;
        if (double.TryParse(text, CultureInfo.InvariantCulture, out var number))
            return number;
        if (!Durations.TryParse(text, out var duration))
            result.AddError(Durations.Invalid(name, text));
        return inMilliseconds ? duration.TotalMilliseconds : duration.TotalSeconds;
    }
}
