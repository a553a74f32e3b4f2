using System.CommandLine;
using Skep.Lab.Cloud;
using Skep.Lab.Experiments;
using Skep.Lab.Sites;

namespace Skep.Lab;

/// <summary><c>skep lab</c>: whole experiments, and the simulated engines that they use.</summary>
public static class LabCommand
{
    public static Command Create()
    {
        var command = new Command("lab", "Run scale experiments with simulated engines. Example: skep lab swarm2k --help") { AgentsCommand.Create(), CloudCommand.Create() };
        foreach (var experiment in ExperimentCommand.CreateAll())
            command.Add(experiment);
        command.Add(new SitesCommand().Create());
        return command;
    }
}
