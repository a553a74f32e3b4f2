using System.CommandLine;
using Skep.Cli;
using Skep.Lab.Cloud;
using Skep.Lab.Experiments;
using Skep.Lab.Rehearsing;
using Skep.Lab.Sites;

namespace Skep.Lab;

/// <summary><c>skep lab</c>: whole experiments, and the simulated engines that they use.</summary>
public static class LabCommand
{
    public static Command Create()
    {
        var command = new Command(LabProgram.Command, LabProgram.Description)
        {
            AgentsCommand.Create(), CloudCommand.Create(), RehearseCommand.Create(),
        };
        foreach (var experiment in ExperimentCommand.CreateAll())
            command.Add(experiment);
        command.Add(new SitesCommand().Create());
        return command;
    }
}
