using Skep.Cli;
using Skep.Cli.Containers;
using Skep.Cli.Machines;
using Skep.Client;
using Skep.Work;

OpenFileLimit.Raise();
if (DockerCommand.ArgumentsIn(args) is { } dockerArguments)
    return await DockerCommand.RunAsync(dockerArguments, CancellationToken.None);
var root = SkepCommand.Create();
if (LabProgram.IsCalled(root, args))
    return await CommandException.GuardAsync(() => Task.FromException(LabProgram.Exec(args)));
return await SkepCommand.RunAsync(ExecCommand.Parse(root, args));
