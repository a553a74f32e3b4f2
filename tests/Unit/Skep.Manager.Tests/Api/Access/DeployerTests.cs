using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Skep.Client.Transport;
using Skep.Docker;
using Skep.Docker.Access;
using Skep.UnitTests.Api.Swarm;
using Xunit;

namespace Skep.UnitTests.Api.Access;

/// <summary>The deployer of the project shop, beside the projects bank and shop_v2, the reverse proxy and the registry.</summary>
public sealed partial class DeployerTests : IAsyncLifetime
{
    private const string Deployer = "deployer:shop";
    private const string ReadOnly = """ "ReadOnly":true """;
    private const string Writable = """ "ReadOnly":false """;
    private const string Subpath = """ "VolumeOptions":{"Subpath":"public"} """;

    private SwarmHost _host = null!;

    public async ValueTask InitializeAsync()
    {
        _host = await SwarmHost.StartAsync();
        foreach (var project in (string[])["shop", "bank", "shop_v2", "skep-edge"])
        {
            await CreateAsync("networks", $$"""{ {{Named(project, project == "skep-edge" ? "services" : "default")}},"Driver":"overlay"}""");
            await CreateAsync("secrets", $$"""{ {{Named(project, "key")}},"Data":"eA=="}""");
            await CreateAsync("configs", $$"""{ {{Named(project, "file")}},"Data":"eA=="}""");
            await CreateAsync("services", Service(project, "web", $$""" "Env":["PASSWORD=of-{{project}}."] """));
        }
        await CreateAsync("services", Service("skep-images", "store"));
        await CreateAsync("configs", $$"""{"Name":"{{BuiltInRegistry.KeyConfig}}","Data":"a2V5"}""");
    }

    public ValueTask DisposeAsync() => _host.DisposeAsync();

    public static TheoryData<string, string, string> Writes => new()
    {
        { "services", Service("shop", "db", """ "Mounts":[{"Type":"volume","Source":"shop_data","Target":"/d"}] """), "" },
        { "services", Service("shop", "db", """ "Mounts":[{"Type":"volume","Source":"{{.Service.Name}}-{{.Task.Slot}}","Target":"/d"}] """), "" },
        { "services", Service("shop", "db", task: """ "Networks":[{"Target":"shop_default"},{"Target":"skep-edge_services"}] """), "" },
        { "services", Service("bank", "db"), "does not belong" },
        { "services", Service("shop", "v2_db"), "does not belong" },
        { "services", Service("shop", "db").Replace("shop_db", "bank_db"), "does not belong" },
        { "services", Service("shop", "db", task: """ "Networks":[{"Target":"bank_default"}] """), "the network bank_default" },
        { "services", Service("shop", "db", """ "Mounts":[{"Type":"volume","Source":"bank_data","Target":"/d"}] """), "the volume bank_data" },
        { "services", Service("shop", "db", """ "Mounts":[{"Type":"volume","Source":"shop_v2_data","Target":"/d"}] """), "the volume shop_v2_data" },
        { "services", Service("shop", "db", Mounts(Writable, "shop_{{`v2`}}_data")), "template" },
        { "services", Service("shop", "db", Mounts(Writable, "shop_v {{- 2}}_data")), "template" },
        { "services", Service("shop", "db", Mounts(Writable, "shop_v{{.Task.Slot}}_data")), "does not belong" },
        { "services", Service("shop", "db", """ "Mounts":[{"Type":"bind","Source":"/","Target":"/d"}] """), "only admins" },
        { "services", Service("shop", "db", """ "CapabilityAdd":["SYS_ADMIN"] """), "only admins" },
        { "services", Service("shop", "db").Replace("\"Labels\":{", "\"Labels\":{\"skep.everywhere\":\"true\","), "affects the whole cluster" },
        { "networks", $$"""{ {{Named("shop", "back")}},"Driver":"overlay"}""", "" },
        { "networks", $$"""{ {{Named("shop", "back")}},"Driver":"overlay","Options":{"com.docker.network.driver.overlay.vxlanid_list":"4097"} }""", "only admins" },
        { "secrets", $$"""{ {{Named("shop", "other")}},"Data":"eA=="}""", "" },
        { "secrets", """{"Name":"shop_other","Data":"eA=="}""", "does not belong" },
        { "configs", Record("shop.release-1", "release", """ "io.skep.project":"shop" """), "" },
        { "configs", Record("bank.release-1", "release", """ "io.skep.project":"shop" """), "does not belong" },
        { "configs", Record("shop.release-1", "release", """ "io.skep.project":"bank" """), "does not belong" },
        { "configs", Record("shop.project.lease", "lease"), "" },
        { "configs", Record("bank.project.lease", "lease"), "does not belong" },
        { "configs", Record("shop_data.volume", "volume", """ "io.skep.volume":"shop_data","io.skep.volume.node":"n" """), "" },
        { "configs", Record("shop_data.volume", "volume", """ "io.skep.volume":"bank_data","io.skep.volume.node":"n" """), "does not belong" },
        { "configs", Record("bank_data.volume", "volume", """ "io.skep.volume":"bank_data","io.skep.volume.node":"n" """), "does not belong" },
        {
            "configs",
            Record("shop_skep-folder.srv.volume", "volume", """ "io.skep.volume":"shop_skep-folder.srv","io.skep.volume.node":"n" """),
            "does not belong"
        },
    };

    [Theory]
    [MemberData(nameof(Writes))]
    public async Task It_creates_only_its_own(string kind, string json, string refusal)
    {
        var (code, answer) = await As(Deployer).CallAsync("POST", $"{kind}/create", json);
        Assert.Contains(refusal, answer);
        Assert.Equal(refusal.Length == 0 ? HttpStatusCode.Created : HttpStatusCode.Forbidden, code);
    }

    [Theory]
    [InlineData(Deployer)]
    [InlineData("operator")]
    public async Task Only_admins_decide_what_runs_with_host_access(string permit)
    {
        const string Grant = """ "Sysctls":{"skep.host":"{\"namespaces\":[\"pid\"]}"} """;
        async Task RefusedAsync(string path, string json) =>
            Assert.Contains("host access", await As(permit).RefusedAsync(HttpStatusCode.Forbidden, "POST", path, json));

        await CreateAsync("services", Service("shop", "db", Grant));
        await RefusedAsync("services/create", Service("shop", "copy", Grant));
        await RefusedAsync(await UpdatePathAsync("shop_web"), Service("shop", "web", Grant));
        await RefusedAsync(await UpdatePathAsync("shop_db"), Service("shop", "db", $"{Grant},\"Args\":[\"id\"]"));
        var restarted = Service("shop", "db", Grant, "\"ForceUpdate\":1")
            .Replace("\"Labels\":{", "\"Labels\":{\"skep.deploy.time\":\"1\",");
        await As(permit).PostAsync(await UpdatePathAsync("shop_db"), restarted, HttpStatusCode.OK);
        await As("admin").PostAsync(await UpdatePathAsync("shop_db"), Service("shop", "db"), HttpStatusCode.OK);
        await RefusedAsync($"{await UpdatePathAsync("shop_db")}&rollback=previous", Service("shop", "db"));
    }

    [Fact]
    public async Task It_uses_a_foreign_secret_only_after_an_admin_has()
    {
        var id = (string?)(await _host.GetAsync("secrets/bank_key"))["ID"];
        var uses = $$""" "Secrets":[{"SecretID":"{{id}}","SecretName":"bank_key","File":{"Name":"k","UID":"0","GID":"0"} }] """;
        Assert.Contains("the secret bank_key", await As(Deployer).RefusedAsync(HttpStatusCode.Forbidden, "POST", "services/create", Service("shop", "db", uses)));
        await As("admin").PostAsync("services/create", Service("shop", "first", uses), HttpStatusCode.Created);
        await As(Deployer).PostAsync("services/create", Service("shop", "db", uses), HttpStatusCode.Created);
    }

    [Theory]
    [InlineData(ReadOnly, ReadOnly, "")]
    [InlineData(Writable, ReadOnly, "")]
    [InlineData(Writable, Subpath, "")]
    [InlineData(Subpath, Subpath, "")]
    [InlineData(ReadOnly, Writable, "gives more access")]
    [InlineData(Writable, """ "VolumeOptions":{"Labels":{"skep.shared":"true"}} """, "gives more access")]
    [InlineData(""" "VolumeOptions":{"Labels":{"skep.shared":"true"}} """, Writable, "gives more access")]
    [InlineData(Subpath, Writable, "gives more access")]
    [InlineData(Subpath, """ "VolumeOptions":{"Subpath":"private"} """, "gives more access")]
    [InlineData(""" "ReadOnly":true,"VolumeOptions":{"NoCopy":true} """, ReadOnly, "gives more access")]
    public async Task It_mounts_a_foreign_volume_only_as_it_was_given(string given, string wanted, string refusal)
    {
        await CreateAsync("services", Service("shop", "db", Mounts(given, "bank_data")));
        await ExpectAsync(refusal, "services/create", Service("shop", "second", Mounts(wanted, "bank_data")));
        await ExpectAsync(refusal, await UpdatePathAsync("shop_db"), Service("shop", "db", Mounts(wanted, "bank_data")));
    }

    [Theory]
    [InlineData(""" "Mounts":[{"Type":"volume","Source":"bank_data","Target":"/d"}] """, "\"ForceUpdate\":0")]
    [InlineData("\"Dir\":\"/\"", """ "Networks":[{"Target":"bank_default"}] """)]
    public async Task What_an_admin_has_removed_stays_removed(string container, string task)
    {
        const string Refusal = "an admin must make the first deployment";
        await CreateAsync("services", Service("shop", "db", container, task));
        await ExpectAsync("", "services/create",
            Service("shop", "db-run", container, task).Replace(DockerLabels.Stack, RecordLabels.RunProject));
        await As("admin").PostAsync(await UpdatePathAsync("shop_db"), Service("shop", "db"));

        await ExpectAsync(Refusal, await UpdatePathAsync("shop_db"), Service("shop", "db", container, task));
        await ExpectAsync(Refusal, $"{await UpdatePathAsync("shop_db")}&rollback=previous", Service("shop", "db"));
    }

    [Fact]
    public async Task The_backups_of_a_foreign_volume_stay_the_owners()
    {
        const string Refusal = "the volume bank_data does not belong to the project shop, and this x-backup";
        const string Often = """ "skep.backup":"* * * * *","skep.backup.keep":"1" """;
        var both = Mounts(ReadOnly, "bank_data", "shop_cache");
        await CreateAsync("services", Service("shop", "db", both));

        await ExpectAsync(Refusal, await UpdatePathAsync("shop_db"), Labelled(Service("shop", "db", both), Often));
        await ExpectAsync(Refusal, "services/create", Labelled(Service("shop", "cache", Mounts(Writable, "shop_cache")), Often));
        await ExpectAsync("", "services/create", Labelled(Service("shop", "files", Mounts(Writable, "shop_files")), Often));
        await ExpectAsync(Refusal, "services/create", Service("shop", "link", Mounts(Writable, "shop_files", "shop_cache")));

        const string Daily = """ "skep.backup":"daily" """;
        await As("admin").PostAsync(await UpdatePathAsync("shop_db"), Labelled(Service("shop", "db", both), Daily));
        await ExpectAsync("", await UpdatePathAsync("shop_db"),
            Labelled(Service("shop", "db", $"{both},\"Dir\":\"/new\""), Daily));
        await ExpectAsync(Refusal, await UpdatePathAsync("shop_db"), Labelled(Service("shop", "db", both), Often));
    }

    [Fact]
    public async Task It_locks_a_foreign_volume_for_a_deployment_but_leaves_its_record()
    {
        static string RecordOn(string node) =>
            Record("bank_data.volume", "volume", $$""" "io.skep.volume":"bank_data","io.skep.volume.node":"{{node}}" """);
        await CreateAsync("services", Service("shop", "db", Mounts(ReadOnly, "bank_data")));
        await CreateAsync("configs", RecordOn("first"));
        var record = await _host.GetAsync("configs/bank_data.volume");

        await ExpectAsync("", "configs/create", Record("bank_data.volume.lease", "lease"));
        await ExpectAsync("does not belong", $"configs/{record["ID"]}/update?version={record["Version"]!["Index"]}",
            RecordOn("other"));
        Assert.Contains("does not belong",
            await As(Deployer).RefusedAsync(HttpStatusCode.Forbidden, "DELETE", $"configs/{record["ID"]}"));
    }

    [Theory]
    [InlineData(""" "skep.scale.queue":"http://127.0.0.1:1/first" """)]
    [InlineData(""" "skep.scale.prometheus":"http://127.0.0.1:1/first","skep.scale.query":"up" """)]
    [InlineData(""" "skep.scale.prometheus":"http://127.0.0.1:1","skep.scale.query":"first" """)]
    public async Task It_makes_the_managers_fetch_only_what_an_admin_has_set(string source)
    {
        const string Refusal = "makes the managers fetch a URL";
        static string Scaled(string source, int max) =>
            Labelled(Service("shop", "worker"), $$""" {{source}},"skep.scale.target":"1","skep.scale.max":"{{max}}" """);

        await ExpectAsync(Refusal, "services/create", Scaled(source, max: 3));
        await As("admin").PostAsync("services/create", Scaled(source, max: 3), HttpStatusCode.Created);
        await ExpectAsync("", await UpdatePathAsync("shop_worker"), Scaled(source, max: 5));
        await ExpectAsync(Refusal, await UpdatePathAsync("shop_worker"), Scaled(source.Replace("first", "second"), max: 5));
        await ExpectAsync("", await UpdatePathAsync("shop_worker"), Scaled(""" "skep.scale.cpu":"1" """, max: 5));
    }

    [Theory]
    [InlineData(""" "skep.ports":"shop.test:80/https" """, "")]
    [InlineData(""" "skep.ports":"BANK.test/login:80/https" """, "another project has a route on")]
    [InlineData(""" "skep.ports":"bank.test/login:80000/https" """, "another project has a route on bank.test")]
    [InlineData(""" "caddy":"bank.test","caddy.respond":"200" """, "another project has a route on bank.test")]
    [InlineData(""" "traefik.http.routers.r.rule":"Host(`shop.test`) || Host(`bank.test`)" """, "another project has a route on bank.test")]
    [InlineData(""" "traefik.http.routers.r.rule":"PathPrefix(`/login`)" """, "can match the hostnames of other projects")]
    [InlineData(""" "traefik.http.routers.r.rule":"HostRegexp(`^b.*`)" """, "can match the hostnames of other projects")]
    [InlineData(""" "traefik.http.routers.r.rule":"Host(`shop.test`)","traefik.http.routers.r.service":"a" """, "routes to another project")]
    [InlineData(""" "traefik.http.middlewares.login.compress":"true" """, "enable a disabled route of another project")]
    public async Task It_takes_no_requests_from_other_projects(string labels, string refusal)
    {
        await CreateAsync("services", Routed("bank", "site", """ "skep.ports":"bank.test:80/https" """));
        await CreateAsync("services", Routed("bank", "admin", """
            "traefik.http.routers.a.rule":"Host(`admin.test`)","traefik.http.routers.a.middlewares":"login@file",
            "traefik.http.services.a.loadbalancer.server.port":"80"
            """));
        var (code, answer) = await As(Deployer).CallAsync("POST", "services/create", Routed("shop", "site", labels));
        Assert.Contains(refusal, answer);
        Assert.Equal(refusal.Length == 0 ? HttpStatusCode.Created : HttpStatusCode.Forbidden, code);
    }

    [Theory]
    [InlineData(""" "skep.edge.login":"ann:$apr1$SECRET$nqEu2b4C8VmgHw.ewdtsY/" """)]
    [InlineData(""" "skep.edge.request-header.Authorization":"Bearer SECRET" """)]
    [InlineData(""" "traefik.http.middlewares.m.headers.customrequestheaders.Authorization":"SECRET" """)]
    [InlineData(""" "caddy.reverse_proxy.header_up":"Authorization SECRET" """)]
    public async Task It_reads_the_routes_of_other_projects_without_their_credentials(string label)
    {
        var bank = Routed("bank", "site", $$""" {{label}},"skep.ports":"bank.test:80/https" """);
        await CreateAsync("services", bank);
        await _host.PostAsync(await UpdatePathAsync("bank_site"), bank.Replace("bank.test:80", "bank.test:81"));
        await CreateAsync("services", Routed("shop", "site", label.Replace("SECRET", "OWN")));

        foreach (var path in (string[])["services", "services/bank_site", "tasks"])
            Assert.DoesNotContain("SECRET", (await As(Deployer).GetAsync(path)).ToJsonString());
        Assert.Contains("bank.test:81/https", (await As(Deployer).GetAsync("services/bank_site")).ToJsonString());
        Assert.Contains("OWN", (await As(Deployer).GetAsync("services/shop_site")).ToJsonString());
    }

    [Theory]
    [InlineData("token", "gets its request header Authorization from another project")]
    [InlineData("login", "")]
    [InlineData("login,own", "")]
    public async Task It_has_no_foreign_token_sent_to_its_containers(string middlewares, string refusal)
    {
        await CreateAsync("services", Routed("bank", "site", """
            "traefik.http.middlewares.token.headers.customrequestheaders.Authorization":"SECRET",
            "traefik.http.middlewares.login.basicauth.users":"ann:$apr1$H6uskkkW$nqEu2b4C8VmgHw.ewdtsY/"
            """));
        var shop = Routed("shop", "site", $$"""
            "traefik.http.routers.s.rule":"Host(`shop.test`)","traefik.http.routers.s.middlewares":"{{middlewares}}",
            "traefik.http.services.s.loadbalancer.server.port":"80",
            "traefik.http.middlewares.own.headers.customrequestheaders.X-Key":"OWN"
            """);

        await ExpectAsync(refusal, "services/create", shop);
        if (refusal.Length > 0)
            await As("admin").PostAsync("services/create", shop, HttpStatusCode.Created);
        await ExpectAsync("", await UpdatePathAsync("shop_site"), shop.Replace("\"80\"", "\"81\""));
    }

    [Fact]
    public async Task It_shares_a_hostname_once_an_admin_has()
    {
        await CreateAsync("services", Routed("bank", "site", """ "skep.ports":"bank.test:80/https" """));
        await CreateAsync("services", Routed("shop", "site", """ "skep.ports":"bank.test/shop:80/https" """));
        var version = (await As(Deployer).GetAsync("services/shop_site"))["Version"]!["Index"];
        await _host.PostAsync(
            $"services/shop_site/update?version={version}", Routed("shop", "site", """ "skep.ports":"bank.test/shop:81/https" """));
    }

    [Fact]
    public async Task It_neither_reads_nor_changes_other_projects()
    {
        var host = As(Deployer);
        foreach (var list in (string[])["services", "tasks"])
            Assert.Equal(["of-shop."], System.Text.RegularExpressions.Regex.Matches((await host.GetAsync(list)).ToJsonString(), @"of-[\w-]+\.").Select(match => match.Value));
        Assert.Equal(["shop_key"], (await host.GetAsync("secrets")).AsArray().Select(secret => (string?)secret!["Spec"]!["Name"]));
        Assert.Equal(["shop_file"], (await host.GetAsync("configs")).AsArray().Where(config => config!["Spec"]!["Data"] is not null).Select(config => (string?)config!["Spec"]!["Name"]));
        foreach (var path in (string[])["services/bank_web", "networks/bank_default", "services/shop_v2_web", "configs/skep-edge_file"])
            await host.RefusedAsync(HttpStatusCode.Forbidden, "DELETE", path);
        var version = (await host.GetAsync("services/bank_web"))["Version"]!["Index"];
        await host.RefusedAsync(HttpStatusCode.Forbidden, "POST", $"services/bank_web/update?version={version}", Service("shop", "web").Replace("shop_web", "bank_web"));
        foreach (var path in (string[])["services/bank_web/logs?stdout=1", "events", "skep/history", "skep/view", "containers/json", "swarm/unlockkey"])
            await host.RefusedAsync(HttpStatusCode.Forbidden, "GET", path);
        await host.RefusedAsync(HttpStatusCode.Forbidden, "POST", "networks/prune");
    }

    [Theory]
    [InlineData(Deployer, "/v2/shop/web/manifests/1", HttpStatusCode.OK)]
    [InlineData(Deployer, "/v2/shop_v2/web/manifests/1", HttpStatusCode.Forbidden)]
    [InlineData(Deployer, "/v2/skep/manifests/1", HttpStatusCode.Forbidden)]
    [InlineData(Deployer, "/v2/shop/../skep/manifests/1", HttpStatusCode.BadRequest)]
    [InlineData(Deployer, "/v2/shop/%2e%2e/skep/manifests/1", HttpStatusCode.BadRequest)]
    [InlineData(Deployer, "/copy", HttpStatusCode.BadRequest)]
    [InlineData("operator", "/v2/shop/web/manifests/1", HttpStatusCode.Forbidden)]
    public async Task It_pushes_only_to_its_own_repositories(string permit, string path, HttpStatusCode code) =>
        Assert.Equal(code, (await As(permit).CallAsync("PUT", $"skep/registry?path={Uri.EscapeDataString(path)}", "{}")).Code);

    [Fact]
    public async Task Nodes_get_the_registrys_password_only_for_its_own_images()
    {
        Assert.Equal(["shop/web"], (await As(Deployer).GetAsync("skep/registry")).AsArray().Select(image => (string?)image!["name"]));
        Assert.Contains(BuiltInRegistry.PasswordOf("key"u8, BuiltInRegistry.Reading), await AuthAfterAsync($"{BuiltInRegistry.Address}/shop/web:1"));
        Assert.Equal("", await AuthAfterAsync("registry.example.com/web:1"));
        Assert.NotEqual("", await AuthAfterAsync($"{BuiltInRegistry.Address}/shop/web:2"));
        await ExpectAsync("bank/web does not belong", await UpdatePathAsync("shop_web"),
            WithImage($"{BuiltInRegistry.Address}/bank/web:1"));

        async Task<string> AuthAfterAsync(string image)
        {
            var service = await _host.GetAsync("services/shop_web");
            service["Spec"]!["TaskTemplate"]!["ContainerSpec"]!["Image"] = image;
            await _host.PostAsync($"services/shop_web/update?version={service["Version"]!["Index"]}", service["Spec"]!.ToJsonString());
            var auth = _host.Store.Read(state => state.ServiceByName("shop_web"))!.Spec.Task.Container.PullOptions?.RegistryAuth ?? "";
            return Encoding.UTF8.GetString(System.Buffers.Text.Base64Url.DecodeFromChars(auth));
        }
    }

    private static string Named(string project, string name) => $$""" "Name":"{{project}}_{{name}}","Labels":{"com.docker.stack.namespace":"{{project}}"} """;

    private static string Service(string project, string name, string container = "\"Dir\":\"/\"", string task = "\"ForceUpdate\":0") =>
        $$"""{ {{Named(project, name)}},"TaskTemplate":{"ContainerSpec":{"Image":"app",{{container}} },{{task}} } }""";

    private static string Routed(string project, string name, string labels) => Labelled(Service(project, name), labels);

    private static string Labelled(string service, string labels) => service.Replace("\"Labels\":{", $"\"Labels\":{{{labels},");

    private static string Mounts(string options, params string[] volumes)
    {
        var mounts = volumes.Select(volume => $$"""{"Type":"volume","Source":"{{volume}}","Target":"/{{volume}}",{{options}} }""");
        return $"\"Mounts\":[{string.Join(',', mounts)}]";
    }

    private static string Record(string name, string kind, string labels = "\"a\":\"b\"") =>
        $$"""{"Name":"{{name}}","Data":"eA==","Labels":{"io.skep.record":"{{kind}}",{{labels}} } }""";

    private Task<JsonNode?> CreateAsync(string kind, string json) => _host.PostAsync($"{kind}/create", json, HttpStatusCode.Created);

    private async Task<string> UpdatePathAsync(string service) =>
        $"services/{service}/update?version={(await _host.GetAsync($"services/{service}"))["Version"]!["Index"]}";

    /// <param name="refusal">Empty if the deployer may do it.</param>
    private Task ExpectAsync(string refusal, string path, string json) => ExpectAsAsync(Deployer, refusal, path, json);

    private async Task ExpectAsAsync(string permit, string refusal, string path, string json)
    {
        var (code, answer) = await As(permit).CallAsync("POST", path, json);
        Assert.True(refusal.Length == 0 ? (int)code < 300 : code == HttpStatusCode.Forbidden, $"{path}: {(int)code} {answer}");
        Assert.Contains(refusal, answer);
    }

    private SwarmHost As(string permit)
    {
        _host.Headers.Clear();
        foreach (var (name, value) in CallerHeaders.Of(Permit.Parse(permit)))
            _host.Headers.Add(name, value);
        return _host;
    }
}
