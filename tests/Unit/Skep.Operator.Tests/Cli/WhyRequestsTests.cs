using System.Net;
using Skep.Client;
using Skep.Operations.Containers;
using Xunit;

namespace Skep.UnitTests.Cli;

/// <summary>A list of 200,000 tasks takes seconds, and skep why needs none.</summary>
public sealed class WhyRequestsTests
{
    [Theory]
    [InlineData("web", "")]
    [InlineData("web.2", "web.2")]
    public async Task The_tasks_of_the_whole_service_are_not_listed(string name, string task)
    {
        using var manager = new Manager();
        using var api = DockerApi.Connect(manager, "manager");

        Assert.Equal(("s1", task), await TaskChoice.IdentifyAsync(api, name, default));

        Assert.All(manager.TaskQueries, query => Assert.Contains("\"web.2.\"", query, StringComparison.Ordinal));
    }

    private sealed class Manager : HttpMessageHandler
    {
        public List<string> TaskQueries { get; } = [];

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var isForTasks = request.RequestUri!.AbsolutePath.EndsWith("/tasks", StringComparison.Ordinal);
            if (isForTasks)
                TaskQueries.Add(Uri.UnescapeDataString(request.RequestUri.Query));
            var json = isForTasks ? """[{"ID":"t2","Slot":2}]""" : """[{"ID":"s1","Spec":{"Name":"web"}}]""";
            return Task.FromResult(new HttpResponseMessage(HttpStatusCode.OK) { Content = new StringContent(json) });
        }
    }
}
