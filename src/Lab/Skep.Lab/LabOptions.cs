using System.CommandLine;
using System.CommandLine.Parsing;

namespace Skep.Lab;

/// <summary>The lab's forms of skep's common options. Its durations may be fractions of a second.</summary>
internal static class LabOptions
{
    public static Option<bool> Json() => new("--json") { Description = "Print the result as JSON" };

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
