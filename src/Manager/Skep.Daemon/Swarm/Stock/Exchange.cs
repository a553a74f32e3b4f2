using Skep.Manager.Life;
using Skep.Stock;

namespace Skep.Daemon.Swarm.Stock;

/// <summary>The steps by which skepd takes the place of the engine's own manager, and gives it back. When a step fails, the former manager's files are as they were.</summary>
internal sealed class Exchange(string dataDirectory, SkepdHost host, HostLife life, LocalEngine engine, TimeProvider time, ILoggerFactory loggers)
{
    private readonly ILogger _logger = loggers.CreateLogger<Exchange>();

    private string GuestFolder => Path.Combine(dataDirectory, "guest");

    /// <summary>Opens a manager in skepd with the stock manager's state, and ends the stock manager when everything is ready.</summary>
    /// <exception cref="TakenOverException">The stock manager has ended, and skepd's did not begin.</exception>
    public async Task<Types.ExchangeReport> TakeOverAsync(StockManager stock, Types.ExchangeReport report)
    {
        _logger.Adopts(report.ClusterID);
        var start = time.GetTimestamp();
        await using var guest = host.Guest = await stock.ReceiveGuestAsync(GuestFolder, loggers).ConfigureAwait(false);
        var isWorkerWritten = false;
        try
        {
            var (file, worker) = await Task.Run(() => stock.CopyToAsync(dataDirectory, _logger)).ConfigureAwait(false);
            report = report with { Backup = FolderFor("stock") };
            stock.BackUp(report.Backup);
            guest.BeforeSendingAway = () =>
            {
                isWorkerWritten = true;
                stock.WriteWorker(worker, file.AdvertiseAddr);
            };
            host.Certificate = ManagerCertificate.Load(DataDirectory.CertificatesOf(dataDirectory), stock.UnlockKey);
            await life.BeginAsync(file).ConfigureAwait(false);
            await life.OpenAsync(ReplicaStart.Existing).ConfigureAwait(false);
            return report with { AwaySeconds = Math.Round(time.GetElapsedTime(start).TotalSeconds, 1) };
        }
        catch (Exception e) when (guest.SendsAway)
        {
            throw new TakenOverException(e);
        }
        catch
        {
            if (isWorkerWritten)
                stock.WriteManager(report.Backup);
            await guest.LeaveAsync().ConfigureAwait(false);
            throw;
        }
        finally
        {
            host.Guest = null;
        }
    }

    /// <summary>Continues an exchange during which skepd was killed: forward if it had all data, or else back. Then the stock manager goes on.</summary>
    /// <param name="hasData">Whether this host has a cluster's data.</param>
    public async Task ResumeAsync(bool hasData)
    {
        host.Guest = RaftGuest.Resume(GuestFolder, time, loggers);
        if (hasData || host.Guest is null)
            return;
        await using (host.Guest)
            await host.Guest.LeaveAsync().ConfigureAwait(false);
        host.Guest = null;
    }

    /// <summary>Says what a stock manager would get of this cluster. Changes nothing.</summary>
    public async Task<Types.ExchangeReport> LookBackAsync(StateStore store, SwarmFile file, CancellationToken cancellation)
    {
        var part = engine.Exists ? await engine.AskAsync(cancellation).ConfigureAwait(false) : null;
        return store.Read(state => new Types.ExchangeReport
        {
            ClusterID = state.Cluster!.Id,
            NodeID = file.NodeId,
            ManagerAddr = file.AdvertiseAddr,
            Services = state.Services.Count,
            Tasks = state.Tasks.Count,
            Nodes = state.Nodes.Count,
            Secrets = state.Secrets.Count,
            Configs = state.Configs.Count,
            Networks = state.Networks.Count,
            OtherManagers = [.. state.Managers.Values.Where(manager => manager.Id != file.ManagerId).Select(manager => state.Nodes.GetValueOrDefault(manager.NodeId)?.Description?.Hostname ?? manager.Addr).Order(StringComparer.Ordinal)],
            Obstacles = [.. ObstaclesIn(state, file, part), .. ManagerContent.ObstaclesOf(state)],
            Losses = [.. ManagerContent.LossesOf(state)],
            Automation = [.. ActiveAutomation.Of(state)],
            ExpectedSeconds = 5,
        });
    }

    /// <summary>Lets the engine manage the cluster with the state of skepd's manager, which has ended.</summary>
    public async Task<Types.ExchangeReport> HandBackAsync(SwarmFile file, Types.ExchangeReport report)
    {
        _logger.HandsBack(report.ClusterID);
        var start = time.GetTimestamp();
        using var store = LoneCluster.Read(dataDirectory, file, host.Certificate.Keys, _logger);
        var (cluster, node) = store.Read(state => (state.Cluster!, state.Nodes[file.NodeId]));
        await using (var handover = new Handover(IPEndPoint.Parse(file.ListenAddr), file.AdvertiseAddr, SwarmAddresses.FromWithin(file.ListenAddr, file.AdvertiseAddr), host.Certificate, cluster, node, time, loggers))
            await handover.RunAsync(store, engine).ConfigureAwait(false);
        report = report with { AwaySeconds = Math.Round(time.GetElapsedTime(start).TotalSeconds, 1), Backup = FolderFor("returned") };
        Directory.CreateDirectory(report.Backup);
        foreach (var part in new[] { SwarmFile.PathIn(dataDirectory), DataDirectory.CertificatesOf(dataDirectory), DataDirectory.LogOf(dataDirectory, file) })
            Directory.Move(part, Path.Combine(report.Backup, Path.GetFileName(part)));
        _logger.HandedBack(report.ClusterID, report.Backup);
        return report;
    }

    private static IEnumerable<string> ObstaclesIn(ClusterState state, SwarmFile file, EngineSwarm? engine)
    {
        if (engine is not { IsAtWork: true } || file.NodeId.Length == 0 || engine.NodeId != file.NodeId)
            yield return "The local engine is not an active node of the cluster, so it cannot become its manager.";
        if (state.Cluster!.RootCa is not { CaKey.IsEmpty: false, RootRotation: null })
            yield return "The root CA is external or being rotated, and cannot be handed over.";
        if (state.Cluster.Fips)
            yield return "The cluster is in FIPS mode, which skepd cannot hand over.";
    }

    private string FolderFor(string what) => Path.Combine(dataDirectory, $"{what}-{time.GetUtcNow():yyyyMMdd-HHmmss}");
}

/// <summary>The stock manager has ended, and skepd's did not begin. Its data are complete, so it begins with the next start of skepd.</summary>
internal sealed class TakenOverException(Exception cause) : Exception(cause.Message, cause);
