using System.CommandLine;
using System.Text.Json.Nodes;
using Skep.Client;
using Skep.Operations.Recovery;

namespace Skep.Cli;

/// <summary>skep restore makes the data directory of a new cluster with one manager, from a backup, a stopped manager's data directory, or a stock manager's swarm directory.</summary>
internal static class RestoreCommand
{
    public static Command Create()
    {
        var file = new Argument<string?>("FILE")
        {
            Description = "File written by skep cluster backup",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var cold = new Option<string?>("--from-data-dir")
        {
            Description = "Restore from the data directory of a stopped skepd, or a copy of it. It is not modified",
        };
        var stock = new Option<string?>("--from-swarm-dir")
        {
            Description =
                "Restore from /var/lib/docker/swarm of a stopped stock manager, or a copy of it. It is not modified",
        };
        var list = new Option<bool>("--list")
        {
            Description = "With --from-swarm-dir: only show what it contains and what is missing",
        };
        var target = new Option<string?>("--data-dir")
        {
            Description = "Data directory to create. It must be empty or missing",
        };
        var advertise = new Option<string?>("--advertise-addr")
        {
            Description =
                "IP[:PORT] of the new manager (default: a former manager's address that this host has, so that engines "
                + "reconnect)",
        };
        var listen = new Option<string?>("--listen-addr")
        {
            Description = "IP[:PORT] to listen on (default: 0.0.0.0 and the advertised port)",
        };
        var recovery = new Option<string?>("--recovery")
        {
            Description = "Used by skep cluster recover: start with automation paused, and write no backups",
            HelpName = "kind",
        };
        var json = CommonOptions.Json();
        var command = new Command("restore", $"""
            Restore a cluster from a backup or a manager's data directory. This works offline, and creates a single
            manager with the same cluster ID, root CA, tokens and objects. A skepd that is running on the data
            directory loads it at once. Engines reconnect if the new manager has an address that they know. Containers
            that the backup does not know are removed, and missing tasks are restarted. The unlock key is read from
            {UnlockKeyInput.Variable}, stdin or a prompt; skepd then starts locked (run 'docker swarm unlock').

            Examples:
              skep cluster restore /var/backups/swarm.skep --data-dir /var/lib/skep
              skep cluster restore swarm.skep --data-dir /var/lib/skep --advertise-addr 192.0.2.20
              skep cluster restore --from-data-dir /mnt/old-disk/var/lib/skep --data-dir /var/lib/skep
              skep cluster restore --from-swarm-dir /mnt/old-disk/var/lib/docker/swarm --list
            """) { file, cold, stock, list, target, advertise, listen, recovery, json };
        command.SetAction((arguments, cancellation) => CommandException.GuardAsync(async () =>
        {
            var source = new StateSource(arguments.GetValue(file), arguments.GetValue(cold), arguments.GetValue(stock));
            if (arguments.GetValue(list))
            {
                StockReport.Print(source is { File: null, DataDirectory: null, SwarmDirectory: { } directory }
                    ? StateRestore.ReadStock(arguments.Context(), directory)
                    : throw new CommandException("--list needs --from-swarm-dir DIR, and no other source"), arguments.GetValue(json));
                return;
            }
            var request = new StateRestoreRequest(
                source, arguments.GetValue(target), arguments.GetValue(advertise), arguments.GetValue(listen),
                    arguments.GetValue(recovery));
            Print(await new StateRestore(arguments.Context(), StockReport.Warn).RunAsync(request, cancellation),
                arguments.GetValue(json));
        }, BackupReport.IsDamage));
        return command;
    }

    private static void Print(RestoredState restored, bool asJson)
    {
        var (target, clusterId, managerId, address, services, nodes, isLocked, isTakenUp) = restored;
        if (asJson)
        {
            Console.WriteLine(new JsonObject
            {
                ["dataDir"] = target,
                ["clusterId"] = clusterId,
                ["managerId"] = managerId,
                ["advertiseAddr"] = address,
                ["services"] = services,
                ["nodes"] = nodes,
                ["locked"] = isLocked,
                ["running"] = isTakenUp,
            }.ToJsonString());
            return;
        }
        Console.WriteLine($"cluster {clusterId} with {Amounts.Say((services, "service"), (nodes, "node"))} restored into {target}");
        Console.WriteLine($"{(isTakenUp ? "skepd manages it now" : $"start it: skepd --data-dir {target}")} (its cluster "
            + $"port: {address}){(isLocked ? "; then: docker swarm unlock" : "")}");
    }
}
