using Skep.Cli.Containers;
using Skep.Client;
using Skep.Planning;
using Skep.Planning.Takeover;
using Skep.Stacks.Engine;
using Skep.Stacks.Takeover;

namespace Skep.Cli.Projects;

/// <summary>What skep deploy needs to take a project over from docker compose. Without Compose, it does nothing.</summary>
internal sealed class TakeoverHook(NodeEngines engines, ComposeTakeover takeover) : IDisposable
{
    /// <summary>What Compose's containers keep outside named volumes.</summary>
    public IReadOnlyList<ComposeData> Data => takeover.Plan.Data;

    /// <inheritdoc cref="DeployOptions.ReplacedNetworks"/>
    public IReadOnlySet<string> ReplacedNetworks => takeover.Plan.ReplacedNetworks;

    /// <param name="deployment">Only its name, networks and named volumes count.</param>
    public static async Task<TakeoverHook> FindAsync(
        DockerApi api, string? host, Deployment deployment, TextWriter output, CancellationToken cancellation)
    {
        var engines = new NodeEngines(api, host, () => new Ssh());
        try
        {
            var context = new DeployContext(api, TimeProvider.System, new LineProgress(output.WriteLine));
            return new(engines, await ComposeTakeover.FindAsync(context, engines, deployment, cancellation));
        }
        catch
        {
            engines.Dispose();
            throw;
        }
    }

    /// <summary>The lines that follow the plan.</summary>
    /// <exception cref="DeployRefusedException">The project cannot be taken over.</exception>
    public IEnumerable<string> Lines(DeployPlan plan)
    {
        var findings = takeover.Plan.Check(plan).ToList();
        return findings.Exists(finding => finding.IsRefusal)
            ? throw new DeployRefusedException(plan with { Findings = findings })
            : [.. takeover.Plan.Lines(), .. findings.Select(finding => $"warning: {finding.Place}: {finding.Text}")];
    }

    /// <inheritdoc cref="ComposeTakeover.StopAsync"/>
    public Task StopAsync(DeployPlan plan, CancellationToken cancellation) => takeover.StopAsync(plan, cancellation);

    /// <inheritdoc cref="ComposeTakeover.DuringAsync"/>
    public Task<DeployPlan> DuringAsync(Func<Task<DeployPlan>> deploy) => takeover.DuringAsync(deploy);

    public void Dispose() => engines.Dispose();
}
