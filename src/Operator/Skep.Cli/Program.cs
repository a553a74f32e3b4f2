using System.CommandLine;
using Skep.Cli;
using Skep.Cli.Containers;
using Skep.Cli.Help;
using Skep.Cli.Machines;
using Skep.Work;

OpenFileLimit.Raise();
if (DockerCommand.ArgumentsIn(args) is { } dockerArguments)
    return await DockerCommand.RunAsync(dockerArguments, CancellationToken.None);
var parsed = ExecCommand.Parse(SkepCommand.Create(), args);
if (UsageError.Report(parsed, Console.Error))
    return 1;
// An interrupted command gets time to clean up, such as the processes and the network of a lab experiment.
return await parsed.InvokeAsync(new InvocationConfiguration { ProcessTerminationTimeout = TimeSpan.FromSeconds(20) });
