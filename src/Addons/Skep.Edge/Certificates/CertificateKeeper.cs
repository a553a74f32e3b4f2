using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Skep.Routes;

namespace Skep.Edge.Certificates;

/// <summary>
/// Orders what is missing and renews what grows old. What fails is tried again after pauses that grow, since authorities count. Each order is written down before the authority is asked,
/// so neither a second control nor a restart asks too early.
/// </summary>
/// <param name="say">Tells what goes on.</param>
internal sealed class CertificateKeeper(CertificateStore store, HttpClient http, Authority authority, Action<string> say) : IProofs
{
    private const int MostAtOnce = 4;
    private const int LongestFailure = 500;
    private const string Unreached = "urn:ietf:params:acme:error:connection";

    private readonly ConcurrentDictionary<string, string> _proofs = new();
    private readonly Dictionary<string, Task> _running = [];
    private readonly RenewalInfo _renewals = new(http, authority.Directory, TimeProvider.System);
    private Task _askingForRenewals = Task.CompletedTask;
    private volatile AcmeClient? _client;

    /// <summary>Whether certificates are being ordered.</summary>
    public bool IsBusy => _running.Count > 0;

    /// <summary>What an authority wants to see.</summary>
    /// <param name="of">The token for which it asks at port 80, or the name that it asks at port 443.</param>
    /// <returns>Null if nobody asked for a certificate.</returns>
    public string? ProofOf(string of) => _proofs.GetValueOrDefault(of);

    public Task ShowAsync(Proof proof, CancellationToken cancellation)
    {
        _proofs[proof.Token] = _proofs[proof.Host] = proof.Text;
        return Task.CompletedTask;
    }

    public Task HideAsync(Proof proof, CancellationToken cancellation)
    {
        _proofs.TryRemove(proof.Token, out _);
        _proofs.TryRemove(proof.Host, out _);
        return Task.CompletedTask;
    }

    /// <summary>Takes what operators have brought, and begins to get what the names lack. One name that fails, or whose authority is slow, does not keep the others waiting.</summary>
    /// <param name="present">What the store has.</param>
    public async Task RunAsync(IReadOnlyList<string> hosts, StoredCertificates present, CancellationToken cancellation)
    {
        foreach (var (host, order) in _running.Where(order => order.Value.IsCompleted).ToList())
        {
            _running.Remove(host);
            await order;
        }
        foreach (var letter in present.Letters)
            await TakeAsync(letter, cancellation);
        var certificates = new CertificateTable<SealedCertificate>(present.Certificates);
        if (_askingForRenewals.IsCompleted)
        {
            await _askingForRenewals;
            var issued = present.Certificates.Where(certificate => certificate.By == authority.Directory.AbsoluteUri);
            _askingForRenewals = _renewals.RefreshAsync([.. issued], store.RenewalIdOf, cancellation);
        }
        // The name has no route any more, or the former CA was chosen again.
        bool IsObsolete(CertificateOrder order) => !hosts.Contains(order.Host) || (order is { IsForced: false, Failure.Length: > 0 }
            && !_running.ContainsKey(order.Host) && certificates.Find(order.Host, DateTimeOffset.UtcNow) is { } certificate
            && !IsDue(certificate, order.Host, DateTimeOffset.UtcNow));
        foreach (var order in present.Orders.Where(order => IsObsolete(order.Order)))
            await store.RemoveAsync(order.Id, cancellation);
        foreach (var host in Due(hosts, present, certificates).Take(MostAtOnce - _running.Count))
        {
            if (authority.Of(host) != KeptCertificate.Internal)
                _client ??= new AcmeClient(http, authority.Directory, await AccountAsync(cancellation), authority.Email) { ExternalAccount = authority.Account };
            var order = present.Orders.FirstOrDefault(order => order.Order.Host == host);
            _running.Add(host, GetAsync(host, order, certificates.Find(host, DateTimeOffset.UtcNow), _client, cancellation));
        }
    }

    /// <summary>The names that need a certificate now.</summary>
    private List<string> Due(IReadOnlyList<string> hosts, StoredCertificates present, CertificateTable<SealedCertificate> certificates)
    {
        var now = DateTimeOffset.UtcNow;
        var waiting = present.Orders.Where(order => order.Order.Next > now).Select(order => order.Order.Host).ToHashSet();
        var forced = present.Orders.Where(order => order.Order.IsForced).Select(order => order.Order.Host).ToHashSet();
        return
        [
            .. hosts.Where(host => !waiting.Contains(host) && !_running.ContainsKey(host))
                // An ACME wildcard needs a DNS record, which the controller cannot write.
                .Where(host => !host.StartsWith("*.", StringComparison.Ordinal) || authority.Of(host) == KeptCertificate.Internal)
                .Where(host => forced.Contains(host) || IsDue(certificates.Find(host, now), host, now)),
        ];
    }

    private bool IsDue(SealedCertificate? present, string host, DateTimeOffset now) => present switch
    {
        null => true,
        { By: KeptCertificate.Own } => present.Until <= now
            || (present.Issuer == Authority.Staging.AbsoluteUri && authority.Directory != Authority.Staging && !host.StartsWith('*')),
        _ => _renewals.TimeOf(present) <= now || (present.By is { } by && by != authority.Of(host)),
    };

    /// <param name="client">Null if the cluster's own authority gives the certificate.</param>
    private async Task GetAsync(string host, StoredOrder? former, SealedCertificate? present, AcmeClient? client, CancellationToken cancellation)
    {
        var now = DateTimeOffset.UtcNow;
        var (tries, since, failure) = former is null ? (0, now, "") : (former.Order.Tries, former.Order.Since, former.Order.Failure);
        var left = present?.Until - now;
        var order = new CertificateOrder(host, tries + 1, since, now + OrderPause.After(tries + 1, left: left), failure)
        {
            IsForced = former?.Order.IsForced == true,
        };
        if (await store.ClaimAsync(former, order, cancellation) is not { } claimed)
            return;
        try
        {
            if (Uri.CheckHostName(host.StartsWith("*.", StringComparison.Ordinal) ? host[2..] : host) != UriHostNameType.Dns)
                throw new AcmeException($"'{host}' is not a valid hostname for a certificate") { IsFromHere = true };
            var replaces = present?.By == authority.Directory.AbsoluteUri ? store.RenewalIdOf(present) : null;
            var pem = authority.Of(host) == KeptCertificate.Internal ? (await store.NeedAuthorityAsync(cancellation)).Give(host, now) : await AskAsync(client!, host, tries, replaces, cancellation);
            using var certificate = X509Certificate2.CreateFromPem(pem);
            var about = new KeptCertificate(host, certificate.NotBefore, certificate.NotAfter, authority.Of(host));
            var standsIn = about.By == KeptCertificate.Internal && present?.By == KeptCertificate.Own && present.Until <= now && !order.IsForced;
            await store.PutAsync(
                about with { RenewalId = RenewalInfo.IdOf(pem), StandsInSince = standsIn ? present!.Until : null }, pem, cancellation);
            await store.RemoveAsync(claimed.Id, cancellation);
            say($"{host} has a certificate until {certificate.NotAfter:yyyy-MM-dd}");
        }
        catch (Exception e) when (e is AcmeException or HttpRequestException or CryptographicException or ArgumentException || (e is TaskCanceledException && !cancellation.IsCancellationRequested))
        {
            _client = null;
            var next = DateTimeOffset.UtcNow + OrderPause.After(tries + 1, e as AcmeException, left);
            var message = e is TaskCanceledException ? $"{authority.Directory.Host} timed out" : string.Concat(AcmeLink.CauseOf(e).Where(character => !char.IsControl(character)).Take(LongestFailure));
            say($"cannot obtain a certificate for {host}: {message}. Next attempt at {next:yyyy-MM-dd HH:mm} UTC");
            await store.PutAsync(claimed, claimed.Order with { Next = next, Failure = message }, cancellation);
        }
    }

    /// <summary>Where the port 80 is closed, the port 443 may still be open.</summary>
    private async Task<string> AskAsync(AcmeClient client, string host, int tries, string? replaces, CancellationToken cancellation)
    {
        if (authority.IsPublic && !await HasAddressAsync(host, cancellation))
            throw new AcmeException(
                $"{host} has no DNS record, so no certificate was requested from {authority.Directory.Host}")
            { IsFromHere = true };
        var (first, second) = tries % 2 == 0 ? (AcmeClient.ByHttp, AcmeClient.ByTls) : (AcmeClient.ByTls, AcmeClient.ByHttp);
        try
        {
            return await client.OrderAsync([host], first, this, cancellation, replaces);
        }
        catch (AcmeException e) when (tries == 0 && e.Kind == Unreached)
        {
            return await client.OrderAsync([host], second, this, cancellation, replaces);
        }
    }

    /// <summary>A name without an address is no work for an authority, which would count it as a failure. Where a name leads does not say enough: many nodes stand behind routers.</summary>
    private static async Task<bool> HasAddressAsync(string host, CancellationToken cancellation)
    {
        try
        {
            return (await Dns.GetHostAddressesAsync(host, cancellation)).Length > 0;
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode is not (SocketError.HostNotFound or SocketError.NoData);
        }
    }

    /// <summary>Keeps a certificate that somebody has brought. It was checked when it was handed in.</summary>
    private async Task TakeAsync(Types.Config letter, CancellationToken cancellation)
    {
        try
        {
            var certificate = OwnCertificate.Read(await store.OpenAsync(letter.Spec.Data ?? [], cancellation));
            await store.PutAsync(certificate.About.WithOriginOf(letter.Spec.Labels ?? []), certificate.Pem, cancellation);
            say(
                $"{string.Join(", ", certificate.About.Names)}: added a certificate, valid until "
                + $"{certificate.About.Until:yyyy-MM-dd}");
        }
        catch (Exception e) when (e is CryptographicException or FormatException)
        {
            say($"cannot use an added certificate: {e.Message.TrimEnd('.')}. "
                + "Add a valid one with: skep edge certificate add");
        }
        await store.RemoveAsync(letter.ID, cancellation);
    }

    private async Task<ECDsa> AccountAsync(CancellationToken cancellation)
    {
        var account = ECDsa.Create();
        account.ImportFromPem(await store.NeedAccountAsync(() =>
        {
            using var made = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            return made.ExportPkcs8PrivateKeyPem();
        }, cancellation));
        return account;
    }
}
