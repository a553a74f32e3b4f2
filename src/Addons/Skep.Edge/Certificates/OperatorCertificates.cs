using System.Security.Cryptography;
using Skep.Routes;

namespace Skep.Edge.Certificates;

/// <summary>What operators do with a cluster's certificates, by the Docker API alone.</summary>
public sealed class OperatorCertificates(DockerApi api)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    private readonly CertificateStore _store = new(api, []);

    /// <summary>Gives the edges a certificate.</summary>
    /// <returns>Whether their control has taken it. If it is away, it takes it later.</returns>
    public async Task<bool> AddAsync(OwnCertificate certificate, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(certificate);
        var letter = await _store.PostAsync(certificate, cancellation);
        for (var poller = new Poller(TimeProvider.System) { Interval = Pause }; poller.Elapsed < Patience; await poller.NextAsync(
            cancellation))
        {
            if ((await _store.ReadAsync(cancellation)).Letters.All(other => other.ID != letter))
                return true;
        }
        return false;
    }

    /// <summary>Ends the pause after which the authority is asked again for a name.</summary>
    /// <returns>False if there was none.</returns>
    public async Task<bool> RetryAsync(string host, CancellationToken cancellation)
    {
        if ((await _store.ReadAsync(cancellation)).Orders.FirstOrDefault(order => order.Order.Host.Equals(host, StringComparison.OrdinalIgnoreCase)) is not { } order)
            return false;
        await _store.PutAsync(order, order.Order with { Tries = 0, Next = DateTimeOffset.UnixEpoch }, cancellation);
        return true;
    }

    /// <summary>Ends the pauses of all failed orders.</summary>
    public async Task RetryAllAsync(CancellationToken cancellation)
    {
        foreach (var order in (await _store.ReadAsync(cancellation)).Orders.Where(order => order.Order.Failure.Length > 0))
            await _store.ClaimAsync(order, order.Order with { Tries = 0, Next = DateTimeOffset.UnixEpoch }, cancellation);
    }

    /// <summary>Lets the controller replace a certificate that is not due.</summary>
    public async Task ForceAsync(string host, CancellationToken cancellation)
    {
        var services = await api.Services.ListAsync(cancellation);
        var routes = new RouteTable(services.Select(service => RoutedService.Of(service.Spec.Name, service.Spec.Labels)).OfType<RoutedService>());
        if (!routes.SecureHosts.Contains(host))
            throw new CommandException($"no HTTPS route has the hostname {host}. See: skep edge routes");
        var present = (await _store.ReadAsync(cancellation)).Orders.FirstOrDefault(order => order.Order.Host == host);
        var order = new CertificateOrder(host, 0, DateTimeOffset.UtcNow, DateTimeOffset.UnixEpoch, "") { IsForced = true };
        await _store.ClaimAsync(present, order, cancellation);
    }

    /// <inheritdoc cref="CertificateStore.FindCertificatesAsync"/>
    public Task<IReadOnlyList<(string Id, KeptCertificate About)>> FindAsync(string host, CancellationToken cancellation) =>
        _store.FindCertificatesAsync(host, cancellation);

    public async Task RemoveAsync(IEnumerable<string> ids, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(ids);
        foreach (var id in ids)
            await _store.RemoveAsync(id, cancellation);
    }

    /// <summary>Gets a certificate by a proof in DNS, and gives it to the edges.</summary>
    /// <param name="say">Tells what goes on.</param>
    /// <returns>The certificate, and whether the edges' control has taken it; null if one is there that need not be renewed yet.</returns>
    /// <exception cref="CommandException">There is none. The message says why.</exception>
    public async Task<(OwnCertificate Certificate, bool IsTaken)?> OrderAsync(DnsOrder order, Action<string> say, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(order);
        var (hosts, authority) = (order.Hosts, order.Authority);
        if (authority.Directory == Authority.Inside)
            throw new CommandException(
                "the internal CA needs no DNS challenge. To use it for all certificates: skep edge up --authority "
                + "internal");
        using var http = AcmeLink.NewHttpClient();
        // A certificate of 0.2.0 does not name its CA.
        var present = (await _store.ReadAsync(cancellation)).Certificates
            .Where(one => one.By != KeptCertificate.Internal && hosts.All(host => one.Names.Contains(host, StringComparer.OrdinalIgnoreCase)))
            .Where(one => ((one.By == KeptCertificate.Own ? one.Issuer : one.By) ?? authority.Directory.AbsoluteUri) == authority.Directory.AbsoluteUri)
            .MaxBy(one => one.Until);
        if (present is not null && !order.IsForced)
        {
            var renewals = new RenewalInfo(http, authority.Directory, TimeProvider.System);
            await renewals.RefreshAsync([present], one => one.RenewalId, cancellation);
            if (renewals.TimeOf(present) > DateTimeOffset.UtcNow)
                return null;
        }
        say($"Requesting a certificate for {string.Join(", ", hosts)} from {authority.Directory.Host}");
        using var account = ReadAccount(order.AccountFile);
        try
        {
            var client = new AcmeClient(http, authority.Directory, account, authority.Email) { ExternalAccount = authority.Account };
            var pem = await client.OrderAsync(hosts, AcmeClient.ByDns, new DnsCommand(order.Command, order.Wait, say), cancellation, present?.RenewalId);
            var certificate = OwnCertificate.Read(pem);
            certificate = certificate with { About = certificate.About with { Issuer = authority.Directory.AbsoluteUri, RenewalId = RenewalInfo.IdOf(pem) } };
            return (certificate, await AddAsync(certificate, cancellation));
        }
        catch (Exception e) when (e is AcmeException or HttpRequestException or FormatException
            || (e is TaskCanceledException && !cancellation.IsCancellationRequested))
        {
            throw new CommandException($"cannot obtain the certificate: {AcmeLink.CauseOf(e)}");
        }
    }

    /// <summary>The certificate of the cluster's own authority, as PEM; null if no name has needed it yet.</summary>
    public Task<string?> FindRootAsync(CancellationToken cancellation) => _store.FindRootAsync(cancellation);

    /// <summary>The account is kept, because a CAA record or an external account binding may name it.</summary>
    private static ECDsa ReadAccount(string path)
    {
        var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        if (!File.Exists(path))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
            var options = new FileStreamOptions
            {
                Mode = FileMode.CreateNew,
                Access = FileAccess.Write,
                UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
            };
            using var file = new StreamWriter(path, options);
            file.Write(key.ExportPkcs8PrivateKeyPem());
            return key;
        }
        try
        {
            key.ImportFromPem(File.ReadAllText(path));
            return key;
        }
        catch (Exception e) when (e is ArgumentException or CryptographicException)
        {
            key.Dispose();
            throw new CommandException($"the ACME account key {path} is damaged. Remove it to create a new account");
        }
    }
}

/// <summary>A certificate to get by DNS-01.</summary>
/// <param name="Command">See <see cref="DnsCommand"/>.</param>
/// <param name="Wait">How long DNS servers need until they all know a new record.</param>
/// <param name="AccountFile">The key of the ACME account. It is created if it is missing.</param>
public sealed record DnsOrder(IReadOnlyList<string> Hosts, Authority Authority, string Command, TimeSpan Wait, string AccountFile, bool IsForced);
