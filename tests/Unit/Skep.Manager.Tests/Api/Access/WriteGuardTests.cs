using System.Net;
using System.Text.Json.Nodes;
using Skep.UnitTests.Api.Swarm;
using Xunit;

namespace Skep.UnitTests.Api.Access;

/// <summary>What a role may write, where the route alone does not decide.</summary>
public sealed class WriteGuardTests : IAsyncLifetime
{
    private TeamsHost _teams = null!;

    public async ValueTask InitializeAsync() => _teams = await TeamsHost.StartAsync();

    public ValueTask DisposeAsync() => _teams.DisposeAsync();

    [Fact]
    public async Task An_operator_drains_nodes_and_changes_no_membership()
    {
        Assert.Equal("", await UpdateAsync("operator@red", "/nodes/beta", spec => spec["Availability"] = "drain"));
        Assert.Equal("red", (string?)(await _teams.As("admin").GetAsync("/nodes/beta"))["Spec"]!["Labels"]!["skep.namespace"]);
        foreach (var permit in (string[])["operator", "operator@red"])
        {
            Assert.Contains("only admins can promote", await UpdateAsync(permit, "/nodes/beta", spec => spec["Role"] = "manager"));
            Assert.Contains("only admins can change the label skep.namespace", await UpdateAsync(permit, "/nodes/beta", spec => spec["Labels"]!["skep.namespace"] = "blue"));
        }
    }

    [Fact]
    public async Task An_operator_uses_a_secret_only_in_its_stack()
    {
        await _teams.As("operator").PostAsync("/services/create", Given.Service("other"), HttpStatusCode.Created);
        Assert.Contains("only admins can use the secret of-nobody in this service", await UpdateAsync("operator", "/services/other", spec => Use(spec, "")));
        Assert.Contains("only admins can use the secret of-red@red in this service", await UpdateAsync("operator", "/services/of-nobody", spec => Use(spec, "red")));
        Assert.Contains("another stack", await UpdateAsync("operator", "/secrets/of-nobody", spec => spec["Labels"] = null));
        Assert.Equal("", await UpdateAsync("operator", "/services/of-nobody", spec => Use(spec, "")));
    }

    [Theory]
    [InlineData("shop", HttpStatusCode.Created)]
    [InlineData("blog", HttpStatusCode.Forbidden)]
    public async Task An_external_secret_is_shared_by_the_services_of_one_stack(string stack, HttpStatusCode expected)
    {
        var user = _teams.As("operator");
        var secret = await user.PostAsync("/secrets/create", """{"Name":"external","Data":"eA=="}""", HttpStatusCode.Created);
        await user.PostAsync("/services/create", Service("shop", "web"), HttpStatusCode.Created);
        await user.PostAsync("/services/create", Service(stack, "worker"), expected);

        string Service(string project, string name)
        {
            var spec = JsonNode.Parse(Given.Service($"{project}_{name}"))!;
            spec["Labels"]!["com.docker.stack.namespace"] = project;
            spec["TaskTemplate"]!["ContainerSpec"]!["Secrets"] =
                JsonNode.Parse($$"""[{"SecretID":"{{secret!["ID"]}}","SecretName":"external","File":{"Name":"pw","UID":"0","GID":"0"} }]""");
            return spec.ToJsonString();
        }
    }

    [Fact]
    public async Task An_operator_restarts_what_reaches_the_hosts_and_does_not_change_it()
    {
        static void Mount(JsonNode spec) => spec["TaskTemplate"]!["ContainerSpec"]!["Mounts"] = JsonNode.Parse("""[{"Type":"bind","Source":"/","Target":"/host"}]""");
        Assert.Contains("the mount of / from the host", await UpdateAsync("operator", "/services/of-nobody", Mount));
        Assert.Equal("", await UpdateAsync("admin", "/services/of-nobody", Mount));
        Assert.Equal("", await UpdateAsync("operator", "/services/of-nobody", spec => spec["TaskTemplate"]!["ForceUpdate"] = 1));
        Assert.Contains("only admins", await UpdateAsync("operator", "/services/of-nobody", spec => spec["TaskTemplate"]!["ContainerSpec"]!["Image"] = "mine"));
        Assert.Equal("", await UpdateAsync("operator", "/services/of-nobody", _ => { }, "&rollback=previous"));
        Assert.Equal("", await UpdateAsync("admin", "/services/of-nobody", spec => spec["TaskTemplate"]!["ContainerSpec"]!["Mounts"] = null));
        Assert.Contains("only admins can roll a service back to the mount of /", await UpdateAsync("operator", "/services/of-nobody", _ => { }, "&rollback=previous"));
    }

    [Fact]
    public async Task The_content_of_a_config_is_for_those_who_could_mount_it()
    {
        var key = await _teams.As("admin").PostAsync("/configs/create", """{"Name":"skep-images_key","Data":"eA=="}""", HttpStatusCode.Created);
        foreach (var (permit, config, content) in new[] { ("developer@red", "of-red", "eA=="), ("log-viewer@red", "of-red", null), ("operator", "of-nobody", "eA=="), ("operator", "skep-images_key", null) })
            Assert.Equal(content, (string?)(await _teams.As(permit).GetAsync($"/configs/{config}"))["Spec"]!["Data"]);
        Assert.Contains("only admins", await UpdateAsync("operator", "/services/of-nobody", spec => spec["TaskTemplate"]!["ContainerSpec"]!["Configs"] =
            JsonNode.Parse($$"""[{"ConfigID":"{{key!["ID"]}}","ConfigName":"skep-images_key","File":{"Name":"key","UID":"0","GID":"0"} }]""")));
    }

    [Fact]
    public async Task Only_admins_change_the_reverse_proxy_of_a_namespace()
    {
        const string Refusal = "only admins can change or remove a namespace's reverse proxy";
        Assert.Contains(Refusal, (await _teams.As("developer@red").CallAsync("POST", "/services/create", Given.Service("skep-edge_edge"))).Body.Replace("\\u0027", "'", StringComparison.Ordinal));
        await _teams.As("admin@red").PostAsync("/services/create", Given.Service("skep-edge_edge"), HttpStatusCode.Created);
        Assert.Contains("only admins", await UpdateAsync("operator@red", "/services/skep-edge_edge", _ => { }));
        Assert.Equal(HttpStatusCode.Forbidden, (await _teams.As("developer@red").CallAsync("DELETE", "/services/skep-edge_edge")).Code);
    }

    [Fact]
    public async Task Only_admins_write_the_notes_of_skep_volume()
    {
        static void Note(JsonNode spec) => spec["Labels"]!["skep.volume.pause"] = "data";
        Assert.Contains("is reserved for skep volume", await UpdateAsync("developer@red", "/services/of-red", Note));
        Assert.Equal("", await UpdateAsync("admin", "/services/of-red@red", Note));
        Assert.Equal("", await UpdateAsync("developer@red", "/services/of-red", spec => spec["TaskTemplate"]!["ForceUpdate"] = 1));
    }

    [Fact]
    public async Task An_operator_pauses_GitOps_but_does_not_end_it()
    {
        await _teams.As("admin").PostAsync("/secrets/create",
            """{"Name":"skep-follow-app","Data":"eA==","Labels":{"skep.follow":"https://git.test/app"}}""",
                HttpStatusCode.Created);
        Assert.Contains("skep deploy --pause app",
            await _teams.As("operator").RefusedAsync(HttpStatusCode.Forbidden, "DELETE", "/secrets/skep-follow-app"));
        Assert.Equal("", await UpdateAsync("operator", "/secrets/skep-follow-app",
            spec => spec["Labels"]!["skep.follow.paused"] = "true"));
    }

    [Theory]
    [InlineData("operator", "of-nobody")]
    [InlineData("developer@red", "of-red")]
    public async Task No_role_below_admin_has_the_managers_fetch_a_URL(string permit, string service) => Assert.Contains(
        "fetch a URL", await UpdateAsync(permit, $"/services/{service}", spec =>
            spec["Labels"]!["skep.scale.queue"] = "http://queue.test"));

    [Fact]
    public async Task A_namespaces_preview_refuses_a_URL_and_a_port_that_it_cannot_see()
    {
        const string Port = """ "EndpointSpec":{"Ports":[{"PublishedPort":80,"TargetPort":80,"PublishMode":"host"}]},""";
        static string Service(string name, string more) =>
            $$"""{ {{more}} "Name":"{{name}}","TaskTemplate":{"ContainerSpec":{"Image":"app"} } }""";
        await _teams.As("admin").PostAsync("/services/create", Service("proxy", Port), HttpStatusCode.Created);
        string[] services =
            [Service("a", Port), Service("b", Port.Replace("host", "ingress")),
                Service("c", """ "Labels":{"skep.scale.queue":"x"},""")];

        var answer = await _teams.As("developer@green").PostAsync("/skep/admission",
            $$"""{"Services":[{{string.Join(',', services)}}]}""");

        Assert.Equal(["a", "b", "c"], answer!["Refusals"]!.AsObject().Select(refusal => refusal.Key).Order());
        Assert.DoesNotContain("proxy", answer.ToJsonString());
    }

    [Fact]
    public async Task New_content_of_a_secret_stays_in_its_namespace()
    {
        Assert.Equal("", await UpdateAsync("developer@red", "/services/of-red", spec => Use(spec, "red")));
        Assert.Equal("", await UpdateAsync("developer@red", "/secrets/of-red", spec => spec["Data"] = "eQ=="));
        Assert.Equal(2, (await _teams.As("viewer@red").GetAsync("/secrets")).AsArray().Count);
        Assert.Equal("", await UpdateAsync("developer@red", "/services/of-red", spec => spec["TaskTemplate"]!["ForceUpdate"] = 1));
    }

    [Fact]
    public async Task The_history_has_what_was_done_and_what_was_refused()
    {
        await _teams.As("viewer@red").RefusedAsync(HttpStatusCode.Forbidden, "DELETE", "/services/of-red");
        await Eventually.SeeAsync("the refusal", 10, () => _teams.As("admin").CallAsync("GET", "/skep/history"), answer => answer.Body.Contains("refused: not for viewer@red", StringComparison.Ordinal));
        var own = (await _teams.As("viewer@red").GetAsync("/skep/history?kind=request")).AsArray();
        Assert.Equal(["service of-red", "network of-red", "secret of-red", "config of-red"], own.Select(entry => $"{entry!["kind"]} {entry["name"]}"));
    }

    [Theory]
    [InlineData("viewer@red", "DELETE", "/services/of-red", "DELETE /services/of-red")]
    [InlineData("viewer@red", "POST", "/services/RED/update", "POST /services/of-red/update")]
    [InlineData("viewer", "DELETE", "/services/RED", "DELETE /services/of-red@red")]
    [InlineData("viewer@blue", "DELETE", "/services/RED", "DELETE /services/RED")]
    [InlineData("viewer@blue", "DELETE", "/secrets/a%1Bb@red", "DELETE /secrets/a%1Bb%40red")]
    [InlineData("viewer", "PUT", "/volumes/LONG", "PUT /volumes/LONG...")]
    public async Task A_refused_request_names_its_object(string permit, string method, string path, string expected)
    {
        var id = (string)(await _teams.As("admin").GetAsync("/services/of-red@red"))["ID"]!;
        string Fill(string text, int length) => text.Replace("RED", id).Replace("LONG", new string('x', length));
        await _teams.As(permit).RefusedAsync(HttpStatusCode.Forbidden, method, Fill(path, 2000));

        async Task<List<string>> RefusalsAsync(string reader) =>
        [
            .. (await _teams.As(reader).GetAsync("/skep/history?filter=refused")).AsArray()
                .Select(entry => (string)entry!["name"]!),
        ];
        var seen = await Eventually.SeeAsync("the refusal", 10, () => RefusalsAsync("admin"), names => names.Count > 0);
        Assert.Equal([Fill(expected, 100)], seen);
        Assert.Empty(await RefusalsAsync("viewer@red"));
        Assert.Empty(await RefusalsAsync("viewer@blue"));
    }

    [Fact]
    public async Task A_namespace_that_is_not_there_permits_nothing()
    {
        Assert.StartsWith("there is no namespace gone", await _teams.As("developer@gone").RefusedAsync(HttpStatusCode.Forbidden, "GET", "/services"));
        await _teams.As("developer@gone").RefusedAsync(HttpStatusCode.Forbidden, "POST", "/services/create", Given.Service("web"));
    }

    private void Use(JsonNode spec, string space) => spec["TaskTemplate"]!["ContainerSpec"]!["Secrets"] =
        JsonNode.Parse($$"""[{"SecretID":"{{_teams.IdOf("/secrets", space)}}","SecretName":"{{TeamsHost.NameIn(space)}}","File":{"Name":"pw","UID":"0","GID":"0"} }]""");

    /// <returns>The refusal; empty if it was done.</returns>
    private async Task<string> UpdateAsync(string permit, string path, Action<JsonNode> change, string query = "")
    {
        var host = _teams.As(permit);
        var found = await host.GetAsync(path + "?insertDefaults=true");
        change(found["Spec"]!);
        var (code, body) = await host.CallAsync("POST", $"{path}/update?version={found["Version"]!["Index"]}{query}", found["Spec"]!.ToJsonString());
        return code == HttpStatusCode.OK ? "" : body;
    }
}
