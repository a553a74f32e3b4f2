using System.Net;
using Skep.Docker;
using Skep.Leader;
using Skep.State;
using Xunit;

namespace Skep.UnitTests.Api.Access;

// What the users of a namespace have written before a later project, or a service outside the namespace, uses its name.
public sealed partial class DeployerTests
{
    private const string TeamDeployer = $"{Deployer}@red";
    private const string TeamDeveloper = "developer@red";
    private const string BindMount = """{"Type":"bind","Source":"/srv","Target":"/srv"},""";
    private const string TeamImage = $"{BuiltInRegistry.Address}/ns.red/shop/app:1";

    private static string TeamManifest => ManifestPath("1").Replace("shop", "ns.red%2Fshop");

    [Theory]
    [InlineData(Writable)]
    [InlineData(NoCopy)]
    public async Task In_a_namespace_its_own_mount_is_no_grant_of_a_later_projects_volume(string options)
    {
        await CreateNamespacesAsync();
        var (mount, db) = (Mounts(options, "shop_eu_data"), Service("shop_eu", "db", Mounts(Writable, "shop_eu_data")));
        await ExpectAsAsync(TeamDeployer, "", "services/create", Service("shop", "early", mount));
        await ExpectAsAsync(TeamDeveloper, "", "services/create", Service("shop_eu", "web"));

        await ExpectAsAsync(TeamDeployer, "no admin has granted it", "services/create", Service("shop", "second", mount));
        var preview = await As("deployer:shop_eu@red").PostAsync("skep/admission", $$"""{"Services":[{{db}}]}""");
        Assert.StartsWith("shop_eu_db has the volume shop_eu_data, which the deployer of shop has used as its own",
            (string?)preview!["Refusals"]!["shop_eu_db"]);
        await ExpectAsAsync("developer@blue", "", "services/create", db);
        await ExpectAsAsync("admin", "", "services/create", db);

        await AcceptInNamespaceAsync(db);
        await ExpectAsAsync(TeamDeployer, "", "services/create", Service("shop", "second", mount));
        await ExpectAsAsync(TeamDeveloper, "", "services/create", db.Replace("shop_eu_db", "shop_eu_copy"));
    }

    [Fact]
    public async Task In_a_namespace_its_network_is_not_taken_for_that_of_a_later_project()
    {
        await CreateNamespacesAsync();
        await ExpectAsAsync(TeamDeployer, "", "networks/create", $$"""{ {{Named("shop", "eu_default")}},"Driver":"overlay"}""");
        await AcceptInNamespaceAsync(Service("shop_eu", "db", task: On(("shop_eu_default", ""))));
    }

    [Theory]
    [InlineData(TeamDeployer, "shop", "shop_data")]
    [InlineData(TeamDeveloper, "shop", "shop_data")]
    [InlineData(TeamDeveloper, "skep-shop", "shop_data")]
    [InlineData("operator@red", "shop", "{{.Task.Slot}}")]
    public async Task A_teams_volume_gets_no_host_access_outside_its_namespace_until_an_admin_accepts_it(
        string permit, string project, string volume)
    {
        await CreateNamespacesAsync(Wire.Reach.Privileged);
        var guest = Service(project, "guest", Mounts(Writable, volume));
        await ExpectAsAsync(permit, "", "services/create", guest);
        var app = Service("bank", "app", $"{Privileged},{Mounts(ReadOnly, "ns.red.shop_data")}");
        await ExpectAsAsync("admin", "was written by a user of the namespace red", "services/create", app);
        await ExpectAsAsync("admin", "", "services/create", Service("bank", "plain", Mounts(NoCopy, "ns.red.shop_data")));

        await AcceptAsync(permit, app);
        await ExpectAsAsync(permit, "whose files reach a service,", "services/create", guest.Replace("_guest", "_second"));
        await ExpectAsAsync(permit, "", "services/create", Service(project, "reader", Mounts(NoCopy, volume)));
    }

    [Theory]
    [InlineData(TeamDeployer)]
    [InlineData(TeamDeveloper)]
    public async Task A_teams_image_gets_no_host_access_outside_its_namespace_until_an_admin_accepts_it(string permit)
    {
        await CreateNamespacesAsync(Wire.Reach.Privileged);
        Assert.Equal(HttpStatusCode.OK, (await As(permit).CallAsync("PUT", TeamManifest, "{}")).Code);

        await AcceptAsync(permit, Service("bank", "app", Privileged).Replace("\"app\"", $"\"{TeamImage}\""));
        var refusal = await As(permit).RefusedAsync(HttpStatusCode.Forbidden, "PUT", TeamManifest, "{}");
        Assert.Contains("because a service runs one with host access", refusal);
    }

    [Theory]
    [InlineData(TeamDeployer)]
    [InlineData(TeamDeveloper)]
    public async Task A_team_uses_the_host_access_of_its_namespace_without_an_admin(string permit)
    {
        await CreateNamespacesAsync(Wire.Reach.HostMounts, Wire.Reach.Privileged);
        var mounts = Mounts(Writable, "shop_data");
        var app = Service("shop", "app", $"{Privileged},{mounts.Replace("[", $"[{BindMount}")}", On(("shop_back", "")))
            .Replace("\"app\"", $"\"{TeamImage}\"");
        await ExpectAsAsync(permit, "", "networks/create", Network("back", "172.16.0.0/24"));
        foreach (var round in (string[])["1", "2"])
        {
            Assert.Equal(HttpStatusCode.OK, (await As(permit).CallAsync("PUT", TeamManifest, "{}")).Code);
            await ExpectAsAsync(permit, "", "services/create", Service("shop", $"guest{round}", mounts));
            await ExpectAsAsync(permit, "", "services/create", app.Replace("shop_app", $"shop_app{round}"));
        }
        await ExpectAsAsync("admin@red", "", "services/create", app);
        Assert.Null(await AuditOfAsync("shop_app@red"));
    }

    [Fact]
    public async Task The_records_of_a_namespace_go_with_it()
    {
        List<string> Configs() => _host.Store.Read(state => state.Configs.Values.Select(one => one.Spec.Annotations.Name).ToList());
        static string Idle(string name, string volume) => Service("shop", name, Mounts(Writable, volume))
            .Replace("\"TaskTemplate\"", """ "Mode":{"Replicated":{"Replicas":0}},"TaskTemplate" """);
        var before = Configs();
        await CreateNamespacesAsync();
        await ExpectAsAsync(TeamDeployer, "", "services/create", Idle("db", "shop_eu_data"));
        await ExpectAsAsync(Operator, "", "services/create", Idle("job@red", "shop_jobs"));
        await ExpectAsAsync(TeamDeployer, "", "networks/create", Network("back", "172.16.0.0/24"));
        await As(TeamDeployer).CallAsync("PUT", TeamManifest, "{}");
        Assert.Equal(4, Configs().Except(before).Count());

        foreach (var path in (string[])["services/shop_db", "services/shop_job", "networks/shop_back"])
            await As(TeamDeveloper).CallAsync("DELETE", path);
        Assert.Equal(3, Configs().Except(before).Count());
        var (code, answer) = await As("admin").CallAsync("DELETE", "skep/namespaces/red");
        Assert.True((int)code < 300, answer);
        Assert.Empty(Configs().Except(before));
    }

    private async Task CreateNamespacesAsync(params string[] allowed)
    {
        await _host.Manager!.SubmitAsync(new ManagerReport("manager1", NodeId: "", Address: "", "run", ClusterState.Format));
        foreach (var name in (string[])["red", "blue"])
        {
            var request = new Wire.PutNamespaceRequest { Name = name, Spec = new() { Allow = { allowed } } };
            await _host.Manager!.SubmitAsync(new ControlCall(request));
        }
    }

    /// <summary>The command in the refusal is one for an admin who has chosen no namespace.</summary>
    private async Task AcceptInNamespaceAsync(string service)
    {
        var refusal = await As(TeamDeveloper).RefusedAsync(HttpStatusCode.Forbidden, "POST", "services/create", service);
        var record = $"configs/{refusal.Split("docker config rm ")[1]}";
        await As("operator@red").RefusedAsync(HttpStatusCode.Forbidden, "DELETE", record);
        Assert.Equal(HttpStatusCode.NoContent, (await As("admin").CallAsync("DELETE", record)).Code);
        await ExpectAsAsync(TeamDeveloper, "", "services/create", service);
    }
}
