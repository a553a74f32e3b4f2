using System.Net;
using Skep.Client;
using Skep.Edge;
using Xunit;
using Types = Skep.Docker.Types;

namespace Skep.UnitTests.Edge;

public sealed class StoppedServicesTests
{
    [Fact]
    public async Task A_service_is_stopped_from_scaling_to_zero_until_a_task_runs()
    {
        var manager = new FakeManager();
        using var api = DockerApi.Connect(manager, "manager");
        var stopped = new StoppedServices(api);
        async Task<bool> IsStoppedAsync(ulong replicas, string taskState)
        {
            manager.TaskState = taskState;
            var spec = new Types.ServiceSpec
            {
                Labels = new() { ["traefik.enable"] = "true", ["traefik.http.routers.web.rule"] = "Host(`shop.test`)" },
                Mode = new() { Replicated = new() { Replicas = replicas } },
            };
            return (await stopped.ReadAsync([new() { ID = "web", Spec = spec }], TestContext.Current.CancellationToken)).Contains("web");
        }

        Assert.True(await IsStoppedAsync(0, "running"));
        Assert.True(await IsStoppedAsync(1, "starting"));
        Assert.False(await IsStoppedAsync(1, "running"));
        Assert.False(await IsStoppedAsync(1, "failed"));
    }

    private sealed class FakeManager : HttpMessageHandler
    {
        public string TaskState { get; set; } = "";

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var json = request.RequestUri!.AbsolutePath.EndsWith("/tasks", StringComparison.Ordinal)
                ? $$"""[{ "ServiceID": "web", "DesiredState": "running", "Status": { "State": "{{TaskState}}" } }]"""
                : "{}";
            return Task.FromResult(new HttpResponseMessage(HttpStatusCode.OK) { Content = new StringContent(json) });
        }
    }
}
