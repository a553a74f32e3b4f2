using System.CommandLine;
using Skep.Client;
using Skep.Hosts;
using Skep.Hosts.Network;

namespace Skep.Cli.Hosts;

/// <summary>skep up HOST… makes bare hosts a cluster, or adds them to the one in cluster.yaml.</summary>
internal static class UpCommand
{
    private const int UsualManagers = 3;

    public static Command Create()
    {
        var hosts = new Argument<string[]>("HOST") { Description = "[USER@]HOST[:PORT], or a range such as root@node[1:40]", Arity = ArgumentArity.OneOrMore };
        var managers = new Option<int?>("--managers")
        {
            Description =
                $"Number of managers, taken from the first hosts (default: {UsualManagers}, or 1 with fewer hosts)",
            HelpName = "count",
        };
        var name = new Option<string>("--name")
        {
            Description = "Name of a new cluster and its Docker context",
            DefaultValueFactory = _ => "swarm",
        };
        var stock = new Option<bool>("--stock") { Description = "Use stock Swarm managers instead of skepd" };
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
            """) { hosts, managers, name, stock, network.WireGuard, network.Firewall };
        common.AddTo(command);
        return command.Does(async (arguments, cancellation) =>
        {
            var targets = arguments.GetValue(hosts)!.SelectMany(HostPattern.Expand).ToHashSet();
            var file = arguments.GetValue(common.File)!;
            var present = File.Exists(file) ? ClusterFile.Open(file) : null;
            var added = Roles(present, targets, arguments.GetValue(managers));
            var keys = network.Given(arguments);
            if (present is null)
            {
                using var ssh = common.Ssh.Connect(arguments, identity: null, acceptsNewHosts: false);
                if (arguments.GetValue(managers) is null)
                    added = await PresentRoles.KeepAsync(added, ssh, cancellation);
                if (!keys.ContainsKey("wireguard") && await PublicAddresses.FindInNewClusterAsync(added, ssh, cancellation) is { } exposed)
                    NetworkOptions.Propose(keys, exposed, mayAsk: !Array.Exists([stock, common.Yes, common.Json, common.DryRun], arguments.GetValue));
            }
            string WithKeys(string text) => keys.Aggregate(text, NetworkOptions.Set);
            var empty = ClusterFile.Write(new ClusterSpec { Name = arguments.GetValue(name)!, HasStockManagers = arguments.GetValue(stock) });
            var spec = ClusterFile.Parse(WithKeys(present is null ? empty : ClusterFile.Read(file)), file, Environment.GetEnvironmentVariable);
            spec = spec with { Hosts = [.. spec.Hosts, .. added] };
            await new HostRun(arguments, common, spec, file)
            {
                Edit = (text, answered) => ClusterFile.Add(WithKeys(text ?? empty), added.Where(host => answered.Contains(host.Target))),
                Retry = failed => Retry(spec, targets, File.Exists(file) ? failed.ToHashSet() : null) + (File.Exists(file) ? "" : NetworkOptions.Words(keys)),
            }.MakeAsync(all => all.Hosts.Where(host => targets.Contains(host.Target)), cancellation);
        });
    }

    /// <param name="failed">Null if there is no cluster. Then there is no file either, and the next run needs all hosts.</param>
    private static string Retry(ClusterSpec spec, IEnumerable<SshTarget> targets, HashSet<SshTarget>? failed)
    {
        var managers = failed is null || spec.Managers.Any(host => failed.Contains(host.Target)) ? $" --managers {spec.Managers.Count()}" : "";
        return $"skep up {string.Join(' ', (failed ?? targets).Take(50))}{managers}{(failed is null ? $" --name {spec.Name}{(spec.HasStockManagers ? " --stock" : "")}" : "")}";
    }

    /// <summary>The hosts that are not in the file yet, with their roles.</summary>
    internal static List<HostSpec> Roles(ClusterSpec? present, IEnumerable<SshTarget> targets, int? wanted)
    {
        var known = present?.Hosts.Select(host => host.Target).ToHashSet() ?? [];
        var added = targets.Where(target => !known.Contains(target)).ToList();
        if (wanted is { } count && (count < 1 || count > known.Count + added.Count))
            throw new CommandException(
                $"invalid --managers {count}: it must be between 1 and the number of hosts ({known.Count + added.Count})");
        var managers = present?.Managers.Count() ?? 0;
        // A cluster to which hosts are added keeps its managers. Who names all hosts again wants what these hosts would have become together.
        var isWhole = known.IsSubsetOf(targets);
        var usual = known.Count + added.Count >= UsualManagers ? UsualManagers : 1;
        var missing = (wanted ?? (isWhole ? Math.Max(usual, managers) : managers)) - managers;
        if (wanted is not null && (missing < 0 || missing > added.Count))
            throw new CommandException(
                $"cluster.yaml has {managers} manager{(managers == 1 ? "" : "s")}, and the new hosts cannot bring that "
                + $"to {wanted}. Edit the roles there, then run: skep apply");
        return [.. added.Select((target, index) => new HostSpec(target, index < missing ? HostRole.Manager : HostRole.Worker))];
    }
}
