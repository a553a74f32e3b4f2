using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.Extensions.Time.Testing;
using Skep.Edge.Certificates;
using Xunit;

namespace Skep.UnitTests.Edge;

/// <summary>Orders at a CA that has a bad day, and its advice on renewals. Pebble does neither.</summary>
public sealed class AcmeOrderTests : IDisposable
{
    private static readonly Uri s_directory = new("https://ca.test/dir");

    private readonly FakeAuthority _authority = new();
    private readonly HttpClient _http;

    public AcmeOrderTests() => _http = new(_authority);

    public void Dispose()
    {
        _http.Dispose();
        _authority.Dispose();
    }

    [Theory]
    [InlineData("/finalize")]
    [InlineData("/certificate")]
    public async Task A_lost_response_after_the_certificate_was_issued_does_not_cost_it(string path)
    {
        _authority.FailsOnce = path;
        Assert.StartsWith("the certificate", await OrderAsync(), StringComparison.Ordinal);
        Assert.Single(_authority.Steps, "/finalize");
    }

    [Fact]
    public async Task All_records_are_written_before_the_first_is_checked()
    {
        await OrderAsync();
        Assert.Equal(["show", "show", "wait", "/challenge", "/challenge", "hide", "hide"],
            _authority.Steps.Where(step => !step.StartsWith('/') || step == "/challenge"));
    }

    [Theory]
    [InlineData(-1, 0)]
    [InlineData(20, 20)]
    [InlineData(80, 50)]
    public async Task The_CA_can_bring_a_renewal_forward(int suggestedDays, int days)
    {
        var time = new FakeTimeProvider(new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero));
        var now = time.GetUtcNow();
        var certificate = new SealedCertificate("a.example", now.AddDays(-10), now.AddDays(80), []);
        _authority.Suggested = now.AddDays(suggestedDays);
        var renewals = new RenewalInfo(_http, s_directory, time);

        await renewals.RefreshAsync([certificate], _ => "id", TestContext.Current.CancellationToken);
        await renewals.RefreshAsync([certificate], _ => "id", TestContext.Current.CancellationToken);

        Assert.Equal(days, (int)Math.Max(0, Math.Round((renewals.TimeOf(certificate) - now).TotalDays)));
        Assert.Single(_authority.Steps, "/renewal/id");
    }

    /// <summary>The numbers are those of RFC 9773, section 4.1.</summary>
    [Fact]
    public void A_renewal_ID_is_the_issuers_key_and_the_serial_number()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=a", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(
            X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier(Convert.FromHexString("69885B6B87464041E1B37B847BA0AE2CDE01C8D4")));
        using var certificate = request.Create(request.SubjectName, X509SignatureGenerator.CreateForECDsa(key),
            DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(1), Convert.FromHexString("87654321"));
        Assert.Equal("aYhba4dGQEHhs3uEe6CuLN4ByNQ.AIdlQyE", RenewalInfo.IdOf(certificate.ExportCertificatePem()));
    }

    private async Task<string> OrderAsync()
    {
        using var account = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return await new AcmeClient(_http, s_directory, account)
            .OrderAsync(["a.example", "*.a.example"], AcmeClient.ByDns, _authority, TestContext.Current.CancellationToken);
    }

    private sealed class FakeAuthority : HttpMessageHandler, IProofs
    {
        public List<string> Steps { get; } = [];

        /// <summary>The request to this path takes effect, but gets 503.</summary>
        public string? FailsOnce { get; set; }

        public DateTimeOffset Suggested { get; set; }

        public Task ShowAsync(Proof proof, CancellationToken cancellation) => NoteAsync("show");

        public Task PropagateAsync(CancellationToken cancellation) => NoteAsync("wait");

        public Task HideAsync(Proof proof, CancellationToken cancellation) => NoteAsync("hide");

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var path = request.RequestUri!.AbsolutePath;
            Steps.Add(path);
            var fails = path == FailsOnce && Steps.Count(step => step == path) == 1;
            return Task.FromResult(new HttpResponseMessage(fails ? HttpStatusCode.ServiceUnavailable : HttpStatusCode.OK)
            {
                Content = new StringContent(BodyOf(path).Replace("@", "https://ca.test/", StringComparison.Ordinal), Encoding.UTF8),
                Headers = { { "Replay-Nonce", "bm9uY2U" }, { "Location", "https://ca.test/order" } },
            });
        }

        private string BodyOf(string path) => path switch
        {
            "/dir" => """{"newNonce": "@nonce", "newAccount": "@account", "newOrder": "@order", "renewalInfo": "@renewal"}""",
            "/order" or "/finalize" => $$"""
                {"status": "{{(Steps.Contains("/finalize") ? "valid" : "ready")}}", "authorizations": ["@authz", "@authz"],
                 "finalize": "@finalize", "certificate": "@certificate"}
                """,
            "/authz" => $$"""
                {"status": "{{(Steps.Contains("/challenge") ? "valid" : "pending")}}", "identifier": {"type": "dns", "value": "a.example"},
                 "challenges": [{"type": "dns-01", "url": "@challenge", "token": "t"}]}
                """,
            "/renewal/id" => $$"""{"suggestedWindow": {"start": "{{Suggested:O}}", "end": "{{Suggested.AddHours(1):O}}"} }""",
            "/certificate" => "the certificate",
            _ => "{}",
        };

        private Task NoteAsync(string step)
        {
            Steps.Add(step);
            return Task.CompletedTask;
        }
    }
}
