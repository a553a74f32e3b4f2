using System.Security.Cryptography.X509Certificates;
using Skep.Edge.Certificates;
using Xunit;
using AccessCertificates = Skep.Hosts.Access.Certificates;

namespace Skep.UnitTests.Edge;

/// <summary>A certificate can be issued with a time that was read before its CA was made, or on a slower clock.</summary>
public sealed class CertificateStartTests
{
    private static readonly DateTimeOffset Now = new(2026, 12, 17, 12, 0, 0, TimeSpan.Zero);

    [Fact]
    public void An_edge_certificate_starts_no_earlier_than_the_internal_CA()
    {
        var (root, key) = InternalAuthority.Make(Now);
        var authority = new InternalAuthority(root, key);
        Assert.Equal(StartOf(root), StartOf(authority.Give("app.internal", Now.AddSeconds(-1))));
        Assert.Equal(Now.AddHours(23), StartOf(authority.Give("app.internal", Now.AddDays(1))));
    }

    [Fact]
    public void A_host_certificate_starts_no_earlier_than_the_access_CA()
    {
        var (root, key) = AccessCertificates.Authority(Now);
        var (certificate, _) = AccessCertificates.Host(root, key, ["m1"], Now.AddSeconds(-1), days: 30);
        Assert.Equal(StartOf(root), StartOf(certificate));
    }

    private static DateTimeOffset StartOf(string pem)
    {
        using var certificate = X509Certificate2.CreateFromPem(pem);
        return certificate.NotBefore;
    }
}
