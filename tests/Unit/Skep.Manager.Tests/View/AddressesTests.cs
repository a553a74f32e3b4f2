using Skep.Routes;
using Skep.View;
using Skep.View.Health;
using Xunit;

namespace Skep.UnitTests.View;

public sealed class AddressesTests
{
    private static readonly DateTimeOffset Now = new(2026, 12, 22, 12, 0, 0, TimeSpan.Zero);

    [Fact]
    public void A_certificate_that_is_there_or_is_just_ordered_is_no_problem()
    {
        var addresses = Of("app.example.com:8000 new.example.com/api:80 plain.example.com:80/http", Certificate("app.example.com", endsIn: 60), Order("new.example.com", ""));
        Assert.Empty(addresses.Problems);
        Assert.Equal([("http://plain.example.com", "http only"), ("https://app.example.com", "until 2027-02-20"), ("https://new.example.com/api", "is ordered")], addresses.Rows.Select(address => (address.Address, address.Certificate)).Order());
    }

    [Theory]
    [InlineData(KeptCertificate.Own, true, false)]
    [InlineData(KeptCertificate.Internal, false, true)]
    [InlineData("https://acme.example.com", false, false)]
    public void A_route_knows_where_its_certificate_is_from(string issuer, bool isCustom, bool isInternal)
    {
        var row = Assert.Single(Of("app.example.com:8000", Certificate("app.example.com", endsIn: 60, issuer)).Rows);
        Assert.Equal((isCustom, isInternal), (row.HasCustomCertificate, row.UsesInternalCa));
    }

    [Fact]
    public void A_name_without_certificate_says_why()
    {
        var problem = Assert.Single(Of("app.example.com:8000", Order("app.example.com", "connection refused")).Problems);
        Assert.Equal(("warning", "web", "app.example.com has no certificate, so HTTPS does not work: connection refused. "
            + "(for 48 h)"), (problem.Severity.Name(), problem.Subject.Name, problem.TextAt(Now)));
        Assert.Contains("`skep edge certificate order app.example.com`", problem.Remedy.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_failed_order_before_the_renewal_is_reported_at_once()
    {
        var addresses = Of("app.example.com:8000", Certificate("app.example.com", endsIn: 60), Order("app.example.com", "unauthorized"));

        Assert.Equal("A new certificate for app.example.com cannot be obtained, so the old one stays in use: unauthorized.",
            addresses.Rows[0].Problem);
    }

    [Theory]
    [InlineData(29, null, null)]
    [InlineData(20, "warning", "The certificate for app.example.com expires in 20 days, and renewal has been failing since 2026-12-20: connection refused.")]
    [InlineData(9, "critical", "The certificate for app.example.com expires in 9 days, and renewal has been failing since 2026-12-20: connection refused.")]
    [InlineData(-1, "critical", "The certificate for app.example.com has expired, and renewal has been failing since 2026-12-20: connection refused.")]
    public void A_certificate_that_nobody_renews_is_told_of_long_before_its_end(int days, string? severity, string? text)
    {
        var problem = Of("app.example.com:8000", Certificate("app.example.com", days),
            Order("app.example.com", "connection refused")).Problems.SingleOrDefault();
        Assert.Equal((severity, text), (problem?.Severity.Name(), problem?.Text));
    }

    [Fact]
    public void Names_with_one_cause_are_one_problem()
    {
        var names = Enumerable.Range(1, 7).Select(number => $"n{number}.example.com").ToList();
        var addresses = Of(string.Join(' ', names.Select(name => $"{name}:80")), [.. names.Select(name => Order(name, "connection refused"))]);
        Assert.Equal("n1.example.com, n2.example.com, n3.example.com, n4.example.com, n5.example.com and 2 more have no "
            + "certificate, so HTTPS does not work: connection refused.", Assert.Single(addresses.Problems).Text);
        Assert.All(addresses.Rows, address => Assert.Equal(addresses.Problems[0].Text, address.Problem));
    }

    [Fact]
    public void One_for_many_names_counts_for_each()
    {
        var addresses = Of("app.example.com:8000 a.b.example.com:80", Certificate("*.example.com example.com", endsIn: 9, KeptCertificate.Own));
        Assert.Equal("The certificate for app.example.com expires in 9 days. It is a custom certificate, which is not "
            + "renewed automatically.", Assert.Single(addresses.Problems).Text);
        Assert.Equal(["until 2026-12-31", "is ordered"], addresses.Rows.Select(address => address.Certificate).OrderDescending());
    }

    [Fact]
    public void What_is_not_understood_or_not_reached_is_told()
    {
        var addresses = new Addresses([new("s", "web", new Dictionary<string, string> { ["skep.ports"] = "app.example.com:8000 what" }, IsReachable: false, 1, 1)], [], Now);
        Assert.Equal(["web has a route error: invalid route 'what': use HOSTNAME:PORT/https, such as "
            + "app.example.com:8000/https.", "The proxy cannot reach web, which is not attached to the proxy's network."],
            addresses.Problems.Select(problem => problem.Text));
        Assert.Equal("The proxy cannot reach web, which is not attached to the proxy's network.",
            Assert.Single(addresses.Rows).Problem);
    }

    [Theory]
    [InlineData("connection_refused", 60, "The proxy cannot reach web: connection refused on port 8080.")]
    [InlineData("connection_refused", 2, "")]
    [InlineData("no_tasks", 60, "")]
    public void A_port_that_keeps_refusing_is_reported(string cause, int seconds, string problem)
    {
        var probes = new Skep.Routes.RouteProbes(7, [new("web", 8080, cause, Now.AddSeconds(-seconds))]);
        Assert.Equal(problem, Assert.Single(Of("app.example.com:8080/http", probes.ToLabels()).Rows).Problem);
    }

    [Fact]
    public void A_TLS_router_with_HostRegexp_needs_a_wildcard_certificate()
    {
        var labels = new Dictionary<string, string>
        {
            ["traefik.http.routers.a.rule"] = "HostRegexp(`.+`)",
            ["traefik.http.routers.a.tls"] = "true",
            ["traefik.http.services.a.loadbalancer.server.port"] = "80",
        };
        var problem = Assert.Single(new Addresses([new("s", "web", labels, IsReachable: true, 1, 1)], [], Now).Problems);
        Assert.Contains("--dns", problem.Remedy.Text, StringComparison.Ordinal);
    }

    private static Addresses Of(string ports, params Dictionary<string, string>[] configs) => new([new("s", "web", new Dictionary<string, string> { ["skep.ports"] = ports }, IsReachable: true, 1, 1)], configs, Now);

    private static Dictionary<string, string> Certificate(string host, int endsIn, string? by = null)
    {
        var labels = new Dictionary<string, string>();
        new KeptCertificate(host, Now.AddDays(endsIn - 90), Now.AddDays(endsIn), by).Write(labels);
        return labels;
    }

    private static Dictionary<string, string> Order(string host, string failure)
    {
        var labels = new Dictionary<string, string>();
        new CertificateOrder(host, 3, Now.AddDays(-2), Now.AddHours(1), failure).Write(labels);
        return labels;
    }
}
