using System.CommandLine;
using Skep.Client;
using Skep.Images;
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

    public IEnumerable<Option> All => [Confirmation.DryRun, Confirmation.Yes, Json, Timeout, Abandon];

    /// <summary>The engine for a cluster. It takes the built-in registry's credentials from the cluster.</summary>
    /// <summary>Its releases name the user of the certificate or token, if there is one.</summary>
    public static async Task<DeployEngine> EngineOfAsync(DockerApi api, StoreService store, IDeployProgress progress, CancellationToken cancellation)
    {
        var context = Projects.ProjectContext.Of(api, store, progress);
        var user = (await api.FindSkepdAsync(cancellation))?.Details?.GetValueOrDefault("User");
        return new(user is null ? context : context with { User = $"{user}@{Environment.MachineName}" });
    }

    public DeployOptions Of(ParseResult arguments) => new()
    {
        IsDryRun = Confirmation.IsDryRun(arguments),
        Timeout = TimeSpan.FromSeconds(arguments.GetValue(Timeout)),
        AbandonedVolumes = (arguments.GetValue(Abandon) ?? []).ToHashSet(),
        Approve = (plan, _) =>
        {
            Confirmation.Proceed(arguments, asks: !plan.IsEmpty);
            return Task.CompletedTask;
        },
    };
}
