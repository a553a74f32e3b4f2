using Skep.Planning;

namespace Skep.Stacks.Engine;

/// <summary>Reports a deployment as plain lines. What it waits for is reported every few seconds at most.</summary>
public sealed class LineProgress(Action<string> write) : IDeployProgress
{
    private readonly StatusLine _status = new(write, TimeProvider.System);

    public void Planned(DeployPlan plan)
    {
        foreach (var line in PlanText.Lines(plan))
            Report(line);
    }

    public void Report(string line) => _status.Report(line);

    public void Waiting(string line) => _status.Show(line);
}
