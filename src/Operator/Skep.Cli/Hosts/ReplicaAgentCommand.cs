using System.CommandLine;
using Skep.Client;
using Skep.Replicas;

namespace Skep.Cli.Hosts;

internal static class ReplicaAgentCommand
{
    public static Command Create()
    {
        var root = new Argument<string>("docker-root") { Description = "The engine's data root" };
        var command = new Command("replica-agent", "Look after this host's replicated volumes. Run by systemd.") { root };
        command.Hidden = true;
        return command.Does(async (arguments, cancellation) =>
        {
            if (!OperatingSystem.IsLinux())
                throw new CommandException("replicated volumes need Linux");
            using var service = new ReplicaService(arguments.GetRequiredValue(root), TimeProvider.System);
            await service.RunAsync(cancellation);
        });
    }
}
