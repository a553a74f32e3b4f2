namespace Skep.Simulation;

/// <summary>The simulator's command line (see ./test simulate); without its word, the tests.</summary>
internal static class Program
{
    public static async Task<int> Main(string[] args) => args switch
    {
        ["simulate", "deployments", .. var rest] => Deployments.SimulateDeployments.Run(rest),
        ["simulate", "day", .. var rest] => Deployments.Lifecycle.SimulateDay.Run(rest),
        ["simulate", .. var rest] => Simulate.Main(rest),
        _ => await Xunit.Runner.InProc.SystemConsole.ConsoleRunner.Run(args),
    };
}
