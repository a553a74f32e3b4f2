using System.CommandLine;
using System.CommandLine.Parsing;
using Skep.Client;

namespace Skep.Cli;

/// <summary>The options that mean the same in every command.</summary>
internal static class CommonOptions
{
    /// <summary>The placeholder that help shows for the value of a duration option.</summary>
    public const string DurationValue = "duration";

    /// <summary>The longest wait that .NET's timers accept.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(uint.MaxValue - 1);

    public static Option<bool> DryRun(params string[] aliases) =>
        new("--dry-run", aliases) { Description = "Show what would happen, without changing anything" };

    public static Option<bool> Yes() => new("--yes", "-y") { Description = "Do not ask for confirmation" };

    /// <summary>With it, stdout carries only JSON. Progress goes to stderr.</summary>
    public static Option<bool> Json() => new("--json") { Description = "Print the result as JSON" };

    /// <summary>Whether the option is on the command line, as opposed to having its default.</summary>
    public static bool IsGiven(this ParseResult arguments, Option option) => arguments.GetResult(option) is { Implicit: false };

    /// <summary>Where a command with --json prints its text.</summary>
    public static TextWriter TextOutput(bool asJson) => asJson ? Console.Error : Console.Out;

    /// <summary>A duration, rounded up to whole seconds. A bare number is seconds.</summary>
    public static Option<int> Seconds(string name, string description, int defaultSeconds) => new(name)
    {
        Description = description,
        HelpName = DurationValue,
        DefaultValueFactory = _ => defaultSeconds,
        CustomParser = result => ParseSeconds(name, result),
    };

    /// <summary>A duration of whole days. A bare number is days.</summary>
    public static Option<int> Days(string name, string description, int defaultDays) => new(name)
    {
        Description = description,
        DefaultValueFactory = _ => defaultDays,
        CustomParser = result =>
        {
            var text = result.Tokens[0].Value;
            if (Durations.TryParse(text, out var duration, bareUnit: "d") && duration == TimeSpan.FromDays(duration.Days))
                return duration.Days;
            result.AddError($"invalid duration '{text}' for {name}: use whole days, such as 30 or 30d");
            return 0;
        },
    };

    private static int ParseSeconds(string name, ArgumentResult result)
    {
        var text = result.Tokens[0].Value;
        if (Durations.TryParse(text, out var duration))
            return (int)Math.Ceiling(Math.Min(duration.TotalSeconds, Math.Floor(MaxWait.TotalSeconds)));
        result.AddError(Durations.Invalid(name, text));
        return 0;
    }
}
