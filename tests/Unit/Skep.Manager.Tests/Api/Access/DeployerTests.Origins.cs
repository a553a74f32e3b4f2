using System.Net;
using Skep.Docker;
using Skep.Docker.Access;
using Skep.Leader;
using Skep.Leader.Permissions;
using Xunit;

namespace Skep.UnitTests.Api.Access;

// What a limited user has written before an admin, or a later project, uses its name.
public sealed partial class DeployerTests
{
    private const string NoCopy = """ "ReadOnly":true,"VolumeOptions":{"NoCopy":true} """;
    private const string Built = $"{BuiltInRegistry.Address}/shop/app:1";

    [Theory]
    [InlineData(Deployer, "shop_data", "shop_data")]
    [InlineData(Operator, "shop_data", "shop_data")]
    [InlineData(Deployer, "shop_data{{.Task.Slot}}", "shop_data1")]
    [InlineData(Operator, "shop_data1", "shop_data{{.Task.Slot}}")]
    [InlineData(Deployer, "shop_app.skep-files.1", "shop_app.skep-files.2")]
    [InlineData(Operator, "shop_app.skep-files.1", "shop_app.skep-files.2")]
    public async Task Its_volumes_get_no_host_access_until_an_admin_accepts_them(string permit, string written, string mounted)
    {
        var app = Service("shop", "app", $"{Privileged},{Mounts(ReadOnly, mounted)}");
        await ExpectAsAsync(permit, "", "services/create", Service("shop", "guest", Mounts(Writable, written)));
        await ExpectAsAsync("admin", "the other services with these volumes (shop_guest)", "services/create", app);
        await As(permit).CallAsync("DELETE", "services/shop_guest");
        await ExpectAsAsync("admin", "", "services/create", Service("shop", "plain", Mounts(NoCopy, mounted)));

        await AcceptAsync(permit, app);
        await ExpectAsAsync(permit, "whose files reach", "services/create", Service("shop", "guest", Mounts(Writable, written)));
    }

    [Theory]
    [InlineData(Deployer, true)]
    [InlineData(Operator, false)]
    public async Task Its_volumes_reach_host_access_through_no_other_service(string permit, bool isCopierFirst)
    {
        var copier = Service("shop", "copier", Mounts(Writable, "shop_data", "shop_plugins"));
        var app = Service("shop", "app", $"{Privileged},{Mounts(ReadOnly, "shop_data")}");
        await ExpectAsAsync(permit, "", "services/create", Service("shop", "guest", Mounts(Writable, "shop_plugins")));

        var preview = await As("admin").PostAsync("skep/admission", $$"""{"Services":[{{app}},{{copier}}]}""");
        Assert.Contains("docker config rm shop_plugins.volume-writer", (string?)preview!["Refusals"]!["shop_app"]);
        await CreateAsync("services", isCopierFirst ? copier : app);
        await AcceptAsync(permit, isCopierFirst ? app : copier);
    }

    [Theory]
    [InlineData(Deployer)]
    [InlineData(Operator)]
    public async Task It_leaves_no_record_where_it_only_reads_restarts_or_moves(string permit)
    {
        var mount = Mounts(Writable, "shop_data");
        await CreateAsync("services", Service("shop", "db", mount));
        await ExpectAsAsync(permit, "", await UpdatePathAsync("shop_db"),
            Service("shop", "db", mount, """ "ForceUpdate":1,"Placement":{"Constraints":["node.hostname==beta"]} """));
        await ExpectAsAsync(permit, "", "services/create", Service("shop", "reader", Mounts(NoCopy, "shop_data")));
        await ExpectAsAsync(permit, "", "networks/create", $$"""{ {{Named("shop", "back")}},"Driver":"overlay","Internal":true}""");

        await ExpectAsAsync("admin", "", await UpdatePathAsync("shop_db"),
            Service("shop", "db", $"{Privileged},{mount}", On(("shop_back", ""))));
    }

    [Theory]
    [InlineData(Deployer)]
    [InlineData(Operator)]
    public async Task It_does_not_roll_back_to_its_own_code_on_a_volume_with_host_access(string permit)
    {
        var mount = Mounts(Writable, "shop_data");
        await ExpectAsAsync(permit, "", "services/create", Service("shop", "copier", $"{mount},\"Args\":[\"mine\"]"));
        await As("admin").PostAsync(await UpdatePathAsync("shop_copier"), Service("shop", "copier", mount));
        await AcceptAsync(permit, Service("shop", "app", $"{Privileged},{mount}"));

        await ExpectAsAsync(permit, "only admins can roll a service back to the volume shop_data",
            $"{await UpdatePathAsync("shop_copier")}&rollback=previous", Service("shop", "copier", mount));
    }

    [Fact]
    public async Task The_leader_refuses_a_mount_that_has_passed_the_API_before_an_admins_deployment()
    {
        await CreateAsync("services", Service("shop", "app", $"{Privileged},{Mounts(Writable, "shop_data")}"));
        var guest = Stored("shop_app").Clone();
        guest.Annotations.Name = "shop_guest";
        guest.Task.Container.CapabilityAdd.Clear();

        var call = new ControlCall(new Wire.CreateServiceRequest { Spec = guest }) { Permit = Permit.Parse(Deployer) };
        var refusal = await Assert.ThrowsAsync<ControlException>(() => _host.Manager!.SubmitAsync(call));
        Assert.Equal(ControlError.PermissionDenied, refusal.Error);
    }

    [Theory]
    [InlineData(Deployer)]
    [InlineData(Operator)]
    public async Task Its_network_settings_get_no_host_access_until_an_admin_accepts_them(string permit)
    {
        var app = Service("shop", "app", Privileged, On(("shop_back", "")));
        await ExpectAsAsync(permit, "", "networks/create", Network("back", "172.16.0.0/24"));
        await ExpectAsAsync("admin", "the network shop_back was written by", "services/create", app);

        await As("admin").CallAsync("DELETE", "networks/shop_back");
        Assert.Null(_host.Store.Read(state => state.Configs.ByName("shop_back.network-writer")));
        await ExpectAsAsync(permit, "", "networks/create", Network("back", "172.16.1.0/24"));
        await AcceptAsync(permit, app);
    }

    [Theory]
    [InlineData(Deployer)]
    [InlineData(Operator)]
    public async Task It_changes_no_image_of_a_service_with_host_access(string permit)
    {
        await CreateAsync("services", Service("shop", "app", Privileged).Replace("\"app\"", $"\"{Built}\""));
        foreach (var (method, tag) in ((string, string)[])[("PUT", "1"), ("PUT", "next"), ("DELETE", "1")])
            Assert.Contains("only admins", await As(permit).RefusedAsync(HttpStatusCode.Forbidden, method, ManifestPath(tag), "{}"));
        // A deployment removes the images that nothing needs any more.
        Assert.Equal(HttpStatusCode.OK, (await As(Deployer).CallAsync("DELETE", ManifestPath("old"))).Code);
    }

    [Fact]
    public async Task Its_images_get_no_host_access_until_an_admin_accepts_them()
    {
        As(Deployer);
        var pushes = await Task.WhenAll(Enumerable.Range(1, 4).Select(tag => _host.CallAsync("PUT", ManifestPath($"{tag}"), "{}")));
        Assert.All(pushes, push => Assert.Equal(HttpStatusCode.OK, push.Code));
        await AcceptAsync(Deployer, Service("shop", "app", Privileged).Replace("\"app\"", $"\"{Built}\""));
    }

    [Theory]
    [InlineData(Writable)]
    [InlineData(NoCopy)]
    public async Task Its_own_mount_is_no_grant_of_a_later_projects_volume(string options)
    {
        const string Refusal = "no admin has granted it";
        var (mount, db) = (Mounts(options, "shop_eu_data"), Service("shop_eu", "db", Mounts(Writable, "shop_eu_data")));
        await ExpectAsync("", "services/create", Service("shop", "early", mount));
        await ExpectAsAsync("admin", "", "services/create", Service("shop_eu", "web"));

        await ExpectAsync(Refusal, "services/create", Service("shop", "second", mount));
        await ExpectAsync(Refusal, await UpdatePathAsync("shop_early"), Service("shop", "early", $"{mount},\"Args\":[\"sh\"]"));
        await ExpectAsync("", await UpdatePathAsync("shop_early"), Service("shop", "early", mount, "\"ForceUpdate\":1"));
        Assert.Contains(Refusal, await AuditOfAsync("shop_early"));
        var preview = await As("deployer:shop_eu").PostAsync("skep/admission", $$"""{"Services":[{{db}}]}""");
        Assert.Contains("the deployer of shop has used as its own", (string?)preview!["Refusals"]!["shop_eu_db"]);

        await AcceptAsync(Deployer, db);
        await ExpectAsync("", "services/create", Service("shop", "second", mount));
        await ExpectAsAsync("admin", "", "services/create", db.Replace("shop_eu_db", "shop_eu_copy"));
    }

    [Fact]
    public async Task Its_network_is_not_taken_for_that_of_a_later_project()
    {
        await ExpectAsync("", "networks/create", $$"""{ {{Named("shop", "eu_default")}},"Driver":"overlay"}""");
        await AcceptAsync(Deployer, Service("shop_eu", "db", task: On(("shop_eu_default", ""))));
    }

    [Fact]
    public async Task An_operators_record_outlasts_a_deployers_write()
    {
        const string TimeZone = """{"Type":"bind","Source":"/etc/localtime","Target":"/t","ReadOnly":true},""";
        static string Clock(string name, string volume) =>
            Service("shop", name, Mounts(Writable, volume).Replace("[", $"[{TimeZone}"));
        await ExpectAsAsync(Operator, "", "services/create", Service("shop", "first", Mounts(Writable, "shop_data")));
        await ExpectAsync("", "services/create", Service("shop", "second", Mounts(Writable, "shop_data", "shop_own")));
        await As("admin").CallAsync("DELETE", "services/shop_second");

        await ExpectAsAsync("admin", "", "services/create", Clock("granted", "shop_own"));
        await ExpectAsAsync("admin", "written by an operator", "services/create", Clock("refused", "shop_data"));
    }

    /// <summary>A leader of 0.4.0 admits such a service, and an admin can write such a record.</summary>
    [Fact]
    public async Task A_service_that_has_a_limited_users_volume_stays_an_admins_to_update_and_is_listed_for_doctor()
    {
        var app = Service("shop", "app", $"{Privileged},{Mounts(Writable, "shop_data")}");
        await CreateAsync("services", app);
        var record = WriterRecords.SpecOf(new(WriterRecord.Volume, "shop_data") { Writer = ContentWriter.Operator });
        await _host.Manager!.SubmitAsync(new ControlCall(new Wire.CreateConfigRequest { Spec = record }));

        await ExpectAsAsync("admin", "", await UpdatePathAsync("shop_app"), app.Replace("\"app\"", "\"app:2\""));
        await ExpectAsAsync("admin", "", $"{await UpdatePathAsync("shop_app")}&rollback=previous", app);
        Assert.Contains("the volume shop_data was written by an operator", await AuditOfAsync("shop_app"));
    }

    [Fact]
    public async Task Doctor_lists_a_service_without_a_project_that_an_operator_could_not_create()
    {
        await CreateAsync("services", Service("shop", "app", $"{Privileged},{Mounts(Writable, "shop_data")}"));
        await CreateAsync("services",
            $$"""{"Name":"job","TaskTemplate":{"ContainerSpec":{"Image":"app",{{Mounts(Writable, "shop_data")}} } } }""");
        Assert.Contains("whose files reach shop_app", await AuditOfAsync("job"));
    }

    private static string ManifestPath(string tag) => $"skep/registry?path={Uri.EscapeDataString($"/v2/shop/app/manifests/{tag}")}";

    private async Task<string?> AuditOfAsync(string service) =>
        (string?)(await As("admin").GetAsync("skep/admission"))["Refusals"]![service];

    /// <summary>The admin's service is refused, until the admin has run the command in the refusal. The writer cannot.</summary>
    private async Task AcceptAsync(string writer, string service)
    {
        var refusal = await As("admin").RefusedAsync(HttpStatusCode.Forbidden, "POST", "services/create", service);
        var record = $"configs/{refusal.Split("docker config rm ")[1]}";
        Assert.False((int)(await As(writer).CallAsync("DELETE", record)).Code < 300);
        Assert.Equal(HttpStatusCode.NoContent, (await As("admin").CallAsync("DELETE", record)).Code);
        await CreateAsync("services", service);
    }
}
