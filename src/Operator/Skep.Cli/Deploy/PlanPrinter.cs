using Skep.Planning;
using Skep.Stacks.Engine;

namespace Skep.Cli.Deploy;

/// <summary>Prints what the deployment engine reports.</summary>
internal sealed class PlanPrinter(TextWriter output) : IDeployProgress
{
    private readonly DeployProgress _progress = new(output.WriteLine);

    /// <summary>Lines that follow a plan, about what the command does besides.</summary>
    public Func<DeployPlan, IEnumerable<string>> MoreLines { get; init; } = _ => [];

    public void Planned(DeployPlan plan)
    {
        foreach (var line in PlanText.Lines(plan).Concat(plan.Refusals.Any() ? [] : MoreLines(plan)))
            _progress.Tell(line);
    }

    public void Report(string line) => _progress.Tell(line);

    public void Waiting(string line) => _progress.Show(line);
}
