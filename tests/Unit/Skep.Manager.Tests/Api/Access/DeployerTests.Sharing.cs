using System.Net;
using System.Text.Json.Nodes;
using Skep.Docker;
using Xunit;

namespace Skep.UnitTests.Api.Access;

// What a deployer may do with the things that projects share: names, nodes, labels and middlewares.
public sealed partial class DeployerTests
{
    private const string Proxy = "skep-edge_services";
    private const string HostPort =
        """ "EndpointSpec":{"Ports":[{"PublishMode":"host","PublishedPort":80,"TargetPort":80}]},""";

    [Fact]
    public async Task Its_priorities_are_capped_at_the_highest_that_an_admin_has_given_the_project()
    {
        static string With(string name, int priority) => Labelled(Service("shop", name), $"\"skep.priority\":\"{priority}\"");
        await ExpectAsync("", "services/create", With("batch", -5));
        await ExpectAsync("the priority 1 is above the project's cap of 0", "services/create", With("api", 1));
        await As("admin").PostAsync(await UpdatePathAsync("shop_web"), With("web", 50));
        await ExpectAsync("", "services/create", With("api", 30));
        await ExpectAsync("the priority 51 is above the project's cap of 50", await UpdatePathAsync("shop_web"), With("web", 51));
    }

    [Theory]
    [InlineData(""" "Sysctls":{"net.core.somaxconn":"9","net/ipv4/ip_forward":"1","kernel.shmmax":"9"} """, "a", "")]
    [InlineData(""" "Sysctls":{"vm.max_map_count":"9"} """, "a", "the sysctl vm.max_map_count")]
    [InlineData(""" "Privileges":{"NoNewPrivileges":true,"SELinuxContext":{}} """, "skep.completed", "")]
    [InlineData(ReadOnly, "skeptic.tool", "")]
    [InlineData(ReadOnly, "skep.files.owner", "")]
    [InlineData(ReadOnly, "skep.edge.novel", "Skep does not know")]
    [InlineData(ReadOnly, "io.skep.novel", "Skep does not know")]
    [InlineData(ReadOnly, "skep.edge.host", "affects other projects")]
    [InlineData(ReadOnly, "skep.follow", "affects the whole cluster")]
    [InlineData(ReadOnly, "io.skep.run.project", "names another")]
    public async Task It_sets_only_classified_values_and_keeps_unchanged_ones(string container, string label, string refusal)
    {
        var spec = Labelled(Service("shop", "web", container), $"\"{label}\":\"9\"");
        await ExpectAsync(refusal, await UpdatePathAsync("shop_web"), spec);
        await As("admin").PostAsync(await UpdatePathAsync("shop_web"), spec);
        await ExpectAsync("", await UpdatePathAsync("shop_web"), spec.Replace("\"app\"", "\"app:2\""));
        await ExpectAsync(refusal, await UpdatePathAsync("shop_web"), spec.Replace("\"9\"", "\"8\""));
    }

    [Fact]
    public async Task It_only_scales_and_restarts_a_service_with_host_access()
    {
        const string Bind = """ "Mounts":[{"Type":"bind","Source":"/","Target":"/d"}] """;
        await CreateAsync("services", Service("shop", "agent", Bind));
        await ExpectAsync("", await UpdatePathAsync("shop_agent"), Service("shop", "agent", Bind, "\"ForceUpdate\":1"));
        await ExpectAsync("only admins", await UpdatePathAsync("shop_agent"),
            Service("shop", "agent", $"{Bind},\"Args\":[\"sh\"]"));
    }

    [Theory]
    [InlineData(""" "Mounts":[{"Type":"bind","Source":"/etc/localtime","Target":"/t","ReadOnly":true}] """, "{}", "true", "false")]
    [InlineData("""
        "Mounts":[{"Type":"volume","Source":"shop_a","Target":"/d",
            "VolumeOptions":{"DriverConfig":{"Options":{"type":"nfs","device":":/ours"}}}}]
        """, "{}", "/ours", "/")]
    [InlineData(ReadOnly, """{"Name":"syslog","Options":{"syslog-address":"tcp://logs.test"}}""", "logs.test", "other.test")]
    public async Task It_keeps_the_time_zone_file_share_and_log_server_that_an_admin_has_set(
        string container, string logs, string granted, string changed)
    {
        var spec = Service("shop", "web", container, $"\"LogDriver\":{logs}");
        await ExpectAsync("only admins", await UpdatePathAsync("shop_web"), spec);
        await As("admin").PostAsync(await UpdatePathAsync("shop_web"), spec);
        await ExpectAsync("", await UpdatePathAsync("shop_web"), spec.Replace("\"app\"", "\"app:2\""));
        await ExpectAsync("only admins", await UpdatePathAsync("shop_web"), spec.Replace(granted, changed));
    }

    [Theory]
    [InlineData("127.0.0.1:9326/shop/web:1", "")]
    [InlineData("127.0.0.1:9326/skep:0.4.0", "")]
    [InlineData("registry.example.com/bank/web:1", "")]
    [InlineData("127.0.0.1:9326/bank/web:1", "does not belong")]
    [InlineData("127.0.0.1:9326/ns.red/shop/web:1", "does not belong")]
    [InlineData("4f2a", "may be the ID")]
    [InlineData("sha256:4f2a", "may be the ID")]
    [InlineData("crazymax/swarm-cronjob", "takes over the schedules")]
    public async Task It_runs_no_built_image_of_another_project(string image, string refusal) =>
        await ExpectAsync(refusal, await UpdatePathAsync("shop_web"), WithImage(image));

    [Theory]
    [InlineData(Deployer, "private.test/web:2", "ADMINS")]
    [InlineData(Deployer, "other.test/web:1", null)]
    [InlineData(Operator, "private.test/web:2", "ADMINS")]
    [InlineData(Operator, "other.test/web:1", null)]
    public async Task It_has_an_admins_registry_login_sent_to_no_other_registry(string permit, string image, string? login)
    {
        As("admin").Headers.Add("X-Registry-Auth", "ADMINS");
        await _host.PostAsync(await UpdatePathAsync("shop_web"), WithImage("private.test/web:1"));
        await ExpectAsAsync(permit, "", await UpdatePathAsync("shop_web"), WithImage(image));
        Assert.Equal(login, Stored("shop_web").Task.Container.PullOptions?.RegistryAuth);
    }

    [Theory]
    [InlineData(Proxy, "cache", "", "could clash with other projects' names")]
    [InlineData(Proxy, "", "db", "would shadow that name of bank_db")]
    [InlineData(Proxy, "", "db{{.Task.Slot}}", "would shadow that name of bank_db")]
    [InlineData(Proxy, "", "{{`db`}}", "is a template")]
    [InlineData(Proxy, "", "tasks.bank_site", "reserved for the project bank")]
    [InlineData(Proxy, "", "smtp.example.com", "would override that domain")]
    [InlineData(Proxy, "", "shop.example.com", "")]
    [InlineData(Proxy, "", "db.{{.Task.ID}}", "")]
    [InlineData(Proxy, "", "cache", "")]
    [InlineData("shared", "cache", "", "")]
    [InlineData("shared", "DB", "", "would shadow that name of bank_db")]
    [InlineData("shared", "site", "", "would shadow that name of bank_site")]
    [InlineData("shared", "bank_later", "", "reserved for the project bank")]
    [InlineData("shop_default", "db", "smtp.example.com", "")]
    public async Task It_answers_for_no_name_of_another_project(string network, string alias, string hostname, string refusal)
    {
        await ShareNetworkAsync();
        await ExpectAsync(refusal, "services/create",
            Service("shop", "new", $"\"Hostname\":\"{hostname}\"", On((network, alias))));
    }

    [Theory]
    [InlineData("db", "shared", true)]
    [InlineData("db", Proxy, false)]
    [InlineData("bank_db", "shared", false)]
    public async Task Its_own_service_names_are_never_refused(string name, string network, bool isKept)
    {
        await ShareNetworkAsync();
        var answer = await As(Deployer).PostAsync("services/create",
            Service("shop", name, task: On((network, name))), HttpStatusCode.Created);
        Assert.Equal(isKept, Stored($"shop_{name}").Task.Networks[0].Aliases.Contains(name));
        Assert.Equal(isKept, answer!["Warnings"] is null);
        var status = (await As("admin").GetAsync("skep/view?fresh=1")).ToJsonString();
        Assert.Equal(isKept, status.Contains("the project bank shares the network shared with the project shop"));
    }

    [Fact]
    public async Task Its_own_service_name_as_a_hostname_gets_the_project_added()
    {
        await ShareNetworkAsync();
        await ExpectAsync("", "services/create", Service("shop", "db", "\"Hostname\":\"db\"", On((Proxy, ""))));
        Assert.Equal("db.shop", Stored("shop_db").Task.Container.Hostname);
    }

    [Fact]
    public async Task Its_affinity_rules_bind_only_its_own_project()
    {
        var spec = Labelled(Service("shop", "web"), """ "skep.affinity.forbid":"bank_web" """);
        int RulesOnBank() => _host.Store.Read(state =>
            Skep.Leader.Affinity.AffinityIndex.Of(state).LinksOf(state, state.ServiceByName("bank_web")!).Count);
        for (var time = 0; time < 2; time++)
        {
            await ExpectAsync("", await UpdatePathAsync("shop_web"), spec);
            Assert.Equal(0, RulesOnBank());
        }
        await As("admin").PostAsync(await UpdatePathAsync("shop_web"), spec);
        await ExpectAsync("", await UpdatePathAsync("shop_web"), spec);
        Assert.Equal(1, RulesOnBank());

        await As("admin").PostAsync(await UpdatePathAsync("shop_web"), Service("shop", "web"));
        await ExpectAsync("would constrain another project", $"{await UpdatePathAsync("shop_web")}&rollback=previous",
            Service("shop", "web"));
    }

    [Theory]
    [InlineData("beta", "the host port 80 is published by bank_site")]
    [InlineData("gamma", "")]
    public async Task It_waits_for_no_host_port_of_another_project(string node, string refusal)
    {
        static string Published(string project, string node) =>
            Service(project, "site", task: $$""" "Placement":{"Constraints":["node.hostname=={{node}}"]} """).Insert(1,
                HostPort);
        await CreateAsync("services", Published("bank", "beta"));
        await ExpectAsync(refusal, "services/create", Published("shop", node));
    }

    [Theory]
    [InlineData(""" "traefik.http.middlewares.m.addprefix.prefix":"/old" """, "m")]
    [InlineData(""" "traefik.http.middlewares.m.chain.middlewares":"n","traefik.http.middlewares.n.addprefix.prefix":"/old" """, "m")]
    [InlineData(""" "caddy":"(m)","caddy.header":"X-Path /old" """, "")]
    public async Task It_neither_changes_nor_removes_a_middleware_that_others_use(string labels, string middleware)
    {
        const string Refusal = "bank_site uses";
        await CreateAsync("services", Routed("shop", "site", labels));
        await CreateAsync("services", Routed("bank", "site", middleware.Length > 0 ? Router("bank", middleware)
            : """ "caddy":"bank.test","caddy.import":"m","caddy.reverse_proxy":"{{upstreams 80}}" """));

        await ExpectAsync(Refusal, await UpdatePathAsync("shop_site"),
            Routed("shop", "site", labels.Replace("/old", "/new")));
        await ExpectAsync(Refusal, await UpdatePathAsync("shop_site"), Service("shop", "site"));
        Assert.Contains(Refusal, await As(Deployer).RefusedAsync(HttpStatusCode.Forbidden, "DELETE", "services/shop_site"));
        await As("admin").CallAsync("DELETE", "services/bank_site");
        Assert.Equal(HttpStatusCode.OK, (await As(Deployer).CallAsync("DELETE", "services/shop_site")).Code);
    }

    [Fact]
    public async Task It_defines_no_middleware_that_others_would_pick_up()
    {
        await CreateAsync("services", Routed("bank", "site", Router("bank", "https-redirect")));
        await ExpectAsync("bank_site uses", "services/create",
            Routed("shop", "site", """ "traefik.http.middlewares.https-redirect.addprefix.prefix":"/x" """));
    }

    [Fact]
    public async Task It_has_the_proxy_call_another_project_only_as_that_one_offers()
    {
        static string Auth(string name, string path) =>
            $"\"traefik.http.middlewares.{name}.forwardauth.address\":\"http://bank_site:80/{path}\"";
        await CreateAsync("services", Routed("bank", "site", Auth("sso", "verify")));
        await ExpectAsync("forward auth calls", "services/create",
            Routed("shop", "site", $"{Router("shop", "own")},{Auth("own", "admin")}"));
        await ExpectAsync("", "services/create", Routed("shop", "site", Router("shop", "sso")));
    }

    [Fact]
    public async Task It_neither_holds_nor_breaks_the_lease_of_a_borrowed_volume()
    {
        var lease = Record("bank_data.volume.lease", "lease", """ "io.skep.format":"99" """);
        await CreateAsync("services", Service("shop", "db", Mounts(ReadOnly, "bank_data")));
        await ExpectAsync("", "configs/create", lease);
        Assert.DoesNotContain(RecordFormat.Label, (await _host.GetAsync("configs/bank_data.volume.lease")).ToJsonString());
        Assert.Equal("shop",
            (string?)(await _host.GetAsync("configs/bank_data.volume.lease"))["Spec"]!["Labels"]![RecordLabels.Borrower]);
        Assert.Equal(HttpStatusCode.NoContent,
            (await As("deployer:bank").CallAsync("DELETE", "configs/bank_data.volume.lease")).Code);

        await CreateAsync("configs", lease);
        await As(Deployer).RefusedAsync(HttpStatusCode.Forbidden, "DELETE", "configs/bank_data.volume.lease");
        await ExpectAsync("does not belong", "configs/create",
            $$"""{ {{Named("shop", "v2.project.lease")}},"Data":"eA=="}""");
    }

    [Theory]
    [InlineData("shop_files", "")]
    [InlineData("bank_data", "this backup would include it")]
    [InlineData("shop_cache", "this backup would include it")]
    public async Task It_orders_backups_only_of_its_own_volumes(string volume, string refusal)
    {
        await CreateAsync("services", Service("shop", "db", Mounts(ReadOnly, "bank_data", "shop_cache")));
        await ExpectAsync(refusal, "configs/create",
            Record("shop.backup-1", "backup", $$""" "io.skep.project":"shop","io.skep.backup.volumes":"{{volume}}" """));
    }

    [Fact]
    public async Task It_deletes_only_its_own_unused_volumes()
    {
        const string Volumes = "skep/nodes/beta/volumes";
        string[] foreign = ["bank_data", "shop_v2_data", "ns.red.shop_data", "skep-backups"];
        _host.Volumes.Names.AddRange([.. foreign, "shop_lent", "shop_data", $"{VolumeLabels.StagingPrefix}shop_data"]);
        await CreateAsync("services", Service("bank", "db", Mounts(ReadOnly, "shop_lent")));

        var listed = (await As(Deployer).GetAsync(Volumes))["Volumes"]!.AsArray();
        Assert.Equal(["shop_lent", "shop_data"], listed.Select(volume => (string?)volume!["Name"]));
        foreach (var volume in foreign)
            await _host.RefusedAsync(HttpStatusCode.Forbidden, "DELETE", $"{Volumes}/{volume}");
        await _host.RefusedAsync(HttpStatusCode.Conflict, "DELETE", $"{Volumes}/shop_lent");
        await _host.CallAsync("DELETE", $"{Volumes}/shop_data");
        Assert.Equal([.. foreign, "shop_lent"], _host.Volumes.Names);
    }

    [Fact]
    public async Task It_has_no_quota_outside_a_namespace() => await ExpectAsync("", "services/create",
        Service("shop", "big", task: """ "Resources":{"Reservations":{"MemoryBytes":1000000000000}} """).Insert(1, HostPort));

    [Fact]
    public async Task A_rollback_to_its_release_warns_an_admin_of_what_it_could_not_deploy()
    {
        await CreateAsync("configs", Record("shop.release-1", "release", """ "io.skep.project":"shop" """));
        await ExpectAsync("", "configs/create", Record("shop.release-2", "release", """ "io.skep.project":"shop" """));
        async Task<string?> WarningAsync(int release) => (string?)(await As("admin").PostAsync("skep/admission", $$"""
            {"Release":"shop.release-{{release}}","Services":[{{Service("shop", "web", Mounts(Writable, "bank_data"))}}]}
            """))!["Warnings"]?["shop_web"];

        Assert.Null(await WarningAsync(1));
        Assert.Contains("the volume bank_data does not belong", await WarningAsync(2));
    }

    [Fact]
    public async Task It_asks_why_only_of_its_own_services()
    {
        Assert.NotEmpty((await As(Deployer).GetAsync("skep/view/why/shop_web")).AsArray());
        await _host.RefusedAsync(HttpStatusCode.Forbidden, "GET", "skep/view/why/bank_web");
    }

    [Fact]
    public async Task A_preview_knows_that_a_grant_ends_with_its_last_service()
    {
        await CreateAsync("services", Service("shop", "old", Mounts(ReadOnly, "bank_data")));
        Task<JsonNode?> RenameAsync(string first) => As(Deployer).PostAsync("skep/admission", $$"""
            {"Services":[{{Service("shop", "new", Mounts(ReadOnly, "bank_data"))}}],"Removed":["shop_old"],"RemovedFirst":{"shop_new":[{{first}}]} }
            """);
        Assert.Empty((await RenameAsync(""))!["Refusals"]!.AsObject());
        Assert.True((bool)(await RenameAsync("\"shop_old\""))!["NeedsAdmin"]!);
    }

    [Fact]
    public async Task What_is_deployed_keeps_passing_and_is_listed_for_doctor()
    {
        await ShareNetworkAsync();
        Assert.Empty((await _host.GetAsync("skep/admission"))["Refusals"]!.AsObject());
        await CreateAsync("services", Service("bank", "store", Mounts(Writable, "bank_data")));
        var old = Labelled(Service("shop", "old", Mounts(Writable, "bank_data"), On((Proxy, "db"))),
            """ "skep.affinity.avoid":"bank_web","skep.backup":"daily","io.skep.novel":"1" """)
            .Replace("\"app\"", "\"127.0.0.1:9326/bank/web:1\"");
        await CreateAsync("services", old);

        await ExpectAsync("", await UpdatePathAsync("shop_old"), old.Replace("web:1", "web:2"));
        var (name, reasons) = Assert.Single((await As("admin").GetAsync("skep/admission"))["Refusals"]!.AsObject());
        Assert.Equal("shop_old", name);
        Assert.All((string[])["alias db", "affinity.avoid", "x-backup", "write to bank_data", "io.skep.novel", "bank/web"],
            reason => Assert.Contains(reason, (string?)reasons));
    }

    private static string WithImage(string image) => Service("shop", "web").Replace("\"app\"", $"\"{image}\"");

    private static string Router(string project, string middleware) => $$"""
        "traefik.http.routers.{{project}}.rule":"Host(`{{project}}.test`)","traefik.http.routers.{{project}}.middlewares":"{{middleware}}",
        "traefik.http.services.{{project}}.loadbalancer.server.port":"80"
        """;

    private static string On(params (string Network, string Alias)[] uses) =>
        "\"Networks\":[" + string.Join(',', uses.Select(use =>
        $$"""{"Target":"{{use.Network}}","Aliases":[{{(use.Alias.Length > 0 ? $"\"{use.Alias}\"" : "")}}]}""")) + "]";

    private Wire.ServiceSpec Stored(string name) => _host.Store.Read(state => state.ServiceByName(name))!.Spec;

    /// <summary>
    /// bank's site is on the proxy's network, and on one that an admin has given to shop too. Its db is on neither.
    /// </summary>
    private async Task ShareNetworkAsync()
    {
        await CreateAsync("networks", """{"Name":"shared","Driver":"overlay"}""");
        await CreateAsync("services",
            Service("bank", "site", task: On(("bank_default", "site"), ("shared", "site"), (Proxy, ""))));
        await CreateAsync("services", Service("bank", "db", "\"Hostname\":\"db1\"", On(("bank_default", "db"))));
        await CreateAsync("services", Service("shop", "first", task: On(("shared", "first"))));
    }
}
