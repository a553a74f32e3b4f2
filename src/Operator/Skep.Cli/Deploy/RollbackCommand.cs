using System.CommandLine;
using System.Globalization;
using Skep.Client;
using Skep.Compose;
using Skep.Docker.Types;

namespace Skep.Cli.Deploy;

/// <summary>skep rollback gives a project the settings that it had before its last deployment.</summary>
internal static class RollbackCommand
{
    public static Command Create(Option<string?> host)
    {
        var name = new Argument<string>("PROJECT") { Description = "Project name, as shown by 'docker stack ls'" };
        var yes = CommonOptions.Yes();
        var command = new Command("rollback", """
            Roll back a project's last deployment. The services that it changed return to their previous specs.

            Example:
              skep rollback shop
            """) { name, yes };
        command.SetAction((arguments, cancellation) => CommandException.GuardAsync(async () =>
        {
            using var api = DockerApi.Connect(arguments.GetValue(host));
            var project = new ClusterProject(api, arguments.GetValue(name)!);
            var services = await project.ServicesAsync(cancellation);
            if (services.Count == 0)
                throw new CommandException($"there is no project {arguments.GetValue(name)}. See: docker stack ls");
            var last = services.Max(DeployedAt);
            var changed = services.Where(service => DeployedAt(service) == last).ToList();
            var former = changed.Where(service => service.PreviousSpec is not null).ToList();
            if (former.Count == 0)
                throw new CommandException("nothing can be taken back: its services are as they were made");
            foreach (var service in former)
                Console.WriteLine($"roll back  {service.Spec.Name}");
            foreach (var service in changed.Except(former))
                Console.WriteLine($"note: {service.Spec.Name} is new since then, and stays");
            if (!arguments.GetValue(yes))
                DeployCommand.Confirm();
            foreach (var service in former)
                await project.RollBackAsync(service, cancellation);
            Console.WriteLine("The services change now. See: skep status");
        }));
        return command;
    }

    private static long DeployedAt(Service service) => long.TryParse(service.Spec.Labels?.GetValueOrDefault(Labels.Deployed), NumberStyles.None, CultureInfo.InvariantCulture, out var time) ? time : 0;
}
