using System.Formats.Tar;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Api.Engine;
using Skep.Api.Hosting;
using Skep.UnitTests.Api;
using Xunit;

namespace Skep.UnitTests.Hosts;

public sealed class AccessTests : IDisposable
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UtcNow;
    private readonly DirectoryInfo _work = Directory.CreateTempSubdirectory("skep-access");
    private readonly FormerFolder _folder;

    public AccessTests() => _folder = new(Path.Combine(_work.FullName, "prod"), Now);

    [Fact]
    public async Task Who_loses_access_is_cut_off_at_once_and_the_others_go_on()
    {
        var alice = _folder.Grant("alice", 30, Now);
        var bob = _folder.Grant("bob", 30, Now);
        var tls = ServerTls.Load(Unpack(), File("cert.pem"), File("key.pem"));
        await using var host = new ApiHost(new ApiHostOptions { Listen = [new ListenAddress.Tcp(IPAddress.Loopback, 0)], Engine = EngineAddress.None, Tls = tls, DrainTime = TimeSpan.FromMilliseconds(200) }, NullLoggerFactory.Instance);
        await host.StartAsync();
        await using var ofAlice = await ConnectAsync(host, alice);
        await using var ofBob = await ConnectAsync(host, bob);
        Assert.True(await PingAsync(ofAlice));
        Assert.True(await PingAsync(ofBob));

        _folder.Revoke("alice");
        tls.Reload(Unpack(), File("cert.pem"), File("key.pem"));

        Assert.False(await PingAsync(ofAlice));
        Assert.True(await PingAsync(ofBob));
        await using var again = await ConnectAsync(host, alice);
        Assert.False(await PingAsync(again));
        // A new certificate takes the place of the old one.
        _folder.Grant("bob", 30, Now);
        _folder.Revoke("bob");
        tls.Reload(Unpack(), File("cert.pem"), File("key.pem"));
        Assert.False(await PingAsync(ofBob));
    }

    [Fact]
    public void A_host_is_current_until_the_people_change_or_its_certificate_nears_its_end()
    {
        _folder.Grant("alice", 30, Now);
        Unpack();
        var mark = System.IO.File.ReadAllText(File("mark.new"));
        Assert.True(_folder.ForHosts(Now).IsCurrent(mark));
        Assert.True(_folder.ForHosts(Now.AddDays(900)).IsCurrent(mark));
        Assert.False(_folder.ForHosts(Now.AddDays(1010)).IsCurrent(mark));
        Assert.False(_folder.ForHosts(Now).IsCurrent(null));
        Assert.False(_folder.ForHosts(Now).IsCurrent("rubbish"));
        _folder.Grant("bob", 30, Now);
        Assert.False(_folder.ForHosts(Now).IsCurrent(mark));
    }

    public void Dispose() => _work.Delete(recursive: true);

    /// <summary>Takes out the files as a host does. Returns the list of people.</summary>
    private string Unpack()
    {
        using var files = _folder.ForHosts(Now).FilesFor(["localhost", "127.0.0.1"]);
        TarFile.ExtractToDirectory(files, _work.FullName, overwriteFiles: true);
        return File("people.pem");
    }

    private string File(string name) => Path.Combine(_work.FullName, name);

    private async Task<SslStream> ConnectAsync(ApiHost host, (string Certificate, string Key) person)
    {
        var tcp = new TcpClient();
        await tcp.ConnectAsync(host.TcpEndPoints.Single());
        var tls = new SslStream(tcp.GetStream());
        var policy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        policy.CustomTrustStore.ImportFromPem(_folder.Authority);
        using var pem = X509Certificate2.CreateFromPem(person.Certificate, person.Key);
        await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions { TargetHost = "localhost", CertificateChainPolicy = policy, ClientCertificates = [X509CertificateLoader.LoadPkcs12(pem.Export(X509ContentType.Pkcs12), null)] });
        return tls;
    }

    private static async Task<bool> PingAsync(SslStream connection)
    {
        try
        {
            await FakeEngine.SendAsync(connection, "GET /_ping HTTP/1.1\r\nHost: x\r\n\r\n");
            var buffer = new byte[4096];
            var read = await connection.ReadAsync(buffer).AsTask().WaitAsync(TimeSpan.FromSeconds(5));
            return System.Text.Encoding.ASCII.GetString(buffer, 0, read).StartsWith("HTTP/1.1 200", StringComparison.Ordinal);
        }
        catch (Exception e) when (e is IOException or AuthenticationException)
        {
            return false;
        }
    }
}
