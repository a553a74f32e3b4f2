using Skep.Client;
using Skep.Client.View;
using Skep.Edge.Certificates;
using Skep.Routes;
using Skep.UnitTests.Api.Swarm;
using Skep.View;
using Skep.View.Health;
using Xunit;

namespace Skep.UnitTests.Edge;

public sealed class RootChangeTests
{
    [Fact]
    public async Task A_root_that_replaces_a_removed_one_is_reported_for_two_weeks()
    {
        var (now, cancellation) = (DateTimeOffset.UtcNow, TestContext.Current.CancellationToken);
        await using var host = await SwarmHost.StartAsync();
        using var api = DockerApi.Connect($"unix://{host.SocketPath}");
        var store = new CertificateStore(api, SealedCertificate.NewKey());
        async Task IssueAsync()
        {
            var pem = (await store.NeedAuthorityAsync(cancellation)).Give("shop.test", now);
            await store.PutAsync(new KeptCertificate("shop.test", now, now.AddDays(90), KeptCertificate.Internal), pem, cancellation);
        }
        async Task<IReadOnlyList<Problem>> ProblemsAsync(int days)
        {
            var web = new EdgeService("s", "web", new Dictionary<string, string> { ["skep.ports"] = "shop.test:80" }, true, 1, 1);
            var configs = await StockAddresses.ConfigsAsync(api, cancellation);
            return new Addresses([web], configs.Select(config => config.Spec.Labels), now.AddDays(days)).Problems;
        }

        await IssueAsync();
        Assert.Empty(await ProblemsAsync(days: 0));

        foreach (var config in await StockAddresses.ConfigsAsync(api, cancellation))
            await store.RemoveAsync(config.ID, cancellation);
        await IssueAsync();
        Assert.Contains("has a new root", Assert.Single(await ProblemsAsync(days: 13)).Text);
        Assert.Empty(await ProblemsAsync(days: 15));
    }
}
