using Skep.Client;
using Skep.Edge.Certificates;
using Skep.Routes;
using Skep.UnitTests.Api.Swarm;
using Xunit;

namespace Skep.UnitTests.Edge;

public sealed class CertificateStoreTests
{
    [Fact]
    public async Task Issued_certificates_replace_a_custom_one_name_by_name()
    {
        var (now, key, cancellation) = (DateTimeOffset.UtcNow, SealedCertificate.NewKey(), TestContext.Current.CancellationToken);
        await using var host = await SwarmHost.StartAsync();
        using var api = DockerApi.Connect($"unix://{host.SocketPath}");
        var store = new CertificateStore(api, key);
        async Task<(string Apex, string Www, int Stored)> PutAsync(string names, string issuer, string content)
        {
            await store.PutAsync(new KeptCertificate(names, now, now.AddDays(90), issuer), content, cancellation);
            var stored = (await store.ReadAsync(cancellation)).Certificates;
            string Served(string name) =>
                SealedCertificate.Open(key, new CertificateTable<SealedCertificate>(stored).Find(name, now)!.Content);
            return (Served("shop.test"), Served("www.shop.test"), stored.Count);
        }

        Assert.Equal(("old", "old", 1), await PutAsync("shop.test www.shop.test", KeptCertificate.Own, "old"));
        Assert.Equal(("apex", "old", 2), await PutAsync("shop.test", KeptCertificate.Internal, "apex"));
        Assert.Equal(("apex", "www", 2), await PutAsync("www.shop.test", KeptCertificate.Internal, "www"));
    }
}
