using System.CommandLine;
using System.Text.Json.Nodes;
using Skep.Cli.Deploy;
using Skep.Client;
using Skep.Docker;
using Skep.Stacks.Engine;
using Skep.Stacks.Records;

namespace Skep.Cli.Volumes;

/// <summary>skep volume forget drops the record of where a volume's data is.</summary>
internal static class ForgetCommand
{
    public static Command Create(Option<string?> host)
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
            var (volume, output) = (arguments.GetValue(name)!, CommonOptions.TextOutput(arguments.GetValue(json)));
            using var api = DockerApi.Connect(arguments.GetValue(host));
            var store = new VolumeRecordStore(api);
            async Task<VolumeRecord> ReadAsync() => (await store.ReadAllAsync(cancellation)).GetValueOrDefault(volume)
                ?? throw new CommandException($"the volume {volume} has no record. See: skep volume ls");

            var record = await ReadAsync();
            output.WriteLine(
                $"forget  {volume}  is on {record.Hostname}. Without the record, a service may start on another node with an empty volume");
            if (confirmation.Proceed(arguments))
            {
                await using var leases = new Leases(new(api, TimeProvider.System, new PlanPrinter(output)), "skep volume forget");
                await leases.LockVolumesAsync([volume], DeployOptions.DefaultTimeout, cancellation);
                if (await ReadAsync() != record)
                    throw new CommandException($"{volume} has moved meanwhile, and its record was kept");
                await store.WriteAsync(volume, record: null, cancellation);
                output.WriteLine($"Dropped the record of {volume}. Its data is still on {record.Hostname}.");
            }
            if (arguments.GetValue(json))
                Console.WriteLine(new JsonObject { ["volume"] = volume, ["node"] = record.Hostname }.ToJsonString());
        });
    }
}
