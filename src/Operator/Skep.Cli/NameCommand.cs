using System.CommandLine;
using System.Text.Json.Nodes;
using Skep.Client;
using Skep.Operations;
using Skep.View;

namespace Skep.Cli;

/// <summary>skep name gives the cluster a name and a colour, which the page and skep top show.</summary>
internal static class NameCommand
{
    public static Command Create(Option<string?> host)
    {
        var name = new Argument<string?>("NAME")
        {
            Description = "New name; an empty string removes it (default: show the current name)",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var colour = new Option<string?>("--colour", "--color")
        {
            Description = "Color in which the name is shown",
            HelpName = string.Join('|', ClusterName.Colours),
        };
        colour.AcceptOnlyFromAmong([.. ClusterName.Colours]);
        var json = CommonOptions.Json();
        return new Command("name", """
            Show or set the cluster's display name and color. The dashboard and 'skep top' show them, so that you can tell
            production from test.

            Examples:
              skep cluster name production --color red
              skep cluster name
            """) { name, colour, json }.Does(async (arguments, cancellation) =>
        {
            using var api = DockerApi.Connect(arguments.GetValue(host), retry: RetryPolicy.NoWait);
            if (arguments.GetValue(name) is { } text)
                await ClusterSettings.SetNameAsync(api, text, arguments.GetValue(colour) ?? "", cancellation);
            else if (arguments.GetValue(colour) is not null)
                throw new CommandException("a color needs a name too, such as: skep cluster name production --color red");
            var present = ClusterName.Of((await api.Swarm.GetAsync(cancellation)).Spec.Labels);
            if (arguments.GetValue(json))
            {
                Console.WriteLine(new JsonObject { ["name"] = present.Text, ["colour"] = present.Colour }.ToJsonString());
                return;
            }
            Console.WriteLine(present.Text.Length == 0 ? "The cluster has no display name. To set one: skep cluster name NAME" : present.Colour.Length == 0 ? present.Text : $"{present.Text} ({present.Colour})");
        });
    }
}
