using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>A running reverse proxy of an earlier release is upgraded by this build's skep edge up.</summary>
[Trait("Category", "slow")]
public sealed class EdgeUpgradeTests(SecondCluster second) : SecondClusterTest(second)
{
    private const string Site = "site.example.test";

    private string Socket => Cluster.Peer.Socket(Cluster.Hosts);

    [Fact]
    [Long(Part.Upgrade2)]
    public Task The_proxy_of_0_2_keeps_its_options_its_CA_and_its_certificates() => TestAsync("0.2.0");

    [Fact]
    [Long(Part.Upgrade3)]
    public Task The_proxy_of_0_3_keeps_its_options_its_CA_and_its_certificates() => TestAsync("0.3.0");

    [Fact]
    [Long(Part.Upgrade4)]
    public Task The_proxy_of_0_4_keeps_its_options_its_CA_and_its_certificates() => TestAsync("0.4.0");

    private async Task TestAsync(string version)
    {
        var release = await Release.BuildAsync(version);
        var oldImage = await Monitoring.LoadImageOfAsync(release.Skep, Cluster.Hosts, "monitor image");
        var image = await Monitoring.LoadAgentAsync(Cluster.Hosts);
        await EdgeAsync(release.Skep, "up", "--image", oldImage, "--authority", "internal", "--email", "ops@example.test",
            "--access-log", "--constraint", "node.hostname==h2", "--docker-socket", Socket["unix://".Length..]);
        await Cluster.Docker($"{Create} --name site --network skep-edge_services --label skep.ports={Site}:8000/https "
            + "box:1 sh -c 'mkdir /www; echo hello >/www/index.html; httpd -f -p 8000 -h /www'");
        var root = (await Eventually.SeeAsync("the internal CA", 60,
            () => SkepTool.Try("-H", Socket, "edge", "certificate", "root"), answer => answer.ExitCode == 0)).Out;
        var certificate = await ServedCertificateAsync(root);
        var options = await OptionsAsync();

        await EdgeAsync(SkepTool.Program, "up", "--image", image);
        await AssertKeptAsync();
        Assert.Contains("skep-edge is up to date", await EdgeAsync(SkepTool.Program, "up", "--image", image), StringComparison.Ordinal);

        // It fails to remove the network that the site still uses.
        await Cluster.TryDocker("stack rm skep-edge");
        Assert.Equal(["site"], (await Cluster.Docker("service ls --format {{.Name}}")).Lines);
        await EdgeAsync(SkepTool.Program, "up", "--image", image);
        await AssertKeptAsync();

        // Its key must not seal the next test's certificates.
        await Cluster.MakeAnew();

        async Task AssertKeptAsync()
        {
            Assert.Equal([image, image], (await Cluster.Docker("service ls --filter name=skep-edge --format {{.Image}}")).Lines);
            Assert.Equal(options, await OptionsAsync());
            Assert.Equal(root, await EdgeAsync(SkepTool.Program, "certificate", "root"));
            Assert.Equal(certificate, await ServedCertificateAsync(root));
        }
    }

    /// <summary>Release 0.2.0 gave --access-log to the edges, and this one gives it to the controller.</summary>
    private async Task<string[]> OptionsAsync()
    {
        async Task<string> InspectAsync(string service, string format) =>
            (await Cluster.Docker($"service inspect skep-edge_{service} --format '{{{{with .Spec.TaskTemplate}}}}{format}{{{{end}}}}'")).Out;
        var arguments = await InspectAsync("edge", "{{.ContainerSpec.Args}}") + await InspectAsync("control", "{{.ContainerSpec.Args}}");
        return
        [
            .. arguments.Split([' ', '[', ']', '\n'], StringSplitOptions.RemoveEmptyEntries).Order(StringComparer.Ordinal),
            await InspectAsync("edge", "{{.Placement.Constraints}}"),
            await InspectAsync("control", "{{json .ContainerSpec.Mounts}} {{.Placement.Constraints}}"),
        ];
    }

    /// <summary>Waits until the site answers by HTTPS with a certificate of this CA, and returns its fingerprint.</summary>
    private async Task<string> ServedCertificateAsync(string root)
    {
        using var authority = X509Certificate2.CreateFromPem(root);
        var fingerprint = "";
        using var client = new HttpClient(new SocketsHttpHandler
        {
            SslOptions = new()
            {
                CertificateChainPolicy = TestAuthority.Trusting(authority),
                RemoteCertificateValidationCallback = (_, certificate, _, errors) =>
                {
                    fingerprint = certificate?.GetCertHashString() ?? "";
                    return errors == System.Net.Security.SslPolicyErrors.None;
                },
            },
            ConnectCallback = async (_, cancellation) =>
            {
                var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
                await socket.ConnectAsync(IPAddress.Parse(Cluster.Hosts.Address("h2")), 443, cancellation);
                return new NetworkStream(socket, ownsSocket: true);
            },
        });
        await Eventually.SeeAsync("the site by HTTPS", 90, async () =>
        {
            try
            {
                return await client.GetStringAsync($"https://{Site}/");
            }
            catch (HttpRequestException e)
            {
                return e.Message;
            }
        }, page => page == "hello\n");
        return fingerprint;
    }

    private async Task<string> EdgeAsync(string program, params string[] arguments) =>
        (await Command.Run(program, ["edge", .. arguments, "-H", Socket], TimeSpan.FromMinutes(4))).OrFail().Out;
}
