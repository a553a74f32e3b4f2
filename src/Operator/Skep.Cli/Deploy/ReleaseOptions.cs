using System.CommandLine;
using Skep.Planning;
using Skep.Stacks.Engine;

namespace Skep.Cli.Deploy;

/// <summary>The options that skep deploy and skep rollback share.</summary>
internal sealed class ReleaseOptions(params string[] dryRunAliases)
{
    public Confirmation Confirmation { get; } = new(dryRunAliases);

    public Option<bool> Json { get; } = CommonOptions.Json();

    public Option<int> Timeout { get; } = CommonOptions.Seconds(
        "--timeout", "How long to wait for each service to become ready", (int)DeployOptions.DefaultTimeout.TotalSeconds);

    public Option<string[]> Abandon { get; } = new(PlanOptions.AbandonOption)
    {
        Description =
            "Allow services to leave this volume's data behind, for an empty volume or another copy. The data is not deleted",
        HelpName = "volume",
    };

    private Option<bool> NoRouteCheck { get; } =
        new(DeployOptions.NoRouteCheckOption) { Description = "Keep the release even if most requests to one of its routes now fail" };

    public IEnumerable<Option> All => [Confirmation.DryRun, Confirmation.Yes, Json, Timeout, Abandon, NoRouteCheck];

    public DeployOptions Of(ParseResult arguments) => new()
    {
        IsDryRun = arguments.IsDryRun(),
        ChecksRoutes = !arguments.GetValue(NoRouteCheck),
        Timeout = TimeSpan.FromSeconds(arguments.GetValue(Timeout)),
        AbandonedVolumes = (arguments.GetValue(Abandon) ?? []).ToHashSet(),
    };
}
