using System.CommandLine;
using Skep.Cli;
using Skep.Cli.Containers;
using Skep.Cli.Machines;

if (DockerCommand.Is(args))
    return await DockerCommand.RunAsync(args, CancellationToken.None);
// An interrupted command gets time to clean up, such as the processes and the network of a lab experiment.
return await ExecCommand.Parse(SkepCommand.Create(), args).InvokeAsync(new InvocationConfiguration { ProcessTerminationTimeout = TimeSpan.FromSeconds(20) });
