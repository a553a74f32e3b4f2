using System.Text;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>A Compose project whose services say in labels which requests they get, Skep's own and Traefik's, on real engines.</summary>
[Trait("Category", "slow")]
public sealed class EdgeLabelsTests(SecondCluster second) : SecondClusterTest(second), IDisposable
{
    private const string Project = """
        name: site
        x-box: &box
          image: box:1
          command: sh -c 'mkdir -p /www; echo $$NAME >/www/who; trap exit TERM; httpd -p 8000 -h /www; while :; do sleep 0.2; done'
        services:
          web:
            <<: *box
            environment: { NAME: web }
            x-ports: ["site.test:8000/http"]
            labels:
              skep.edge.redirect: old.test
              skep.edge.login: ann:$$apr1$$H6uskkkW$$nqEu2b4C8VmgHw.ewdtsY/
          api:
            <<: *box
            environment: { NAME: api }
            labels:
              - traefik.enable=true
              - traefik.docker.network=proxy
              - traefik.http.routers.api.rule=Host(`site.test`) && PathPrefix(`/api`)
              - traefik.http.routers.api.middlewares=api-path@docker
              - traefik.http.middlewares.api-path.stripprefix.prefixes=/api
              - traefik.http.services.api.loadbalancer.server.port=8000
          other:
            <<: *box
            environment: { NAME: other }
            labels: { traefik.http.routers.other.rule: Host(`other.test`) }
        """;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("skep-labels-");
    private readonly HttpClient _client = new(new SocketsHttpHandler { AllowAutoRedirect = false });

    public void Dispose()
    {
        _client.Dispose();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task Labels_of_a_project_lead_requests_to_its_services()
    {
        var image = await Monitoring.LoadAgentAsync(Cluster.Hosts);
        var socket = Cluster.Peer.Socket(Cluster.Hosts);
        // No name here needs a certificate, so nobody is asked for one.
        (await SkepTool.Run("-H", socket, "edge", "up", "--image", image, "--authority", "https://127.0.0.1:1/", "--docker-socket", socket["unix://".Length..])).OrFail();
        try
        {
            var file = Path.Combine(_folder.FullName, "compose.yaml");
            File.WriteAllText(file, Project);
            var path = new Dictionary<string, string> { ["PATH"] = await TestPrograms.PathWithComposeAsync() };
            Task<CommandResult> DeployAsync() => Command.Run(SkepTool.Program, ["-H", socket, "deploy", "--yes", "-f", file], TimeSpan.FromMinutes(2), environment: path);
            const string Fault = "services.other: Traefik router other is disabled: its port is not known: add the label traefik.http.services.other.loadbalancer.server.port=8000";
            Assert.Contains(Fault, (await DeployAsync()).Err, StringComparison.Ordinal);
            // The same label is only a warning once it is deployed.
            (await Cluster.Docker($"{Create} --name site_other --label com.docker.stack.namespace=site --label 'traefik.http.routers.other.rule=Host(`other.test`)' box:1 sleep 1d")).OrFail();
            Assert.Contains($"note: {Fault}", (await DeployAsync()).OrFail().Out, StringComparison.Ordinal);
            await Eventually.SeeAsync("the api", 60, () => AskAsync("site.test", "/api/who"), answer => answer == "200 api");
            await Eventually.SeeAsync("the site", 60, () => AskAsync("site.test", "/who", "ann:open sesame"), answer => answer == "200 web");
            Assert.Equal("401 Authentication required.", await AskAsync("site.test", "/who"));
            Assert.Equal("301 http://site.test/who", await AskAsync("old.test", "/who"));
            Assert.Equal("503 This route is closed because its configuration is invalid.", await AskAsync("other.test", "/who"));
            Assert.Equal("404 No route matches this request.", await AskAsync("unknown.test", "/who"));
        }
        finally
        {
            await Cluster.TryDocker("stack rm site");
            (await SkepTool.Run("-H", socket, "edge", "down", "--yes")).OrFail();
            await Cluster.TryDocker("stack rm skep-edge");
        }
    }

    [Fact]
    public async Task The_proxy_keeps_its_options_and_its_CA_and_survives_a_bad_update()
    {
        var image = await Monitoring.LoadAgentAsync(Cluster.Hosts, "h1", "h2");
        var socket = Cluster.Peer.Socket(Cluster.Hosts);
        Task<CommandResult> EdgeAsync(params string[] arguments) => Command.Run(SkepTool.Program, ["-H", socket, "edge", .. arguments], TimeSpan.FromMinutes(3));
        (await EdgeAsync("up", "--image", image, "--authority", "internal", "--access-log", "--docker-socket", socket["unix://".Length..])).OrFail();
        (await Cluster.Docker($"{Create} --name site --label skep.ports=site.test:80/https box:1 sleep 1d")).OrFail();
        var root = await Eventually.SeeAsync("the internal CA", 30, () => EdgeAsync("certificate", "root"), answer => answer.ExitCode == 0);
        Assert.Contains("skep-edge is up to date", (await EdgeAsync("up", "--image", image)).OrFail().Out, StringComparison.Ordinal);

        Assert.Contains("no available node meets", (await EdgeAsync("up", "--image", image, "--constraint", "node.labels.edge==true")).Err, StringComparison.Ordinal);
        Assert.Contains("Rolled back to release 1", (await EdgeAsync("up", "--image", image, "--docker-socket", "/no/such.sock")).Err, StringComparison.Ordinal);
        Assert.Equal(["1/1", "2/2"], (await Cluster.Docker("service ls --filter name=skep-edge --format {{.Replicas}}")).Lines);

        (await Cluster.Docker("stack rm skep-edge")).OrFail();
        (await EdgeAsync("up", "--image", image)).OrFail();
        Assert.Equal(root.Out, (await EdgeAsync("certificate", "root")).Out);
        Assert.Contains("--access-log", (await Cluster.Docker("service inspect skep-edge_control")).Out, StringComparison.Ordinal);
    }

    private async Task<string> AskAsync(string host, string path, string? login = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"http://{Cluster.Hosts.Address("h1")}{path}") { Headers = { Host = host } };
        if (login is not null)
            request.Headers.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(login)));
        try
        {
            using var answer = await _client.SendAsync(request);
            return $"{(int)answer.StatusCode} {answer.Headers.Location?.OriginalString ?? (await answer.Content.ReadAsStringAsync()).Trim()}";
        }
        catch (HttpRequestException e)
        {
            return e.Message;
        }
    }
}
