using Skep.Planning;

namespace Skep.Stacks.Engine;

/// <summary>Reports a deployment as plain lines. What it waits for is reported every few seconds at most.</summary>
public sealed class LineProgress(Action<string> write) : IDeployProgress
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private string _waitingFor = "";
    private long _writtenAt = TimeProvider.System.GetTimestamp();

    public void Planned(DeployPlan plan)
    {
        foreach (var line in PlanText.Lines(plan))
            Report(line);
    }

    public void Report(string line)
    {
        write(line);
        _writtenAt = TimeProvider.System.GetTimestamp();
    }

    public void Waiting(string line)
    {
        if (line != _waitingFor && TimeProvider.System.GetElapsedTime(_writtenAt) > Interval)
            Report(_waitingFor = line);
    }
}
