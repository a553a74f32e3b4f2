using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text;
using Skep.Edge.Certificates;
using Xunit;

namespace Skep.UnitTests.Edge;

/// <summary>What a real authority seldom says. EdgeCertificatesTests has a real one.</summary>
public sealed class AcmeClientTests
{
    [Fact]
    public async Task An_authority_that_wants_to_be_left_alone_says_for_how_long()
    {
        using var account = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var http = new HttpClient(new BusyAuthority());
        var refusal = await Assert.ThrowsAsync<AcmeException>(() => new AcmeClient(http, new("https://authority.test/dir"), account).OrderAsync(["app.example.com"], AcmeClient.ByHttp, new DnsCommand("false", TimeSpan.Zero, _ => { }), TestContext.Current.CancellationToken));
        Assert.Equal(("too many new orders", true, TimeSpan.FromHours(7)), (refusal.Message, refusal.IsTooOften, refusal.Later));
        Assert.Equal(TimeSpan.FromHours(7), OrderPause.After(1, refusal));
    }

    private sealed class BusyAuthority : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var answer = request.RequestUri!.AbsolutePath switch
            {
                "/dir" => Json(HttpStatusCode.OK, """{"newNonce": "https://authority.test/nonce", "newAccount": "https://authority.test/account", "newOrder": "https://authority.test/order"}"""),
                "/account" => Json(HttpStatusCode.Created, "{}"),
                "/order" => Json(HttpStatusCode.TooManyRequests, """{"type": "urn:ietf:params:acme:error:rateLimited", "detail": "too many new orders"}"""),
                _ => new HttpResponseMessage(HttpStatusCode.NoContent),
            };
            answer.Headers.Add("Replay-Nonce", "bm9uY2U");
            answer.Headers.Location = new("https://authority.test/account/1");
            answer.Headers.RetryAfter = new RetryConditionHeaderValue(TimeSpan.FromHours(7));
            return Task.FromResult(answer);
        }

        private static HttpResponseMessage Json(HttpStatusCode status, string text) => new(status) { Content = new StringContent(text, Encoding.UTF8, (int)status < 400 ? "application/json" : "application/problem+json") };
    }
}
