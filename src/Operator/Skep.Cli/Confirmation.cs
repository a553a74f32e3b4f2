using System.CommandLine;

namespace Skep.Cli;

/// <summary>--dry-run and --yes, for a command that prints its plan and then asks for confirmation.</summary>
internal sealed class Confirmation(params string[] dryRunAliases)
{
    public Option<bool> DryRun { get; } = CommonOptions.DryRun(dryRunAliases);

    public Option<bool> Yes { get; } = CommonOptions.Yes();

    /// <summary>Ends the output of a dry run. It goes to stderr, so that stdout can be JSON.</summary>
    public static void ReportDryRun() => Console.Error.WriteLine("Dry run: nothing was changed.");

    public bool IsDryRun(ParseResult arguments) => arguments.GetValue(DryRun);

    /// <summary>Call it after printing the plan, and before the first change.</summary>
    /// <param name="asks">False if the plan is harmless, and needs no confirmation.</param>
    /// <returns>False in a dry run.</returns>
    /// <exception cref="Client.CommandException">The user declines, or cannot be asked.</exception>
    public bool Proceed(ParseResult arguments, bool asks = true)
    {
        if (IsDryRun(arguments))
        {
            ReportDryRun();
            return false;
        }
        if (asks && !arguments.GetValue(Yes))
            Agreement.Ask();
        return true;
    }
}
