using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>Several projects behind the reverse proxy on real engines, through mistakes, changes and outages.</summary>
[Trait("Category", "slow")]
[Long(Part.Proxy)]
public sealed class EdgeOperationsTests : IAsyncDisposable
{
    /// <summary>Answers /who with the variable NAME, and /cgi-bin/slow too, but after a minute if it is "far".</summary>
    private const string Server = "mkdir -p /www/cgi-bin; echo $NAME >/www/who; echo '#!/bin/sh' >/www/cgi-bin/slow; "
        + "echo '[ $NAME = far ] && sleep 60; echo; echo $NAME' >>/www/cgi-bin/slow; chmod +x /www/cgi-bin/slow; "
        + "trap exit TERM; httpd -p 8000 -h /www; while :; do sleep 0.2; done";

    private readonly Cluster _cluster = new();
    private readonly HttpClient _client = new() { Timeout = TimeSpan.FromSeconds(50) };
    private string _image = "";

    private string Socket => _cluster.Peer.Socket(_cluster.Hosts);

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task Projects_are_kept_apart_and_told_why_a_route_fails()
    {
        await StartAsync();
        Assert.EndsWith("/16", (await _cluster.Docker("network inspect skep-edge_services --format '{{(index .IPAM.Config 0).Subnet}}'")).Out.Trim());
        await CreateAsync("api", "foreign", "--label skep.ports=api.test:8000/http");
        using var folder = new ComposeFolder(_cluster);
        var edges = await EdgeTasksAsync();

        var wrong = (await folder.DeployAsync(Wiki(port: 8080))).OrFail().Out;
        Assert.Contains("warning: the reverse proxy cannot reach wiki_web: connection refused on port 8080", wrong, StringComparison.Ordinal);
        await Eventually.SeeAsync("the cause", 20, () => SkepTool.Try("-H", Socket, "why", "wiki_web"),
            why => why.Out.Contains("connection refused on port 8080", StringComparison.Ordinal));

        var right = (await folder.DeployAsync(Wiki(port: 8000))).OrFail().Out;
        Assert.Contains("Route: https://wiki.test", right, StringComparison.Ordinal);
        Assert.DoesNotContain("cannot reach", right, StringComparison.Ordinal);
        Assert.Equal("own", await FromWikiAsync("api"));
        await EdgeAsync("up", "--image", _image, "--access-log", "--trusted-proxy", "192.0.2.0/24");
        Assert.Contains("wkii.test has no certificate", await EdgeAsync("up", "--image", _image, "--default-certificate", "wkii.test"));
        Assert.DoesNotContain("no certificate", await EdgeAsync("up", "--image", _image, "--default-certificate", "wiki.test"));
        Assert.Equal(edges, await EdgeTasksAsync());

        await CreateAsync("stack_api", "namesake", network: "name=skep-edge_services,alias=api");
        await Eventually.SeeAsync("only the service's own task", 20,
            () => Task.WhenAll(Enumerable.Range(0, 10).Select(_ => GetAsync("api.test"))), answers => answers.All(answer => answer == "foreign"));
        await Eventually.SeeAsync("the other project's service", 40, () => FromWikiAsync("stack_api"), answer => answer == "namesake");

        var isolated = $"x-isolate-routes: true\n{Wiki(port: 8000, scheme: "http")}";
        Assert.Contains("restart skep-edge_edge", (await folder.DeployAsync(isolated)).OrFail().Out, StringComparison.Ordinal);
        Assert.Equal(("web", ""), (await GetAsync("wiki.test"), await FromWikiAsync("stack_api")));
        edges = await EdgeTasksAsync();
        Assert.Contains("up to date", (await folder.DeployAsync(isolated)).OrFail().Out, StringComparison.Ordinal);
        await EdgeAsync("up", "--image", _image);
        Assert.Equal(edges, await EdgeTasksAsync());

        // As an interrupted deployment leaves the proxy.
        await _cluster.Docker("service update -d --force --update-monitor 40s skep-edge_edge");
        var resumed = (await folder.DeployAsync($"x-isolate-routes: true\n{Wiki(port: 8000)}")).OrFail().Out;
        Assert.Contains("skep-edge_edge: restarting", resumed, StringComparison.Ordinal);
        await EdgeAsync("up", "--image", _image);
        edges = await EdgeTasksAsync();
        await _cluster.Docker("stack rm wiki");
        await EdgeAsync("up", "--image", _image, "--access-log=false");
        Assert.Equal(edges, await EdgeTasksAsync());
        Assert.Contains("closes ports 80 and 443", await EdgeAsync("up", "--image", "box:1", "--dry-run"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_full_address_pool_refuses_isolation_until_a_project_is_removed()
    {
        _cluster.InitOptions = "--default-addr-pool 10.200.0.0/21";
        await StartAsync();
        using var folder = new ComposeFolder(_cluster);
        Task<CommandResult> DeployAsync(string name) => folder.DeployAsync($$"""
            name: {{name}}
            x-isolate-routes: true
            networks: { default: { ipam: { config: [{ subnet: 10.201.{{name.Length}}.0/24 }] } } }
            services:
              web:
                image: box:1
                init: true
                command: [sh, -c, "mkdir -p /www; echo {{name}} >/www/who; exec httpd -f -p 8000 -h /www"]
                x-ports: ["{{name}}.test:8000/http"]
                deploy: { endpoint_mode: dnsrr, update_config: { monitor: 1s } }
            """);
        (await DeployAsync("old")).OrFail();
        for (var number = 0; number < 8; number++)
            await _cluster.Docker($"network create --driver overlay filler{number}");
        var waiting = (await _cluster.Docker("network ls -q --filter name=filler")).Lines.ToList();
        foreach (var network in waiting)
        {
            if (!(await _cluster.Docker($"network inspect {network}")).Out.Contains("vxlanid_list", StringComparison.Ordinal))
                await _cluster.Docker($"network rm {network}");
        }

        Assert.Contains("no free subnet", (await DeployAsync("newer")).Err, StringComparison.Ordinal);
        Assert.Equal("old", await GetAsync("old.test"));

        await _cluster.Docker("stack rm old");
        (await DeployAsync("newer")).OrFail();
        Assert.Equal("newer", await GetAsync("newer.test"));
    }

    [Fact]
    public async Task A_private_CA_and_its_account_binding_are_kept_and_its_failures_reported()
    {
        await StartAsync();
        await CreateAsync("web", "web", "--label skep.ports=web.example.org:8000");
        Task<CommandResult> RoutesAsync() => SkepTool.Try("-H", Socket, "edge", "routes");
        async Task<string> CertificatesAsync() => (await _cluster.Docker("config ls -q --filter label=skep.edge.host=web.example.org")).Out;
        var inner = await Eventually.SeeAsync("the internal CA's certificate", 40, CertificatesAsync, ids => ids.Length > 0);
        using var authority = new TestAuthority(_cluster.Hosts.Address("h254"), _cluster.Hosts.Address("h1")) { AccountKey = new('k', 40) }.Prepare();
        await authority.StartAsync();
        using var folder = new ComposeFolder(_cluster);
        folder.Write("eab", authority.AccountKey!);

        await EdgeAsync("up", "--image", _image, "--authority", authority.Acme, "--eab-key-id", "kid", "--eab-key-file", $"{folder.FullName}/eab");
        await Eventually.SeeAsync("the failure", 60, RoutesAsync, routes => routes.Out.Contains("set SSL_CERT_FILE", StringComparison.Ordinal));

        await EdgeAsync(authority.Trust, "up", "--image", _image);
        await Eventually.SeeAsync("the private CA's certificate", 45, CertificatesAsync, ids => ids.Length > 0 && ids != inner);
        Assert.Contains("up to date", await EdgeAsync("up", "--image", _image), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_admin_isolates_a_project_in_a_namespace()
    {
        Assert.SkipWhen(_cluster.Unavailable is not null, _cluster.Unavailable ?? "");
        await _cluster.NeedAsync();
        _image = await Monitoring.LoadAgentAsync(_cluster.Hosts, "h1", "h2");
        await SkepTool.Run("-H", Socket, "namespace", "create", "team-a", "--nodes", "h2", "--yes");
        var inside = new Dictionary<string, string> { ["SKEP_NAMESPACE"] = "team-a", ["PATH"] = await TestPrograms.PathWithComposeAsync() };
        await EdgeAsync(inside, "up", "--image", _image, "--authority", "internal", "--docker-socket", Socket["unix://".Length..]);
        using var folder = new ComposeFolder(_cluster);
        folder.Write("compose.yaml", $"x-isolate-routes: true\n{Wiki(port: 8000, scheme: "http").Replace("==h1", "==h2", StringComparison.Ordinal)}");

        (await Command.Run(SkepTool.Program, ["-H", Socket, "deploy", "--yes", "-f", $"{folder.FullName}/compose.yaml"],
            TimeSpan.FromMinutes(4), environment: inside)).OrFail();

        Assert.Equal("web", await GetAsync("wiki.test", edge: "h2"));
        Assert.Contains("up to date", await EdgeAsync(inside, "up", "--image", _image), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Edges_prefer_their_site_and_survive_the_loss_of_the_controller_and_of_a_node()
    {
        await StartAsync();
        await _cluster.Docker("node update --label-add site=a h1");
        await _cluster.Docker("node update --label-add site=b h2");
        await CreateAsync("web", "{{.Node.Hostname}}", "--mode global --label skep.ports=web.test:8000/http");
        foreach (var host in (string[])["h1", "h2"])
        {
            await Eventually.SeeAsync($"the task in the site of {host}", 30,
                () => Task.WhenAll(Enumerable.Range(0, 6).Select(_ => GetAsync("web.test", edge: host))), answers => answers.All(answer => answer == host));
        }
        const string Pool = "--label 'traefik.http.routers.pool.rule=Host(`pool.test`)' --label traefik.http.services.pool.loadbalancer.server.port=8000";
        await _cluster.Docker("node update --label-rm site h1");
        await CreateAsync("near", "near", $"--constraint node.hostname==h1 {Pool}");
        await CreateAsync("far", "far", $"--constraint node.hostname==h2 {Pool}");
        await Eventually.SeeAsync("both services", 40, () => GetAsync("pool.test"), answer => answer == "far");

        await _cluster.Docker("service scale -d skep-edge_control=0");
        await _cluster.WaitForReplicas("skep-edge_control", "0/0");
        await _cluster.Docker("service update -q --force skep-edge_edge", limit: TimeSpan.FromMinutes(3));
        Assert.StartsWith("h", await GetAsync("web.test", edge: "h2"), StringComparison.Ordinal);

        await Eventually.SeeAsync("the far task", 20, () => GetAsync("pool.test"), answer => answer == "far");
        var open = Task.WhenAll(GetAsync("pool.test", "/cgi-bin/slow"), GetAsync("pool.test", "/cgi-bin/slow"));
        await Task.Delay(TimeSpan.FromSeconds(2), TestContext.Current.CancellationToken);
        await _cluster.Hosts.Unplug("h2");
        Assert.Equal(["near", "near"], await open);
    }

    private static string Wiki(int port, string scheme = "https") => $$"""
        name: wiki
        x-box: &box
          image: box:1
          command: [sh, -c, "{{Server.Replace("$", "$$", StringComparison.Ordinal)}}"]
          deploy: { endpoint_mode: dnsrr, update_config: { monitor: 1s }, placement: { constraints: [node.hostname==h1] } }
        services:
          web: { <<: *box, environment: { NAME: web }, x-ports: ["wiki.test:{{port}}/{{scheme}}"] }
          api: { <<: *box, environment: { NAME: own } }
        """;

    private async Task StartAsync()
    {
        Assert.SkipWhen(_cluster.Unavailable is not null, _cluster.Unavailable ?? "");
        await _cluster.NeedAsync();
        _image = await Monitoring.LoadAgentAsync(_cluster.Hosts, "h1", "h2");
        await EdgeAsync("up", "--image", _image, "--authority", "internal", "--docker-socket", Socket["unix://".Length..]);
    }

    private async Task CreateAsync(string service, string name, string options = "", string network = "skep-edge_services")
    {
        var script = Convert.ToBase64String(System.Text.Encoding.ASCII.GetBytes(Server));
        await _cluster.Docker($"{Cluster.Create} --name {service} --env NAME={name} --endpoint-mode dnsrr --network {network} {options} "
            + $"box:1 sh -c 'echo {script} | base64 -d | sh'");
        await _cluster.WaitForReplicas(service, options.Contains("global", StringComparison.Ordinal) ? "2/2" : "1/1");
    }

    private Task<string> EdgeAsync(params string[] arguments) => EdgeAsync(new Dictionary<string, string>(), arguments);

    private async Task<string> EdgeAsync(IReadOnlyDictionary<string, string> environment, params string[] arguments) =>
        (await Command.Run(SkepTool.Program, ["-H", Socket, "edge", .. arguments], TimeSpan.FromMinutes(4), environment: environment)).OrFail().Out;

    private async Task<string[]> EdgeTasksAsync() =>
        [.. (await _cluster.Docker("service ps -q --filter desired-state=running skep-edge_edge")).Lines.Order(StringComparer.Ordinal)];

    /// <summary>What a name answers inside the wiki's web container; empty if it cannot be reached.</summary>
    /// <remarks>The engine passes a foreign name with the search domain on to the host's DNS server, which takes 10 s to time out here.</remarks>
    private async Task<string> FromWikiAsync(string name)
    {
        var containers = await Eventually.SeeAsync("one web container", 30, () => _cluster.Containers("h1", "wiki_web"), found => found.Length == 1);
        return (await _cluster.TryEngine("h1", $"exec {containers[0]} timeout 25 wget -qO- http://{name}:8000/who")).Out.Trim();
    }

    private async Task<string> GetAsync(string host, string path = "/who", string edge = "h1")
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"http://{_cluster.Hosts.Address(edge)}{path}") { Headers = { Host = host } };
        using var answer = await _client.SendAsync(request);
        return (await answer.Content.ReadAsStringAsync()).Trim();
    }
}
