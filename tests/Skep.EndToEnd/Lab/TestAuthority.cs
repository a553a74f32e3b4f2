using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Skep.EndToEnd.Lab;

/// <summary>An authority for certificates: pebble, which Let's Encrypt makes for tests, with DNS servers for which every name leads to one address.</summary>
/// <param name="address">Where it is reached.</param>
/// <param name="leadsTo">The address of all names.</param>
/// <param name="httpPort">Where it looks for proofs in place of the port 80.</param>
/// <param name="httpsPort">Where it looks for proofs in place of the port 443.</param>
public sealed class TestAuthority(string address, string leadsTo, int httpPort = 80, int httpsPort = 443) : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("skep-authority-");
    private readonly List<BackgroundProgram> _programs = [];
    private readonly (int Api, int Management, int Dns, int Names) _ports = (TestPort.Take(), TestPort.Take(), TestPort.Take(), TestPort.Take());

    /// <summary>The HMAC key of the external account "kid"; null if it needs no binding.</summary>
    public string? AccountKey { get; init; }

    /// <summary>Its ACME directory.</summary>
    public string Acme => $"https://{address}:{_ports.Api}/dir";

    /// <summary>Makes programs trust its server.</summary>
    public IReadOnlyDictionary<string, string> Trust => new Dictionary<string, string> { ["SSL_CERT_FILE"] = Path.Combine(_folder.FullName, "authority.pem") };

    /// <summary>A command that writes records into its DNS, as skep edge certificate order --dns wants it.</summary>
    public string DnsCommand => Path.Combine(_folder.FullName, "dns");

    /// <summary>Makes its own certificate. It does not listen yet.</summary>
    public TestAuthority Prepare()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=pebble", key, HashAlgorithmName.SHA256);
        var alternatives = new SubjectAlternativeNameBuilder();
        alternatives.AddIpAddress(IPAddress.Parse(address));
        alternatives.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(alternatives.Build());
        using var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        File.WriteAllText($"{_folder}/authority.pem", certificate.ExportCertificatePem());
        File.WriteAllText($"{_folder}/authority.key", key.ExportPkcs8PrivateKeyPem());
        var binding = AccountKey is null ? "" : $$""", "externalAccountBindingRequired": true, "externalAccountMACKeys": {"kid": "{{AccountKey}}"}""";
        File.WriteAllText($"{_folder}/pebble.json", $$"""
            {"pebble": {"listenAddress": "{{address}}:{{_ports.Api}}", "managementListenAddress": "127.0.0.1:{{_ports.Management}}", "certificate": "{{_folder}}/authority.pem", "privateKey": "{{_folder}}/authority.key", "httpPort": {{httpPort}}, "tlsPort": {{httpsPort}}{{binding}}} }
            """);
        File.WriteAllText(DnsCommand, $$"""
            #!/bin/sh
            [ "$1" = present ] && what=set || what=clear
            exec curl -sf -d "{\"host\": \"$2\", \"value\": \"$3\"}" http://127.0.0.1:{{_ports.Names}}/$what-txt
            """);
        File.SetUnixFileMode(DnsCommand, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        return this;
    }

    public async Task StartAsync()
    {
        var (pebble, names) = (await Monitoring.ProgramAsync("pebble", "pebble"), await Monitoring.ProgramAsync("pebble", "pebble-challtestsrv"));
        _programs.Add(new BackgroundProgram(names, ["-defaultIPv4", leadsTo, "-defaultIPv6", "", "-dns01", $"127.0.0.1:{_ports.Dns}", "-http01", "", "-https01", "", "-tlsalpn01", "", "-management", $"127.0.0.1:{_ports.Names}"]));
        // It refuses each fifth nonce.
        _programs.Add(new BackgroundProgram(pebble, ["-config", $"{_folder}/pebble.json", "-dnsserver", $"127.0.0.1:{_ports.Dns}"], new Dictionary<string, string> { ["PEBBLE_VA_NOSLEEP"] = "1", ["PEBBLE_WFE_NONCEREJECT"] = "20" }));
    }

    /// <summary>A client that trusts its certificates.</summary>
    /// <param name="places">Where each name leads: one after the other.</param>
    public async Task<HttpClient> ClientAsync(params IPEndPoint[] places)
    {
        var (root, turn) = (await RootAsync(), 0);
        return new HttpClient(new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            PooledConnectionLifetime = TimeSpan.FromSeconds(1),
            SslOptions = new SslClientAuthenticationOptions { CertificateChainPolicy = Trusting(root) },
            ConnectCallback = async (context, cancellation) =>
            {
                var place = places[(Interlocked.Increment(ref turn) & int.MaxValue) % places.Length];
                var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
                await socket.ConnectAsync(place.Address, place.Port == 0 ? context.DnsEndPoint.Port : place.Port, cancellation);
                return new NetworkStream(socket, ownsSocket: true);
            },
        })
        { Timeout = TimeSpan.FromSeconds(20) };
    }

    public void Dispose()
    {
        _programs.ForEach(program => program.Dispose());
        _folder.Delete(recursive: true);
    }

    public static X509ChainPolicy Trusting(X509Certificate2 root) => new() { TrustMode = X509ChainTrustMode.CustomRootTrust, CustomTrustStore = { root }, RevocationMode = X509RevocationMode.NoCheck };

    private async Task<X509Certificate2> RootAsync()
    {
        using var own = X509Certificate2.CreateFromPem(File.ReadAllText($"{_folder}/authority.pem"));
        using var trusting = new HttpClient(new SocketsHttpHandler { SslOptions = new SslClientAuthenticationOptions { TargetHost = address, CertificateChainPolicy = Trusting(own) } });
        return X509Certificate2.CreateFromPem(await Eventually.SeeAsync("the authority's root", 20, async () =>
        {
            try
            {
                return await trusting.GetStringAsync(string.Create(CultureInfo.InvariantCulture, $"https://127.0.0.1:{_ports.Management}/roots/0"));
            }
            catch (HttpRequestException)
            {
                return ""; // it does not listen yet
            }
        }, text => text.Length > 0));
    }
}
