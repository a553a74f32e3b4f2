using System.CommandLine;
using Skep.Client;
using Skep.Docker;
using Skep.Operations.Containers;

namespace Skep.Cli.Containers;

internal static class ExecAgentCommand
{
    public static Command Create() =>
        new Command(ExecAgent.Command, "Pass the managers' connections on to this node's engine. Used inside its container.") { Hidden = true }
            .Does(async (_, cancellation) =>
            {
                using var key = HelperKey.Read(await File.ReadAllTextAsync(HelperKey.Path, cancellation));
                await ServiceProgram.RunAsync(new ExecAgentServer(key).RunAsync, cancellation);
            });
}
