using System.CommandLine;

namespace Skep.Cli;

/// <summary>--dry-run and --yes, for a command that prints its plan and then asks for confirmation.</summary>
internal sealed class Confirmation(params string[] dryRunAliases)
{
    public Option<bool> DryRun { get; } = CommonOptions.DryRun(dryRunAliases);

    public Option<bool> Yes { get; } = CommonOptions.Yes();

    /// <summary>Ends the output of a dry run. It goes to stderr, so that stdout can be JSON.</summary>
    public static void ReportDryRun() => Console.Error.WriteLine("Dry run: nothing was changed.");
}
