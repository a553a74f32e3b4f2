using System.CommandLine;
using Skep.Client;
using Skep.Wrapper;

namespace Skep.Cli.Hosts;

internal static class ApplyGrantCommand
{
    public static Command Create()
    {
        var bundle = new Argument<string>("bundle") { Description = "The container's OCI bundle" };
        var command = new Command("apply-grant", "Give a new container its host access. Used by the runtime wrapper.") { bundle };
        command.Hidden = true;
        return command.Does(arguments =>
        {
            if (!OperatingSystem.IsLinux())
                throw new CommandException("the runtime wrapper needs Linux");
            if (Bundle.ApplyGrant(arguments.GetRequiredValue(bundle))?.Gpus is not null)
                Console.WriteLine("nvidia");
        });
    }
}
