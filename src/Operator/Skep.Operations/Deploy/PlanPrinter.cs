using Skep.Planning;
using Skep.Stacks.Engine;

namespace Skep.Operations.Deploy;

/// <summary>Prints what the deployment engine reports.</summary>
public sealed class PlanPrinter : IDeployProgress
{
    private readonly Action<string> _report;
    private readonly Action<string> _waiting;

    public PlanPrinter(OperationContext context)
    {
        var status = context.NewStatusLine();
        (_report, _waiting) = (status.Report, status.Show);
    }

    /// <summary>For a reader that is no terminal. It hears of a wait only when that changes.</summary>
    public PlanPrinter(Action<string> report)
    {
        var last = "";
        void Waiting(string line)
        {
            if (line != last)
                report(last = line);
        }
        (_report, _waiting) = (report, Waiting);
    }

    /// <summary>Lines that follow a plan, about what the command does besides.</summary>
    public Func<DeployPlan, IEnumerable<string>> MoreLines { get; init; } = _ => [];

    public void Planned(DeployPlan plan)
    {
        foreach (var line in PlanText.Lines(plan).Concat(plan.Refusals.Any() ? [] : MoreLines(plan)))
            _report(line);
    }

    public void Report(string line) => _report(line);

    public void Waiting(string line) => _waiting(line);
}
