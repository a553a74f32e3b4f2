using System.CommandLine;
using Skep.Client;
using Skep.View;

namespace Skep.Cli;

/// <summary>skep name gives the cluster a name and a colour, which the page and skep top show.</summary>
internal static class NameCommand
{
    public static Command Create(Option<string?> host)
    {
        var name = new Argument<string?>("NAME") { Description = "What people call it; \"\" for no name. Left out: say the present one", Arity = ArgumentArity.ZeroOrOne };
        var colour = new Option<string?>("--colour", "--color") { Description = "The colour that it is shown in", HelpName = string.Join('|', ClusterName.Colours) };
        colour.AcceptOnlyFromAmong([.. ClusterName.Colours]);
        return new Command("name", """
            Give the cluster a name, and a colour if you like. Both stand in the dashboard, in its tab and in skep top, also in the question before a change.
            So production never looks like test. The swarm keeps them as its labels, with stock managers too.

            Examples:
              skep name production --colour red
              skep name
            """) { name, colour }.Does(async (arguments, cancellation) =>
        {
            using var api = DockerApi.Connect(arguments.GetValue(host));
            if (arguments.GetValue(name) is { } text)
                await api.UpdateAsync<Types.ClusterSpec>("/swarm", spec => ((spec.Labels ??= [])[ClusterName.TextLabel], spec.Labels[ClusterName.ColourLabel]) = (text, arguments.GetValue(colour) ?? ""), cancellation);
            else if (arguments.GetValue(colour) is not null)
                throw new CommandException("give the name too, as in: skep name production --colour red");
            var present = ClusterName.Of((await api.ReadAsync<Types.Swarm>("/swarm", cancellation)).Spec.Labels);
            Console.WriteLine(present.Text.Length == 0 ? "The cluster has no name." : present.Colour.Length == 0 ? present.Text : $"{present.Text} ({present.Colour})");
        });
    }
}
