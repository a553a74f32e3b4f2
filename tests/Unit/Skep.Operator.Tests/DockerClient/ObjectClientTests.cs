using System.Net;
using System.Text.Json;
using Skep.Client;
using Skep.Docker;
using Xunit;

namespace Skep.UnitTests.DockerClient;

public sealed class ObjectClientTests
{
    private readonly List<Uri> _requests = [];

    [Fact]
    public async Task A_name_cannot_change_the_endpoint()
    {
        using var api = Answering("{}");

        await api.Services.DeleteAsync("../nodes/n1?force=1", default);

        Assert.EndsWith("/services/..%2Fnodes%2Fn1%3Fforce%3D1", _requests[^1].PathAndQuery, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_search_by_name_ignores_longer_names()
    {
        using var api = Answering("""[{"ID":"1","Spec":{"Name":"web2"}},{"ID":"2","Spec":{"Name":"web"}}]""");

        Assert.Equal("2", (await api.Configs.FindByNameAsync("web", default))?.ID);
        Assert.Null(await api.Configs.FindByNameAsync("we", default));
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(250, 1)]
    public async Task Many_values_are_asked_for_in_short_requests(int count, int found)
    {
        using var api = Answering("""[{"ID":"1"}]""");
        var ids = Enumerable.Range(0, count).Select(number => $"s{number}").ToList();

        Assert.Equal(found, (await api.Tasks.ListAnyAsync(Filter.Service, ids, default)).Count);

        var asked = _requests.Where(uri => uri.Query.Length > 0).Select(ServicesIn).ToList();
        Assert.Equal(ids, asked.SelectMany(values => values));
        Assert.All(asked, values => Assert.InRange(values.Length, 1, 100));
    }

    [Theory]
    [InlineData("\"running\"", TaskState.Running)]
    [InlineData("\"orphaned\"", TaskState.Orphaned)]
    [InlineData("\"hibernating\"", TaskState.None)]
    [InlineData("null", TaskState.None)]
    public async Task A_task_is_read_whatever_its_state(string json, TaskState state)
    {
        using var api = Answering($$"""{"Status":{"State":{{json}} } }""");

        Assert.Equal(state, (await api.Tasks.GetAsync("t1", default)).Status.State);
    }

    private static string[] ServicesIn(Uri request) =>
        JsonSerializer.Deserialize<Dictionary<string, string[]>>(Uri.UnescapeDataString(request.Query.Split('=')[1]))!["service"];

    private DockerApi Answering(string json) => DockerApi.Connect(new Manager(json, _requests), "manager");

    private sealed class Manager(string json, List<Uri> requests) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            requests.Add(request.RequestUri!);
            return Task.FromResult(new HttpResponseMessage(HttpStatusCode.OK) { Content = new StringContent(json) });
        }
    }
}
