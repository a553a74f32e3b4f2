using System.CommandLine;
using Skep.Client;
using Skep.Operations.Clusters;

namespace Skep.Cli.Hosts;

/// <summary>skep up HOST… makes bare hosts a cluster, or adds them to the one in cluster.yaml.</summary>
internal static class UpCommand
{
    public static Command Create()
    {
        var hosts = new Argument<string[]>("HOST") { Description = "[USER@]HOST[:PORT], or a range such as root@node[1:40]", Arity = ArgumentArity.OneOrMore };
        var managers = new Option<int?>("--managers")
        {
            Description =
                $"Number of managers, taken from the first hosts (default: {UpOperation.UsualManagers}, or 1 with fewer hosts)",
            HelpName = "count",
        };
        var name = new Option<string>("--name")
        {
            Description = "Name of a new cluster and its Docker context",
            DefaultValueFactory = _ => "swarm",
        };
        var stock = new Option<bool>("--stock") { Description = "Use stock Swarm managers instead of skepd" };
        var source = new Option<string?>("--engine-source")
        {
            Description = "Where hosts get Docker Engine: distribution (default), docker for Docker's repository, or a mirror's URL",
            HelpName = "source",
        };
        var network = new NetworkOptions();
        var common = new HostOptions();
        var command = new Command("up", """
            Create a cluster over ssh, or add hosts to one. It installs Docker Engine where it is missing, and skepd
            on the managers, and records the hosts in cluster.yaml. It is safe to run again.

            Examples:
              skep up root@10.0.0.1 root@10.0.0.2 root@10.0.0.3     three managers, which run containers too
              skep up root@m[1:3] admin@node[1:40]                  three managers and forty workers
              skep up --wireguard root@192.0.2.[1:3]                rented servers with public addresses
              skep up admin@node41                                  one more worker, later
            """) { hosts, managers, name, stock, source, network.WireGuard, network.Firewall, network.OpenPorts };
        common.AddTo(command);
        return command.Does(async (arguments, cancellation) =>
        {
            var options = common.RequestOf(arguments, arguments.GetValue(common.File));
            var mayAsk = !Console.IsInputRedirected && !Console.IsErrorRedirected
                && !Array.Exists([stock, common.Yes, common.Json, common.DryRun], arguments.GetValue);
            var request = new UpRequest(options, [.. arguments.GetValue(hosts)!.SelectMany(HostPattern.Expand)])
            {
                Name = arguments.GetValue(name)!,
                Managers = arguments.GetValue(managers),
                HasStockManagers = arguments.GetValue(stock),
                EngineSource = arguments.GetValue(source),
                Network = network.Of(arguments),
                OfferMesh = mayAsk ? NetworkOptions.OfferMesh : null,
            };
            ApplyOutput.Finish(arguments, options, await UpOperation.RunAsync(arguments.Context(), request, cancellation));
        });
    }
}
