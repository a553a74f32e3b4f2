using System.CommandLine;
using System.Diagnostics;
using System.Net;
using System.Net.NetworkInformation;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Client;
using Skep.Security;
using Skep.Security.Keys;
using Skep.State;
using Skep.Stock;
using Skep.Storage;
using Skep.Storage.Backups;

namespace Skep.Cli;

/// <summary>skep restore makes the data directory of a new cluster with one manager, from a backup, a stopped manager's data directory, or a stock manager's swarm directory.</summary>
internal static class RestoreCommand
{
    private const int DefaultPort = 2377;

    private static readonly TimeSpan TakeUpLimit = TimeSpan.FromSeconds(6);
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(200);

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
        command.SetAction((arguments, cancellation) => CommandException.GuardAsync(() =>
        {
            var source = new Source(arguments.GetValue(file), arguments.GetValue(cold), arguments.GetValue(stock));
            return arguments.GetValue(list)
                ? List(source, arguments.GetValue(json))
                : Run(source, arguments.GetValue(target), arguments.GetValue(advertise), arguments.GetValue(listen),
                    arguments.GetValue(recovery), arguments.GetValue(json), cancellation);
        }, BackupReport.IsDamage));
        return command;
    }

    private static Task List(Source source, bool asJson)
    {
        if (source is not { File: null, DataDirectory: null, SwarmDirectory: { } directory })
            throw new CommandException("--list needs --from-swarm-dir DIR, and no other source");
        StockReport.Print(ReadStock(directory), asJson);
        return Task.CompletedTask;
    }

    private static async Task Run(
        Source source, string? dataDirectory, string? advertise, string? listen, string? recovery, bool asJson, CancellationToken cancellation)
    {
        if (new[] { source.File, source.DataDirectory, source.SwarmDirectory }.Count(given => given is not null) != 1)
            throw new CommandException("specify one of: a backup FILE, --from-data-dir DIR, --from-swarm-dir DIR");
        var target = Path.GetFullPath(dataDirectory ?? throw new CommandException(
            "specify the data directory to create with --data-dir DIR"));
        LoneCluster.RequireEmpty(target);
        var (saved, oldAddress) = source.File is { } file ? FromBackup(file)
            : source.DataDirectory is { } cold ? FromDirectory(Path.GetFullPath(cold))
            : FromStock(source.SwarmDirectory!);
        using (saved)
        {
            var advertised = advertise is not null ? Parse(advertise, "--advertise-addr", PortOf(oldAddress))
                : AddressHere(oldAddress, saved.Store);
            if (advertised.Address.Equals(IPAddress.Any) || advertised.Address.Equals(IPAddress.IPv6Any))
                throw new CommandException("--advertise-addr must be an address that other hosts can reach");
            var any = advertised.Address.AddressFamily == System.Net.Sockets.AddressFamily.InterNetworkV6 ? IPAddress.IPv6Any : IPAddress.Any;
            var listening = listen is null ? new IPEndPoint(any, advertised.Port) : Parse(listen, "--listen-addr", advertised.Port);
            if (recovery is not null)
            {
                saved.SetLabel(Wire.AutomationLabels.Paused, "true", TimeProvider.System.GetUtcNow());
                saved.SetLabel(Docker.VolumeLabels.Recovery, recovery, TimeProvider.System.GetUtcNow());
            }
            var made = LoneCluster.Restore(saved, target, listening.ToString(), advertised.ToString(), TimeProvider.System.GetUtcNow(), NullLogger.Instance);
            var isTakenUp = await IsTakenUpAsync(saved.Store.Read(state => state.Cluster!.Id), cancellation);
            Print(saved.Store, made, target, isTakenUp, asJson);
        }
    }

    /// <summary>The address of an old manager that this host has: there the engines look for one.</summary>
    private static IPEndPoint AddressHere(string savedAddress, StateStore store)
    {
        var own = NetworkInterface.GetAllNetworkInterfaces().SelectMany(device => device.GetIPProperties().UnicastAddresses).Select(address => address.Address).ToHashSet();
        List<string> old = [savedAddress, .. store.Read(state => state.Managers.Values.Where(manager => manager.IsMember).Select(manager => manager.Addr).Order(StringComparer.Ordinal).ToList())];
        return old.Select(address => IPEndPoint.TryParse(address, out var known) ? known : null).FirstOrDefault(address => address is not null && own.Contains(address.Address))
            ?? throw new CommandException(
                "this host has none of the old managers' addresses "
                + $"({string.Join(", ", old.Where(address => address.Length > 0).Distinct())}). Assign it one of them, "
                + "so that engines reconnect; or use --advertise-addr IP, and rejoin the engines");
    }

    /// <summary>Whether the skepd of this host manages the restored cluster. It looks for one every second.</summary>
    private static async Task<bool> IsTakenUpAsync(string clusterId, CancellationToken cancellation)
    {
        if (!File.Exists(DockerEndpoint.SkepSocket))
            return false;
        using var skepd = DockerApi.Connect($"unix://{DockerEndpoint.SkepSocket}");
        for (var start = Stopwatch.StartNew(); start.Elapsed < TakeUpLimit; await Task.Delay(Poll, cancellation))
        {
            try
            {
                var swarm = (await skepd.InfoAsync(cancellation)).Swarm;
                if (swarm.Cluster?.ID == clusterId || swarm.LocalNodeState == "locked")
                    return true;
                if (swarm.LocalNodeState is "active" or "error")
                    return false;
            }
            catch (CommandException)
            {
                // It is not running, or just opens the cluster.
            }
        }
        return false;
    }

    private static (SavedCluster Saved, string Address) FromBackup(string file)
    {
        var backup = BackupFile.Open(file);
        return (backup.Read(backup.Manifest.IsSealed ? UnlockKeyInput.Ask() : default), backup.Manifest.ManagerAddr);
    }

    private static (SavedCluster Saved, string Address) FromDirectory(string directory)
    {
        var file = SwarmFile.Read(directory) ?? throw new CommandException(
            $"{directory} is not the data directory of a cluster member: it has no swarm.json");
        LoneCluster.RequireStopped(directory, file);
        var certificate = CertificateIn(DataDirectory.CertificatesOf(directory));
        var store = LoneCluster.Read(directory, file, certificate.Keys, NullLogger.Instance);
        return (new SavedCluster(store, ManagerCredentials.Of(store.Read(state => state.Cluster!), () => certificate)), file.AdvertiseAddr);
    }

    private static (SavedCluster Saved, string Address) FromStock(string directory)
    {
        var cluster = ReadStock(directory);
        StockReport.Warn(cluster);
        return (cluster.ToSaved(), cluster.ManagerAddr);
    }

    public static StockCluster ReadStock(string directory)
    {
        var stock = new StockDirectory(Path.GetFullPath(directory));
        return stock.Read(stock.IsLocked ? UnlockKeyInput.Ask() : default);
    }

    private static ManagerCertificate CertificateIn(string certificates)
    {
        try
        {
            return ManagerCertificate.Load(certificates, default);
        }
        catch (ManagerLockedException)
        {
            try
            {
                return ManagerCertificate.Load(certificates, UnlockKeyInput.Ask());
            }
            catch (ManagerLockedException)
            {
                throw new CommandException("wrong unlock key. Use the one that the cluster had when this skepd last ran");
            }
        }
    }

    private static void Print(StateStore store, SwarmFile made, string target, bool isTakenUp, bool asJson)
    {
        var (clusterId, services, nodes, isLocked) = store.Read(state => (state.Cluster!.Id, state.Services.Count, state.Nodes.Count, !Wire.UnlockKey.Of(state.Cluster).IsEmpty));
        if (asJson)
        {
            Console.WriteLine(new JsonObject
            {
                ["dataDir"] = target,
                ["clusterId"] = clusterId,
                ["managerId"] = made.ManagerId,
                ["advertiseAddr"] = made.AdvertiseAddr,
                ["services"] = services,
                ["nodes"] = nodes,
                ["locked"] = isLocked,
                ["running"] = isTakenUp,
            }.ToJsonString());
            return;
        }
        Console.WriteLine($"cluster {clusterId} with {Amounts.Say((services, "service"), (nodes, "node"))} restored into {target}");
        Console.WriteLine($"{(isTakenUp ? "skepd manages it now" : $"start it: skepd --data-dir {target}")} (its cluster port: {made.AdvertiseAddr}){(isLocked ? "; then: docker swarm unlock" : "")}");
    }

    private static IPEndPoint Parse(string text, string option, int defaultPort)
    {
        if (IPAddress.TryParse(text, out var address) && !text.StartsWith('['))
            return new IPEndPoint(address, defaultPort);
        return IPEndPoint.TryParse(text, out var endPoint) && endPoint.Port != 0 ? endPoint : throw new CommandException(
            $"invalid {option} {text}: use IP[:PORT]");
    }

    private static int PortOf(string address) => IPEndPoint.TryParse(address, out var endPoint) ? endPoint.Port : DefaultPort;

    /// <summary>What to restore from; one of them is given.</summary>
    private sealed record Source(string? File, string? DataDirectory, string? SwarmDirectory);
}
