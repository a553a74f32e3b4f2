using System.CommandLine;
using System.Text.Json;
using Skep.Cli.Containers;
using Skep.Client;
using Skep.Client.View;
using Skep.View;

namespace Skep.Cli;

/// <summary>skep why SERVICE says in words why tasks do not run, and what helps.</summary>
internal static class WhyCommand
{
    public static Command Create(Option<string?> host)
    {
        var service = new Argument<string>("SERVICE|TASK") { Description = "Service (web) or task (web.2)" };
        var json = CommonOptions.Json();
        return new Command("why", """
            Explain why a service or task is not running. For a pending task it shows what each node lacks, and for a
            failed one its last output. Stock managers give less detail.

            Examples:
              skep why web
              skep why db.1
            """) { service, json }.Does(async (arguments, cancellation) =>
        {
            using var api = DockerApi.Connect(arguments.GetValue(host));
            var choice = await TaskChoice.FindAsync(api, arguments.GetValue(service)!, cancellation);
            if (!choice.IsService && choice.Tasks.Count == 0)
                throw new CommandException($"{choice.ServiceName} has no task '{choice.Name}'. See: docker service ps {choice.ServiceName}");
            var view = await ClusterViews.OpenAsync(api, cancellation);
            var reasons = await view.WhyAsync(choice.ServiceId, choice.IsService ? "" : choice.Tasks[0].Name, cancellation);
            if (arguments.GetValue(json))
            {
                Console.WriteLine(JsonSerializer.Serialize(reasons, ViewJson.Default.IReadOnlyListTrouble));
                return;
            }
            foreach (var reason in reasons)
            {
                Console.WriteLine(reason.TextAt(DateTimeOffset.UtcNow));
                foreach (var line in reason.LastWords ?? [])
                    Console.WriteLine($"    {line}");
                if (reason.Remedy.Length > 0)
                    Console.WriteLine($"  -> {reason.Remedy}");
            }
        });
    }
}
