using System.CommandLine;
using System.Text.Json.Nodes;
using Skep.Client;
using Skep.Operations;

namespace Skep.Cli.Automation;

/// <summary>skep cluster packing shows or sets whether the scheduler fills nodes.</summary>
internal static class PackingCommand
{
    public static Command Create(Option<string?> host)
    {
        var setting = new Argument<string?>("SETTING")
        {
            Description = "on or off (default: show the setting)",
            Arity = ArgumentArity.ZeroOrOne,
        }.AcceptOnlyFromAmong("on", "off");
        var json = CommonOptions.Json();
        return new Command("packing", """
            Fill nodes instead of spreading tasks, so that fewer machines are needed. It applies to tasks that reserve
            CPU or memory. A service's first three replicas still go to different nodes and sites.

            Examples:
              skep cluster packing on
              skep cluster rebalance        pack the running tasks too
            """) { setting, json }.Does(async (arguments, cancellation) =>
        {
            using var api = DockerApi.Connect(arguments.GetValue(host));
            await ClusterSettings.RequireSkepAsync(api, cancellation);
            if (arguments.GetValue(setting) is { } wanted)
                await ClusterSettings.SetAsync(api, Wire.AutomationLabels.Packing, wanted == "on", cancellation);
            var isOn = ClusterSettings.IsSet(await api.Swarm.GetAsync(cancellation), Wire.AutomationLabels.Packing);
            CommonOptions.TextOutput(arguments.GetValue(json)).WriteLine(
                (isOn ? "Packing is on: new tasks with reservations fill nodes." : "Packing is off: new tasks are spread.")
                + (arguments.GetValue(setting) is null ? "" : " To move the running ones: skep cluster rebalance"));
            if (arguments.GetValue(json))
                Console.WriteLine(new JsonObject { ["packing"] = isOn }.ToJsonString());
        });
    }
}
