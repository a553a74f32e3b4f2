using System.Net;
using Skep.Client;
using Skep.Edge;
using Xunit;

namespace Skep.UnitTests.Edge;

public sealed class TaskDirectoryTests
{
    [Fact]
    public async Task A_removed_service_has_no_tasks()
    {
        using var api = DockerApi.Connect(new EmptyManager(), "manager");
        Assert.Empty(await new TaskDirectory(api, TimeProvider.System).OfAsync("blog_web", TimeSpan.Zero));
    }

    private sealed class EmptyManager : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromResult(request.RequestUri!.AbsolutePath.EndsWith("/tasks", StringComparison.Ordinal)
                ? new HttpResponseMessage(HttpStatusCode.NotFound)
                {
                    Content = new StringContent("""{"message":"service blog_web not found"}"""),
                }
                : new(HttpStatusCode.OK) { Content = new StringContent("{}") });
    }
}
