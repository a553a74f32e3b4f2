using System.Net;
using System.Text.Json.Nodes;
using Skep.Docker.Access;
using Skep.Leader.Permissions;
using Skep.UnitTests.Api.Swarm;
using Xunit;

namespace Skep.UnitTests.Api.Access;

/// <summary>Names whose meaning is decided elsewhere or later, and the resources that all projects share.</summary>
public sealed partial class DeployerTests
{
    private const string Privileged = """ "CapabilityAdd":["NET_ADMIN"] """;
    private const string HostFolder = """ "VolumeOptions":{"DriverConfig":{"Options":{"type":"none","o":"bind","device":"/srv"}}} """;
    private const string Share = """ "ReadOnly":true,"VolumeOptions":{"DriverConfig":{"Options":{"type":"nfs","device":":/a"}}} """;

    [Theory]
    [InlineData(Deployer, "configs")]
    [InlineData(Deployer, "secrets")]
    [InlineData("operator", "configs")]
    [InlineData("operator", "secrets")]
    public async Task Its_files_get_no_host_access_until_an_admin_has_sent_their_content(string permit, string kind)
    {
        var (file, unmarked) = ($$"""{ {{Named("shop", "start")}},"Data":"eA=="}""", $$"""{ {{Named("shop", "start")}} }""");
        var id = (string)(await As(permit).PostAsync($"{kind}/create", file, HttpStatusCode.Created))!["ID"]!;
        var noun = kind == "configs" ? "Config" : "Secret";
        var use = $$""" "{{noun}}s":[{"{{noun}}ID":"{{id}}","{{noun}}Name":"shop_start","File":{"Name":"f","UID":"0","GID":"0"} }] """;
        async Task UpdateAsync(string writer, string json) =>
            await As(writer).PostAsync($"{kind}/{id}/update?version={(await _host.GetAsync($"{kind}/{id}"))["Version"]!["Index"]}", json);

        await ExpectAsAsync("admin", "", "services/create", Service("shop", "plain", use));
        foreach (var (writer, json) in ((string, string)[])[(permit, file), (permit, unmarked), ("admin", unmarked)])
        {
            await UpdateAsync(writer, json);
            await ExpectAsAsync("admin", "shop_start was written by", "services/create", Service("shop", "app", $"{Privileged},{use}"));
        }
        await UpdateAsync("admin", file);
        await UpdateAsync(permit, file);
        await ExpectAsAsync("admin", "", "services/create", Service("shop", "app", $"{Privileged},{use}"));
    }

    [Fact]
    public async Task An_operator_cannot_pass_a_config_off_as_a_record()
    {
        var id = (await As("operator").PostAsync("configs/create", Record("shop_start", "other"), HttpStatusCode.Created))!["ID"];
        var version = (await _host.GetAsync($"configs/{id}"))["Version"]!["Index"];
        await _host.PostAsync($"configs/{id}/update?version={version}", """{"Name":"shop_start"}""");
        Assert.Equal("operator", (string?)(await _host.GetAsync($"configs/{id}"))["Spec"]!["Labels"]![ContentWriter.Label]);
    }

    [Theory]
    [InlineData(Deployer)]
    [InlineData("operator")]
    public async Task Its_release_gets_host_access_only_for_what_an_admin_has_deployed(string permit)
    {
        await ExpectAsAsync(permit, "", "configs/create", Record("shop.release-1", "release", """ "io.skep.project":"shop" """));
        async Task<string?> RefusalAsync(string proven = "") => (string?)(await As("admin").PostAsync("skep/admission", $$"""
            {"Release":"shop.release-1","Proven":[{{proven}}],"Services":[{{Service("shop", "vpn", Privileged)}}]}
            """))!["Refusals"]!["shop_vpn"];

        Assert.Contains("No admin's release has this version", await RefusalAsync());
        Assert.Null(await RefusalAsync(proven: "\"shop_vpn\""));

        await CreateAsync("services", Service("shop", "vpn", Privileged));
        Assert.Null(await RefusalAsync());
        var version = (await As("admin").GetAsync("services/shop_vpn"))["Version"]!["Index"];
        await As("admin").PostAsync($"services/shop_vpn/update?version={version}", Service("shop", "vpn"));
        Assert.Null(await RefusalAsync());
    }

    [Theory]
    [InlineData(Deployer, "shop_media", "shop_media")]
    [InlineData("operator", "shop_media", "shop_media")]
    [InlineData(Deployer, "shop_media{{.Task.Slot}}", "shop_media1")]
    [InlineData(Deployer, "shop_media1", "shop_media{{.Task.Slot}}")]
    [InlineData(Deployer, "shop_guest", "{{.Service.Name}}")]
    public async Task It_gets_no_host_folder_by_the_name_of_a_volume(string permit, string created, string mounted)
    {
        const string Refusal = "which was created with a driver or options";
        var guest = Service("shop", "guest", Mounts(ReadOnly, mounted));
        await CreateAsync("services", Service("shop", "player", Mounts(HostFolder, created)));
        await ExpectAsAsync(permit, Refusal, "services/create", guest);

        await As("admin").CallAsync("DELETE", "services/shop_player");
        var record = $"configs/{Skep.Docker.VolumeOptionsRecord.NameOf(created)}";
        Assert.False((int)(await As(permit).CallAsync("DELETE", record)).Code < 300);
        await ExpectAsAsync(permit, Refusal, "services/create", guest);

        Assert.Equal(HttpStatusCode.NoContent, (await As("admin").CallAsync("DELETE", record)).Code);
        await ExpectAsAsync(permit, "", "services/create", guest);
    }

    [Fact]
    public async Task It_mounts_a_share_by_its_name_only_as_it_was_given()
    {
        await CreateAsync("services", Service("shop", "player", Mounts(Share, "shop_media")));
        await ExpectAsync("", "services/create", Service("shop", "same", Mounts(Share, "shop_media")));
        await ExpectAsync("", "services/create", Service("shop", "reader", Mounts(ReadOnly, "shop_media")));
        await ExpectAsync("NFS or CIFS", "services/create", Service("shop", "writer", Mounts(Writable, "shop_media")));
    }

    [Theory]
    [InlineData(Deployer)]
    [InlineData("operator")]
    public async Task It_writes_to_no_volume_of_a_service_with_host_access(string permit)
    {
        const string Refusal = "whose files reach shop_app";
        await CreateAsync("services", Service("shop", "app", $"{Privileged},{Mounts(ReadOnly, "shop_data")}"));
        await CreateAsync("services", Service("shop", "copier", Mounts(Writable, "shop_data", "shop_plugins")));
        await ExpectAsAsync(permit, Refusal, "services/create", Service("shop", "guest", Mounts(Writable, "shop_data")));
        await ExpectAsAsync(permit, Refusal, "services/create", Service("shop", "guest", Mounts(Writable, "shop_plugins")));
        await ExpectAsAsync(permit, Refusal, "services/create", Service("shop", "guest", Mounts(ReadOnly, "shop_data")));
        await ExpectAsAsync(permit, "", "services/create",
            Service("shop", "guest", Mounts($$""" {{ReadOnly}},"VolumeOptions":{"NoCopy":true} """, "shop_data")));

        var audit = (await As("admin").GetAsync("skep/admission"))["Refusals"]!.AsObject();
        Assert.Contains(Refusal, (string?)audit["shop_copier"]);
        Assert.False(audit.ContainsKey("shop_app"));

        var copier = (await _host.GetAsync("services/shop_copier"))["Spec"]!;
        copier["Mode"] = JsonNode.Parse("""{"Replicated":{"Replicas":2}}""");
        await ExpectAsAsync(permit, "", await UpdatePathAsync("shop_copier"), copier.ToJsonString());
        copier["TaskTemplate"]!["ContainerSpec"]!["Image"] = "other";
        await ExpectAsAsync(permit, Refusal, await UpdatePathAsync("shop_copier"), copier.ToJsonString());
    }

    [Theory]
    [InlineData(Deployer)]
    [InlineData("operator")]
    public async Task It_steers_no_volume_name_with_a_label(string permit)
    {
        var mount = """ "Mounts":[{"Type":"volume","Source":"shop_x{{index .Service.Labels `v`}}","Target":"/d"}] """;
        await ExpectAsAsync(permit, "whose template", "services/create", Service("shop", "db", mount));
        await ExpectAsAsync("admin", "", "services/create", Service("shop", "db", mount));
        await ExpectAsAsync(permit, "whose template", await UpdatePathAsync("shop_db"),
            Labelled(Service("shop", "db", mount), "\"v\":\"y\""));
    }

    [Theory]
    [InlineData(Deployer, "10.64.0.0/10", "1/64 of the address pool")]
    [InlineData("operator", "10.64.0.0/13", "1/64 of the address pool")]
    [InlineData(Deployer, "0.0.0.0/10", "1/64 of the address pool")]
    [InlineData(Deployer, "10.64.0.0/14", "")]
    [InlineData(Deployer, "172.16.0.0/12", "")]
    [InlineData("admin", "10.64.0.0/10", "")]
    public Task It_takes_no_large_part_of_the_address_pool(string permit, string subnet, string refusal) =>
        ExpectAsAsync(permit, refusal, "networks/create", Network("large", subnet));

    [Fact]
    public async Task Its_networks_together_take_at_most_an_eighth_of_the_pool()
    {
        for (var number = 1; number <= 8; number++)
        {
            await ExpectAsync(
                number < 8 ? "" : "1/8 of the address pool", "networks/create", Network($"n{number}", $"10.{number * 4}.0.0/14"));
        }
    }

    [Fact]
    public async Task Parallel_requests_do_not_exceed_its_number_of_networks()
    {
        As(Deployer);
        var answers = await Task.WhenAll(Enumerable.Range(0, SharedLimits.MaxNetworks + 10)
            .Select(number => _host.CallAsync("POST", "networks/create", Network($"n{number}", $"172.16.{number}.0/24"))));
        // The project has one already.
        Assert.Equal(SharedLimits.MaxNetworks - 1, answers.Count(answer => answer.Code == HttpStatusCode.Created));
    }

    [Fact]
    public async Task At_its_limit_of_configs_it_can_still_deploy_a_removal()
    {
        As(Deployer);
        await Task.WhenAll(Enumerable.Range(1, SharedLimits.MaxFiles - 1).Chunk(50).Select(async numbers =>
        {
            foreach (var number in numbers)
                await CreateAsync("configs", $$"""{ {{Named("shop", $"c{number}")}},"Data":"eA=="}""");
        }));
        await ExpectAsync("has 1000 configs", "configs/create", $$"""{ {{Named("shop", "more")}},"Data":"eA=="}""");
        await ExpectAsync("", "configs/create", Record("shop.project.lease", "lease"));
        await ExpectAsync("", "secrets/create", $$"""{ {{Named("shop", "more")}},"Data":"eA=="}""");
    }

    [Theory]
    [InlineData(Deployer, "shop/")]
    [InlineData("admin", null)]
    public async Task The_registry_is_told_which_repositories_are_its_own(string permit, string? scope) => Assert.Equal(
        scope ?? "", (await As(permit).CallAsync("GET", $"skep/registry?path={Uri.EscapeDataString(StandInRegistry.ScopePath)}")).Body);

    private static string Network(string name, string subnet) =>
        $$"""{ {{Named("shop", name)}},"Driver":"overlay","IPAM":{"Config":[{"Subnet":"{{subnet}}"}]} }""";
}
