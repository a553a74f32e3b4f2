using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text;
using System.Text.Json;
using Skep.Edge;
using Skep.Edge.Probes;
using Skep.Routes;
using Xunit;

namespace Skep.UnitTests.Edge;

/// <summary>What a running edge reports of its clients.</summary>
public sealed class EdgeOutcomesTests(RunningEdge edge) : IClassFixture<RunningEdge>
{
    [Theory]
    [InlineData("length=1000&sent=1", 1)]
    [InlineData("length=1000000&sent=1", 1)]
    [InlineData("length=90000000&sent=80000000", 0)] // a download that its user pauses, and cancels
    public async Task A_client_that_gives_up_on_the_rest_of_a_response_failed_if_the_task_held_it_up(string query, int unanswered)
    {
        edge.Metrics.Outcomes.Take();
        using (var client = await edge.ConnectAsync())
        {
            var request = Encoding.ASCII.GetBytes($"GET /?{query} HTTP/1.1\r\nHost: {RunningEdge.Name}\r\n\r\n");
            await client.GetStream().WriteAsync(request, TestContext.Current.CancellationToken);
            await client.GetStream().ReadExactlyAsync(new byte[1], TestContext.Current.CancellationToken);

            // The edge must have waited for a second, and on a busy machine it begins late.
            await Task.Delay(TimeSpan.FromSeconds(4), TestContext.Current.CancellationToken);
            client.Client.LingerState = new(true, 0);
            client.Client.Close();
        }
        Assert.Equal(new(1, 0, unanswered), (await CountedAsync("the request")).Counts);
    }

    [Fact]
    public async Task Failed_handshakes_count_once_the_certificate_is_of_another_CA_than_the_accepted_one()
    {
        await IssueAsync("first");
        await HandshakeAsync(succeeds: true);
        // A request is counted after its response has been sent.
        await CountedAsync("the request");
        await HandshakeAsync(succeeds: false);
        Assert.Empty(edge.Metrics.Outcomes.Take());

        await IssueAsync("second");
        await HandshakeAsync(succeeds: false);
        Assert.Equal(FailureTraits.FailedHandshake, (await CountedAsync("the handshake")).Traits?.Status);

        Task IssueAsync(string issuer)
        {
            edge.IssueBy(issuer);
            return Eventually.SeeAsync("the new certificate", 30, async () => JsonSerializer.Deserialize(
                (await edge.Server.Checks.ReportAsync(edge.ProbeToken, "", "", CancellationToken.None))!, EdgeJson.Default.EdgeReport)!.Routes, seen => seen == issuer);
        }
    }

    private async Task<ServiceRequests> CountedAsync(string what) =>
        (await Eventually.SeeAsync(what, 30, () => Task.FromResult(edge.Metrics.Outcomes.Take()), seen => seen.Count > 0))[0];

    /// <summary>A client without the certificate's kind of key fails after the edge has chosen it, like one that rejects it.</summary>
    private async Task HandshakeAsync(bool succeeds)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, edge.HttpsPort);
        await using var tls = new SslStream(client.GetStream());
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = $"secure.{RunningEdge.Name}",
            RemoteCertificateValidationCallback = (_, certificate, _, _) => edge.Certificate.Equals(certificate),
            CipherSuitesPolicy = succeeds || !OperatingSystem.IsLinux() ? null : new([TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256]),
        };
        if (!succeeds)
        {
            Assert.True(await Record.ExceptionAsync(() => tls.AuthenticateAsClientAsync(options)) is AuthenticationException or IOException);
            return;
        }
        await tls.AuthenticateAsClientAsync(options);
        await tls.WriteAsync(Encoding.ASCII.GetBytes($"GET / HTTP/1.1\r\nHost: {options.TargetHost}\r\n\r\n"));
        await tls.ReadExactlyAsync(new byte[1]);
    }
}
