using System.Net;
using Microsoft.Extensions.Time.Testing;
using Skep.Client;
using Skep.Edge.Probes;
using Xunit;

namespace Skep.UnitTests.Edge;

public sealed class RouteProberTests
{
    [Fact]
    public async Task No_results_are_stored_while_its_rounds_fail()
    {
        var (manager, time) = (new Manager(), new FakeTimeProvider());
        using var api = DockerApi.Connect(manager, "manager");
        using var prober = new RouteProber(api, "token", time) { Targets = [] };
        using var end = new CancellationTokenSource();
        var run = prober.RunAsync(end.Token);
        void Tick() => time.Advance(TimeSpan.FromMilliseconds(500));

        await Eventually.TrueAsync(() => manager.Refusals >= 3, Tick);
        Assert.Equal(0, manager.Writes);
        manager.Refuses = false;
        await Eventually.TrueAsync(() => manager.Writes > 0, Tick);

        await end.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => run);
    }

    /// <summary>It has no edges, and at first refuses to say so.</summary>
    private sealed class Manager : HttpMessageHandler
    {
        public bool Refuses { get; set; } = true;

        public int Refusals { get; private set; }

        public int Writes { get; private set; }

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var path = request.RequestUri!.AbsolutePath;
            var isService = path.Contains("/services/", StringComparison.Ordinal);
            Refusals += isService && Refuses ? 1 : 0;
            Writes += request.Method == HttpMethod.Post ? 1 : 0;
            var status = isService && Refuses ? HttpStatusCode.Forbidden
                : isService || (request.Method == HttpMethod.Get && path.Contains("/configs/", StringComparison.Ordinal))
                    ? HttpStatusCode.NotFound
                    : HttpStatusCode.OK;
            var json = path.EndsWith("/configs", StringComparison.Ordinal) ? "[]" : "{}";
            return Task.FromResult(new HttpResponseMessage(status) { Content = new StringContent(json) });
        }
    }
}
