using System.CommandLine;
using System.Text.Json.Nodes;
using Skep.Operations.Data;

namespace Skep.Cli.Volumes;

/// <summary>skep volume forget drops the record of where a volume's data is.</summary>
internal static class ForgetCommand
{
    public static Command Create()
    {
        var name = new Argument<string>("VOLUME") { Description = "Volume name, as shown by 'skep volume ls'" };
        var (confirmation, json) = (new Confirmation(), CommonOptions.Json());
        return new Command("forget", """
            Drop the record of which node has a volume's current data. No data is deleted. The next deployment uses the
            copy that a service runs on, or else asks the nodes.

            Example:
              skep volume forget shop_data
            """) { name, confirmation.DryRun, confirmation.Yes, json }.Does(async (arguments, cancellation) =>
        {
            var record = await VolumeRemovals.ForgetAsync(arguments.Context(), arguments.GetValue(name)!, arguments.IsDryRun(),
                cancellation);
            arguments.Finish(() => new JsonObject { ["volume"] = record.Volume, ["node"] = record.Hostname });
        });
    }
}
