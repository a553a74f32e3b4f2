using Skep.Leader.Certificates;
using Skep.Wire;
using Task = System.Threading.Tasks.Task;

namespace Skep.Security;

/// <summary>
/// Renews this manager's certificate between half and four fifths of its lifetime, as engines do. Renews it at once when the cluster's root rotates, when others may
/// know its private key, or when it names another Raft id than this manager has. Then reports the new issuer to the cluster, because a root rotation waits for every manager.
/// </summary>
/// <param name="raftId">This manager's. The state may give the host a new one while this manager still runs: then it has been promoted again, and a new manager with a certificate of its own follows.</param>
/// <param name="random">Chooses the time of renewal, so that managers do not all renew at once.</param>
public sealed class ManagerCertificateRenewal(
    ManagerCertificate certificate, ulong raftId, IManager manager, CertificateSigner signer, TimeProvider time, Random random, ILogger<ManagerCertificateRenewal> logger)
{
    internal const double Earliest = 0.5;
    private const double Latest = 0.8;

    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(10);

    /// <summary>This is short, because a new leader is elected within seconds and a root rotation waits for this manager.</summary>
    private static readonly TimeSpan AskAgainAfter = TimeSpan.FromSeconds(2);

    /// <summary>A timer takes at most about 49 days, so longer waits are divided.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromDays(1);

    private TaskCompletionSource _news = NewNews();

    public async Task RunAsync(CancellationToken cancellation)
    {
        void OnExposed() => Volatile.Read(ref _news).TrySetResult();
        certificate.Keys.PrivateKeysExposed += OnExposed;
        using var subscription = manager.Store.Subscribe(changes =>
        {
            if (changes.Any(Concerns))
                Volatile.Read(ref _news).TrySetResult();
        }, () => Volatile.Read(ref _news).TrySetResult());
        try
        {
            var due = NextDue();
            while (true)
            {
                // The signal is reset before the check, so that a change during the check leads to another one.
                Volatile.Write(ref _news, NewNews());
                var (again, isRenewed) = await LookAsync(due, cancellation).ConfigureAwait(false);
                if (isRenewed)
                    due = NextDue();
                var wait = again ?? due - time.GetUtcNow();
                if (wait > TimeSpan.Zero)
                    await WaitForNewsAsync(wait < LongestWait ? wait : LongestWait, cancellation).ConfigureAwait(false);
            }
        }
        finally
        {
            certificate.Keys.PrivateKeysExposed -= OnExposed;
        }
    }

    private static TaskCompletionSource NewNews() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private bool Concerns(Change change) => change switch
    {
        ClusterChange cluster => !Equals(cluster.Old?.RootCa, cluster.New.RootCa) || !Equals(cluster.Old?.Spec?.CaConfig, cluster.New.Spec?.CaConfig),
        ManagerChange { New: { } changed } => changed.Id == certificate.Identity.NodeId,
        NodeChange { New: { } host } => host.Id == certificate.Identity.NodeId,
        _ => false,
    };

    private async Task WaitForNewsAsync(TimeSpan wait, CancellationToken cancellation)
    {
        try
        {
            await _news.Task.WaitAsync(wait, time, cancellation).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            // It is time for the next check.
        }
    }

    private DateTimeOffset NextDue()
    {
        DateTimeOffset from = certificate.Certificate.NotBefore;
        DateTimeOffset to = certificate.Certificate.NotAfter;
        return from + ((to - from) * (Earliest + ((Latest - Earliest) * random.NextDouble())));
    }

    /// <summary>Renews the certificate, updates the roots and reports to the cluster, as far as this is due.</summary>
    /// <returns>The time until the next check if nothing changes (null: when the renewal is due), and whether the certificate was renewed.</returns>
    private async Task<(TimeSpan? Again, bool IsRenewed)> LookAsync(DateTimeOffset due, CancellationToken cancellation)
    {
        if (manager.Store.Read(state => state.Cluster) is not { } seen)
            return (RetryAfter, false);
        if (IsTrusted(seen) && !MustRenew(seen, due) && Untold(seen) is null)
            return (null, false);
        try
        {
            // The barrier makes sure that the state is not an old one with an old root. With an expired certificate this manager cannot ask the leader, so it goes
            // on without.
            if (time.GetUtcNow() < certificate.Certificate.NotAfter)
                await manager.ReadBarrierAsync(cancellation).ConfigureAwait(false);
            var cluster = manager.Store.Read(state => state.Cluster)!;
            if (!IsTrusted(cluster))
                certificate.Trust(IssuingRoot.TrustedBy(cluster.RootCa));
            var mustRenew = MustRenew(cluster, due);
            if (mustRenew)
                await RenewAsync(cluster, cancellation).ConfigureAwait(false);
            if (Untold(cluster) is { } says)
                await manager.SubmitAsync(says, cancellation).ConfigureAwait(false);
            return (null, mustRenew);
        }
        catch (ControlException e)
        {
            logger.CertificateWaits(e.Message);
            return (AskAgainAfter, false);
        }
        catch (Exception e) when (e is not OperationCanceledException || !cancellation.IsCancellationRequested)
        {
            logger.CertificateNotRenewed(e, certificate.Certificate.NotAfter.ToUniversalTime(), e.Message, RetryAfter.TotalSeconds);
            return (RetryAfter, false);
        }
    }

    private bool IsTrusted(Cluster cluster) => certificate.RootPem.Equals(IssuingRoot.TrustedBy(cluster.RootCa));

    private bool MustRenew(Cluster cluster, DateTimeOffset due)
    {
        var now = time.GetUtcNow();
        return now >= due || certificate.Keys.ArePrivateKeysExposed || !certificate.IsOf(IssuingRoot.Of(cluster).CertificatePem, now) || (certificate.Identity.RaftId != 0 && certificate.Identity != Present());
    }

    /// <summary>The identity that this manager's next certificate names.</summary>
    private NodeIdentity Present() => manager.Store.Read(state => IdentityOf(state, certificate.Identity, raftId));

    /// <param name="certified">The identity in the present certificate.</param>
    /// <param name="raftId">The running manager's.</param>
    public static NodeIdentity IdentityOf(ClusterState state, NodeIdentity certified, ulong raftId)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(certified);
        return state.Managers.GetValueOrDefault(certified.NodeId) is { IsMember: true } self && self.RaftId == raftId ? certified with { RaftId = raftId } : certified;
    }

    /// <summary>The report about this certificate's issuer; null when the state has it already.</summary>
    private ManagerCertified? Untold(Cluster cluster)
    {
        var says = CertificateIssuer.Of(cluster.RootCa).TlsInfo(trusted: cluster.RootCa.CaCert);
        var id = certificate.Identity.NodeId;
        var isKnown = manager.Store.Read(state => !state.Managers.TryGetValue(id, out var self)
            || (says.Equals(self.TlsInfo) && (!state.Nodes.TryGetValue(id, out var host) || says.Equals(host.Description?.TlsInfo))));
        return isKnown ? null : new ManagerCertified(id, says);
    }

    private async Task RenewAsync(Cluster cluster, CancellationToken cancellation)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var signed = await signer.SignAsync(cluster, NodeSigningRequest.Create(key), Present(), cancellation).ConfigureAwait(false);
        certificate.Replace(signed, key.ExportECPrivateKeyPem() + "\n");
        logger.CertificateRenewed(certificate.Certificate.NotAfter.ToUniversalTime());
    }
}
