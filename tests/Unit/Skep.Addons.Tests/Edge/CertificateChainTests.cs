using System.Diagnostics;
using System.Net;
using System.Net.NetworkInformation;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Skep.Edge.Certificates;
using Xunit;

namespace Skep.UnitTests.Edge;

/// <summary>As with Let's Encrypt, an old root has signed the new one, which the proxy's machine also trusts.</summary>
public sealed class CertificateChainTests : IDisposable
{
    private const string FolderVariable = "SKEP_TEST_CHAINS";

    private static readonly DateTimeOffset s_now = DateTimeOffset.UtcNow;

    private readonly string _folder = Directory.CreateTempSubdirectory("skep-chain").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    /// <summary>A process cannot change its trust store, so this test runs itself again with another one.</summary>
    [Fact]
    public async Task A_cross_signed_root_is_sent_although_its_twin_is_trusted()
    {
        if (Environment.GetEnvironmentVariable(FolderVariable) is { } folder)
        {
            foreach (var file in Directory.GetFiles(folder, "*.chain"))
                await File.WriteAllLinesAsync($"{file}.sent", await SentIssuersAsync(await File.ReadAllTextAsync(file)));
            return;
        }

        using ECDsa oldKey = NewKey(), rootKey = NewKey(), issuerKey = NewKey(), key = NewKey();
        var twin = Issue("root", rootKey, "root", rootKey);
        var crossSigned = Issue("root", rootKey, "old root", oldKey);
        var (issuer, site) = (Issue("issuer", issuerKey, "root", rootKey), Issue("site", key, "issuer", issuerKey));
        await File.WriteAllTextAsync($"{_folder}/roots.pem", twin + Issue("old root", oldKey, "old root", oldKey));
        await File.WriteAllTextAsync($"{_folder}/acme.chain", site + issuer + crossSigned + key.ExportPkcs8PrivateKeyPem());
        await File.WriteAllTextAsync(
            $"{_folder}/own.chain", OwnCertificate.Read(twin + crossSigned + site + issuer + key.ExportPkcs8PrivateKeyPem()).Pem);

        var program = Path.ChangeExtension(GetType().Assembly.Location, null);
        using var child = Process.Start(new ProcessStartInfo(program, ["-class", GetType().FullName!])
        {
            Environment = { [FolderVariable] = _folder, ["SSL_CERT_FILE"] = $"{_folder}/roots.pem" },
            RedirectStandardOutput = true,
        })!;
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        await using var kill = timeout.Token.Register(child.Kill);
        var output = await child.StandardOutput.ReadToEndAsync();
        await child.WaitForExitAsync();

        Assert.True(child.ExitCode == 0, output);
        string[] expected = ["CN=issuer by CN=root", "CN=root by CN=old root"];
        Assert.Equal(expected, await File.ReadAllLinesAsync($"{_folder}/acme.chain.sent"));
        Assert.Equal(expected, await File.ReadAllLinesAsync($"{_folder}/own.chain.sent"));
    }

    private static async Task<List<string>> SentIssuersAsync(string pem)
    {
        await using var edge = new RunningEdge { Pem = pem };
        await edge.InitializeAsync();
        // The proxy opens this port after that for HTTP.
        await Eventually.TrueAsync(() => IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners()
            .Any(listener => listener.Port == edge.HttpsPort));
        using var tcp = new TcpClient();
        await tcp.ConnectAsync(IPAddress.Loopback, edge.HttpsPort);
        await using var tls = new SslStream(tcp.GetStream());
        var sent = new List<string>();
        await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = $"secure.{RunningEdge.Name}",
            RemoteCertificateValidationCallback = (_, site, chain, errors) =>
            {
                sent.AddRange(chain!.ChainPolicy.ExtraStore.Where(other => other.Subject != site!.Subject)
                    .Select(other => $"{other.Subject} by {other.Issuer}"));
                // This also shows that the process trusts the test's roots.
                return errors == SslPolicyErrors.None;
            },
        });
        return sent;
    }

    private static ECDsa NewKey() => ECDsa.Create(ECCurve.NamedCurves.nistP256);

    /// <returns>The certificate as PEM.</returns>
    private static string Issue(string name, ECDsa key, string issuer, ECDsa issuerKey)
    {
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        var hosts = new SubjectAlternativeNameBuilder();
        hosts.AddDnsName($"secure.{RunningEdge.Name}");
        request.CertificateExtensions.Add(
            name == "site" ? hosts.Build() : X509BasicConstraintsExtension.CreateForCertificateAuthority());
        using var certificate = request.Create(
            new X500DistinguishedName($"CN={issuer}"), X509SignatureGenerator.CreateForECDsa(issuerKey),
            s_now.AddDays(-1), s_now.AddDays(1), RandomNumberGenerator.GetBytes(8));
        return certificate.ExportCertificatePem() + "\n";
    }
}
