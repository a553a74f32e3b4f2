using System.Security.Cryptography;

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
        var letter = await _store.PostAsync(certificate.Pem, cancellation);
        for (var began = TimeProvider.System.GetTimestamp(); TimeProvider.System.GetElapsedTime(began) < Patience; await Task.Delay(Pause, cancellation))
        {
            if ((await _store.ReadAsync(cancellation)).Letters.All(other => other.Id != letter))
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
        await _store.RemoveAsync(order.Id, cancellation);
        return true;
    }

    /// <summary>Gets a certificate by a proof in DNS, and gives it to the edges.</summary>
    /// <param name="command">See <see cref="DnsCommand"/>.</param>
    /// <param name="wait">How long DNS servers need until they all know a new record.</param>
    /// <param name="say">Tells what does not hinder the order.</param>
    /// <returns>The certificate, and whether the edges' control has taken it; null if one is there that need not be renewed yet.</returns>
    /// <exception cref="CommandException">There is none. The message says why.</exception>
    public async Task<(OwnCertificate Certificate, bool IsTaken)?> OrderAsync(IReadOnlyList<string> hosts, Authority authority, string command, TimeSpan wait, Action<string> say, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(authority);
        if (authority.Directory == Authority.Inside)
            throw new CommandException(
                "the internal CA needs no DNS challenge. To use it for all certificates: skep edge up --authority "
                + "internal");
        var now = DateTimeOffset.UtcNow;
        if ((await _store.ReadAsync(cancellation)).Certificates.Any(present => present.RenewedAt > now && hosts.All(host => present.Names.Contains(host, StringComparer.OrdinalIgnoreCase))))
            return null;
        using var http = new HttpClient { Timeout = Patience };
        using var account = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        try
        {
            var pem = await new AcmeClient(http, authority.Directory, account, authority.Email).OrderAsync(hosts, AcmeClient.ByDns, new DnsCommand(command, wait, say), cancellation);
            var certificate = OwnCertificate.Read(pem);
            return (certificate, await AddAsync(certificate, cancellation));
        }
        catch (Exception e) when (e is AcmeException or HttpRequestException or FormatException)
        {
            throw new CommandException($"cannot obtain the certificate: {e.Message}");
        }
    }

    /// <summary>The certificate of the cluster's own authority, as PEM; null if no name has needed it yet.</summary>
    public Task<string?> FindRootAsync(CancellationToken cancellation) => _store.FindRootAsync(cancellation);
}
