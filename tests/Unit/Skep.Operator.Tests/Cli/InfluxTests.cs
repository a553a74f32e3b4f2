using System.IO.Compression;
using System.Net;
using System.Text;
using Skep.Client;
using Skep.Operations.Monitoring;
using Xunit;

namespace Skep.UnitTests.Cli;

public sealed class InfluxTests
{
    private static readonly DateTimeOffset Now = DateTimeOffset.FromUnixTimeSeconds(1_800_000_000);

    [Fact]
    public async Task A_cluster_gives_the_series_of_the_experiments()
    {
        var nodes = DockerObject.List<Docker.Types.Node>("""[{"ID":"n1","Description":{"Hostname":"alpha one","Resources":{"NanoCPUs":2000000000,"MemoryBytes":4096}}}]""");
        var services = DockerObject.List<Docker.Types.Service>("""[{"ID":"s1","Spec":{"Name":"web"}}]""");
        const string Running = """{"ServiceID":"s1","NodeID":"n1","Spec":{"ContainerSpec":{"Image":"box:1"}},"Status":{"State":"running"}}""";
        const string Waiting = """{"ServiceID":"s1","Spec":{"ContainerSpec":{"Image":"box:1"}},"Status":{"State":"pending","Err":"no suitable node (a, b=\\)"}}""";
        using var tasks = new MemoryStream(Encoding.UTF8.GetBytes($"[{Running},{Running},{Waiting}]"));

        Assert.Equal(
            [
                "swarm n_nodes=1i,n_services=1i,n_tasks=3i 1800000000000000000",
                @"swarm_node,node_hostname=alpha\ one,node_id=n1 cpu_shares=2000000000i,memory=4096i 1800000000000000000",
                @"swarm_task,image=box:1,node_name=alpha\ one,service_name=web,status=running n_tasks=2i 1800000000000000000",
                @"swarm_task,err=no\ suitable\ node\ (a\,\ b\=/),image=box:1,service_name=web,status=pending n_tasks=1i 1800000000000000000",
                "swarm_task_status,status=running n_tasks=2i 1800000000000000000",
                "swarm_task_status,status=pending n_tasks=1i 1800000000000000000",
            ],
            await SwarmPoints.MakeAsync(nodes, services, tasks, Now, TestContext.Current.CancellationToken));
    }

    [Fact]
    public void Metrics_become_points_with_their_labels_as_tags() => Assert.Equal(
        ["a_total,instance=m1:9323 value=5 1800000000000000000", "b,instance=m1:9323,name=x}\\ \"y\"\\ z value=0.25 1800000000000000000"],
        MetricsPoints.Make("""
            # HELP a_total Things.
            # TYPE a_total counter
            a_total 5
            b{name="x} \"y\" z"} 0.25
            c NaN
            d_bucket{le="1"} 3
            no metric at all{
            """.ReplaceLineEndings("\n"), "m1:9323", Now));

    [Theory]
    [InlineData("http://h:8086?db=swarm", "/write?db=swarm", "Basic dTpw")]
    [InlineData("http://h:8086/write?db=swarm", "/write?db=swarm", "Basic dTpw")]
    [InlineData("http://h:8086/?org=me&bucket=swarm", "/api/v2/write?org=me&bucket=swarm", "Token u:p")]
    public async Task Both_versions_are_written_to_as_they_want_it(string url, string path, string authorization)
    {
        var server = new Server();
        using var writer = new InfluxWriter(url, "u:p", server);
        await writer.WriteAsync(["a b=1i 1", "a b=2i 2"], TestContext.Current.CancellationToken);
        Assert.Equal([(path, authorization, "a b=1i 1\na b=2i 2")], server.Taken);
    }

    [Theory]
    [InlineData("h:8086?db=swarm")]
    [InlineData("http://h:8086")]
    public void A_URL_that_names_no_place_is_refused(string url) => Assert.Contains("?db=NAME", Assert.Throws<CommandException>(() => new InfluxWriter(url, null)).Message, StringComparison.Ordinal);

    [Fact]
    public async Task What_could_not_be_written_is_written_later_up_to_a_limit()
    {
        var server = new Server { Answer = HttpStatusCode.ServiceUnavailable };
        using var writer = new InfluxWriter("http://h:8086?db=swarm", null, server);
        for (var i = 0; i < 500; i++)
            await Assert.ThrowsAsync<CommandException>(() => writer.WriteAsync([$"a b={i}i"], TestContext.Current.CancellationToken));
        server.Answer = HttpStatusCode.NoContent;
        await writer.WriteAsync([], TestContext.Current.CancellationToken);
        Assert.InRange(server.Taken.Count, 10, 400);
        Assert.Equal("a b=499i", server.Taken[^1].Lines);
    }

    /// <summary>422 is InfluxDB 2's answer to points that are older than its bucket keeps them.</summary>
    [Theory]
    [InlineData(HttpStatusCode.BadRequest)]
    [InlineData(HttpStatusCode.UnprocessableEntity)]
    public async Task Lines_that_are_refused_for_good_do_not_hold_up_the_others(HttpStatusCode refusal)
    {
        var server = new Server { Answer = refusal };
        using var writer = new InfluxWriter("http://h:8086?db=swarm", null, server);
        await Assert.ThrowsAsync<CommandException>(() => writer.WriteAsync(["bad"], TestContext.Current.CancellationToken));
        server.Answer = HttpStatusCode.NoContent;
        await writer.WriteAsync(["good"], TestContext.Current.CancellationToken);
        Assert.Equal("good", Assert.Single(server.Taken).Lines);
    }

    private sealed class Server : HttpMessageHandler
    {
        public HttpStatusCode Answer { get; set; } = HttpStatusCode.NoContent;

        public List<(string Path, string Authorization, string Lines)> Taken { get; } = [];

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            using var lines = new StreamReader(new GZipStream(await request.Content!.ReadAsStreamAsync(cancellationToken), CompressionMode.Decompress));
            if (Answer == HttpStatusCode.NoContent)
                Taken.Add((request.RequestUri!.PathAndQuery, $"{request.Headers.Authorization}", await lines.ReadToEndAsync(cancellationToken)));
            return new HttpResponseMessage(Answer) { Content = new StringContent("") };
        }
    }
}
