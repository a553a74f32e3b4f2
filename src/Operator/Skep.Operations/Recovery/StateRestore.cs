using System.Net;
using System.Net.NetworkInformation;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Client;
using Skep.Security;
using Skep.Security.Keys;
using Skep.State;
using Skep.Stock;
using Skep.Storage;
using Skep.Storage.Backups;

namespace Skep.Operations.Recovery;

/// <summary>What to restore from. One of them is given.</summary>
/// <param name="SwarmDirectory">That of a stock manager.</param>
public sealed record StateSource(string? File, string? DataDirectory, string? SwarmDirectory);

/// <param name="AdvertiseAddress">Null for a former manager's address that this host has.</param>
/// <param name="Recovery">The value of <see cref="Docker.VolumeLabels.Recovery"/>; null unless it is part of a recovery.</param>
public sealed record StateRestoreRequest(
    StateSource Source, string? DataDirectory, string? AdvertiseAddress, string? ListenAddress, string? Recovery);

/// <param name="IsRunning">Whether the skepd of this host has loaded it.</param>
public sealed record RestoredState(
    string DataDirectory, string ClusterId, string ManagerId, string AdvertiseAddress, int Services, int Nodes, bool IsLocked,
        bool IsRunning);

/// <summary>Writes the data directory of a cluster with one manager, from a backup or the directory of a stopped manager.</summary>
/// <param name="stockRead">Gets a stock manager's cluster before it is converted.</param>
public sealed class StateRestore(OperationContext context, Action<StockCluster> stockRead)
{
    private const int DefaultPort = 2377;

    public async Task<RestoredState> RunAsync(StateRestoreRequest request, CancellationToken cancellation)
    {
        var (source, dataDirectory, advertise, listen, recovery) = request;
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
            var any = advertised.Address.AddressFamily == System.Net.Sockets.AddressFamily.InterNetworkV6
                ? IPAddress.IPv6Any
                : IPAddress.Any;
            var listening = listen is null ? new IPEndPoint(any, advertised.Port) : Parse(listen, "--listen-addr", advertised.Port);
            if (recovery is not null)
            {
                saved.SetLabel(Wire.AutomationLabels.Paused, "true", context.Clock.GetUtcNow());
                saved.SetLabel(Docker.VolumeLabels.Recovery, recovery, context.Clock.GetUtcNow());
            }
            saved.UnconfirmVolumes(context.Clock.GetUtcNow());
            var made = LoneCluster.Restore(saved, target, listening.ToString(), advertised.ToString(), context.Clock.GetUtcNow(),
                NullLogger.Instance);
            RestoredCredentials.Of(saved, context.Clock.GetUtcNow()).Report(context);
            var (id, services, nodes, isLocked) = saved.Store.Read(state =>
                (state.Cluster!.Id, state.Services.Count, state.Nodes.Count, !Wire.UnlockKey.Of(state.Cluster).IsEmpty));
            return new(target, id, made.ManagerId, made.AdvertiseAddr, services, nodes, isLocked,
                await IsTakenUpAsync(id, cancellation));
        }
    }

    public static StockCluster ReadStock(OperationContext context, string directory)
    {
        var stock = new StockDirectory(Path.GetFullPath(directory));
        return stock.Read(stock.IsLocked ? context.AskUnlockKey() : default);
    }

    /// <summary>The address of an old manager that this host has: there the engines look for one.</summary>
    private static IPEndPoint AddressHere(string savedAddress, StateStore store)
    {
        var own = NetworkInterface.GetAllNetworkInterfaces().SelectMany(device => device.GetIPProperties().UnicastAddresses)
            .Select(address => address.Address).ToHashSet();
        List<string> old = [savedAddress, .. store.Read(state => state.Managers.Values.Where(manager => manager.IsMember)
            .Select(manager => manager.Addr).Order(StringComparer.Ordinal).ToList())];
        return old.Select(address => IPEndPoint.TryParse(address, out var known) ? known : null)
            .FirstOrDefault(address => address is not null && own.Contains(address.Address))
            ?? throw new CommandException(
                "this host has none of the old managers' addresses "
                + $"({string.Join(", ", old.Where(address => address.Length > 0).Distinct())}). Give this host one of them, "
                + "so that engines reconnect; or use --advertise-addr IP, and rejoin the engines");
    }

    /// <summary>Whether the skepd of this host manages the restored cluster. It looks for one every second.</summary>
    private async Task<bool> IsTakenUpAsync(string clusterId, CancellationToken cancellation)
    {
        if (!File.Exists(DockerEndpoint.SkepSocket))
            return false;
        using var skepd = DockerApi.Connect($"unix://{DockerEndpoint.SkepSocket}");
        for (var poller = new Poller(context.Clock,
            TimeSpan.FromSeconds(6)); !poller.HasTimedOut; await poller.NextAsync(cancellation))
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

    private (SavedCluster Saved, string Address) FromBackup(string file)
    {
        var backup = BackupFile.Open(file);
        return (backup.Read(backup.Manifest.IsSealed ? context.AskUnlockKey() : default), backup.Manifest.ManagerAddr);
    }

    private (SavedCluster Saved, string Address) FromDirectory(string directory)
    {
        var file = SwarmFile.Read(directory) ?? throw new CommandException(
            $"{directory} is not the data directory of a cluster member: it has no swarm.json");
        LoneCluster.RequireStopped(directory, file);
        var certificate = CertificateIn(DataDirectory.CertificatesOf(directory));
        var store = LoneCluster.Read(directory, file, certificate.Keys, NullLogger.Instance);
        return (new SavedCluster(store, ManagerCredentials.Of(store.Read(state => state.Cluster!), () => certificate)),
            file.AdvertiseAddr);
    }

    private (SavedCluster Saved, string Address) FromStock(string directory)
    {
        var cluster = ReadStock(context, directory);
        stockRead(cluster);
        return (cluster.ToSaved(), cluster.ManagerAddr);
    }

    private ManagerCertificate CertificateIn(string certificates)
    {
        try
        {
            return ManagerCertificate.Load(certificates, default);
        }
        catch (ManagerLockedException)
        {
            try
            {
                return ManagerCertificate.Load(certificates, context.AskUnlockKey());
            }
            catch (ManagerLockedException)
            {
                throw new CommandException("wrong unlock key. Use the one that the cluster had when this skepd last ran");
            }
        }
    }

    private static IPEndPoint Parse(string text, string option, int defaultPort)
    {
        if (IPAddress.TryParse(text, out var address) && !text.StartsWith('['))
            return new IPEndPoint(address, defaultPort);
        return IPEndPoint.TryParse(text, out var endPoint) && endPoint.Port != 0 ? endPoint : throw new CommandException(
            $"invalid {option} {text}: use IP[:PORT]");
    }

    private static int PortOf(string address) => IPEndPoint.TryParse(address, out var endPoint) ? endPoint.Port : DefaultPort;
}
