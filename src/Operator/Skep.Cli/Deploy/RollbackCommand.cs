using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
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
        var confirmation = new Confirmation();
        var json = CommonOptions.Json();
        var command = new Command("rollback", """
            Roll back a project's last deployment. The services that it changed return to their previous specs.

            Example:
              skep rollback shop
            """) { name, confirmation.DryRun, confirmation.Yes, json };
        command.SetAction((arguments, cancellation) => CommandException.GuardAsync(async () =>
        {
            using var api = DockerApi.Connect(arguments.GetValue(host));
            var project = new ClusterProject(api, arguments.GetValue(name)!);
            var services = await project.ServicesAsync(cancellation);
            if (services.Count == 0)
                throw new CommandException($"no such project: {arguments.GetValue(name)}. See: docker stack ls");
            var last = services.Max(DeployedAt);
            var changed = services.Where(service => DeployedAt(service) == last).ToList();
            var former = changed.Where(service => service.PreviousSpec is not null).ToList();
            if (former.Count == 0)
                throw new CommandException("nothing to roll back: the last deployment updated no existing service");
            var output = CommonOptions.TextOutput(arguments.GetValue(json));
            foreach (var service in former)
                output.WriteLine($"roll back  {service.Spec.Name}  to its previous spec (image {ImageOf(service.PreviousSpec!)})");
            foreach (var service in changed.Except(former))
                output.WriteLine($"note: {service.Spec.Name} was added by the last deployment, and is not removed");
            if (confirmation.Proceed(arguments))
            {
                foreach (var service in former)
                    await project.RollBackAsync(service, cancellation);
                output.WriteLine("The rollback has started. To follow it: skep status");
            }
            if (arguments.GetValue(json))
                Console.WriteLine(ToJson(arguments.GetValue(name)!, former).ToJsonString());
        }));
        return command;
    }

    /// <summary>The same fields as in the output of skep deploy.</summary>
    private static JsonObject ToJson(string project, IEnumerable<Service> services) => new()
    {
        ["project"] = project,
        ["services"] = new JsonArray([.. services.Select(service => new JsonObject { ["name"] = service.Spec.Name, ["change"] = "update" })]),
    };

    private static string ImageOf(ServiceSpec spec) => View.ImageName.Short(spec.TaskTemplate.ContainerSpec?.Image ?? "");

    private static long DeployedAt(Service service) => long.TryParse(service.Spec.Labels?.GetValueOrDefault(Labels.Deployed), NumberStyles.None, CultureInfo.InvariantCulture, out var time) ? time : 0;
}
