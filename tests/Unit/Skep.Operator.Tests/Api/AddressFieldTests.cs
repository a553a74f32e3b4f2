using System.Net;
using System.Text.Json.Nodes;
using Skep.State;
using Skep.UnitTests.Api.Swarm;
using Xunit;

namespace Skep.UnitTests.Api;

/// <summary>Docker 29's client decodes these fields as addresses, and fails on a whole list if one is invalid.</summary>
public sealed class AddressFieldTests
{
    private const string Valid = "10.0.0.53";
    private const string Invalid = "pihole";

    [Theory]
    [InlineData(Invalid)]
    [InlineData("10.0.0.2:5353")]
    [InlineData("10.1")]
    public async Task A_name_server_that_is_no_address_is_refused(string server)
    {
        await using var host = await SwarmHost.StartAsync();
        var refusal = await host.RefusedAsync(HttpStatusCode.BadRequest, "POST", "/services/create", Spec(Valid, server));
        Assert.Contains($"'{server}'", refusal, StringComparison.Ordinal);

        await host.PostAsync("/services/create", Spec(Valid, "fe80::1%eth0"), HttpStatusCode.Created);
        Assert.Equal(refusal, await host.RefusedAsync(HttpStatusCode.BadRequest, "POST", await UpdatePathAsync(host), Spec(server)));
    }

    /// <summary>Go accepts it, and stock managers show an invalid one like that.</summary>
    [Fact]
    public async Task An_empty_name_server_is_dropped()
    {
        await using var host = await SwarmHost.StartAsync();
        await host.PostAsync("/services/create", Spec("", Valid), HttpStatusCode.Created);
        Assert.Equal([Valid], Stored(host).Container.DnsConfig.Nameservers);
    }

    [Fact]
    public async Task A_stored_name_server_that_is_no_address_is_in_no_response()
    {
        await using var host = await StartWithInvalidServerAsync();
        var service = (await host.GetAsync("/services"))[0]!;
        var withDefaults = await host.GetAsync("/services/web?insertDefaults=true");
        var task = (await Eventually.SeeAsync("a task", 30, () => host.GetAsync("/tasks"), tasks => tasks.AsArray().Count > 0))[0]!;
        JsonNode?[] templates =
        [
            service["Spec"]!["TaskTemplate"], service["PreviousSpec"]!["TaskTemplate"],
            withDefaults["Spec"]!["TaskTemplate"], task["Spec"],
        ];
        Assert.All(templates, spec =>
            Assert.Equal($"[\"{Valid}\"]", spec!["ContainerSpec"]!["DNSConfig"]!["Nameservers"]!.ToJsonString()));
    }

    [Fact]
    public async Task Such_a_service_is_scaled_with_the_same_tasks_and_can_be_rolled_back_and_removed()
    {
        await using var host = await StartWithInvalidServerAsync();
        var before = Stored(host);
        await UpdateAsync(host, spec => spec["Mode"]!["Replicated"]!["Replicas"] = 3);
        Assert.Equal(3, (int)(await host.GetAsync("/services/web"))["Spec"]!["Mode"]!["Replicated"]!["Replicas"]!);
        Assert.Equal(before, Stored(host));

        await UpdateAsync(host, _ => { }, "&rollback=previous");
        Assert.Equal(HttpStatusCode.OK, (await host.CallAsync("DELETE", "/services/web")).Code);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_restart_or_a_change_of_the_container_repairs_it(bool isRestart)
    {
        await using var host = await StartWithInvalidServerAsync();
        await UpdateAsync(host, spec =>
        {
            if (isRestart)
                spec["TaskTemplate"]!["ForceUpdate"] = 1;
            else
                spec["TaskTemplate"]!["ContainerSpec"]!["Image"] = "box:2";
        });
        Assert.Equal([Valid], Stored(host).Container.DnsConfig.Nameservers);
    }

    [Theory]
    [InlineData("""{"Subnet":"10.9.0.0/24","Gateway":"10.9.0.01"}""", "invalid gateway 10.9.0.01")]
    [InlineData("""{"Subnet":"fd00::/64","Gateway":"[fd00::1]"}""", "invalid gateway [fd00::1]")]
    [InlineData("""{"Subnet":"010.9.0.0/24"}""", "invalid subnet 010.9.0.0/24")]
    [InlineData("""{"Subnet":"10.9/16"}""", "invalid subnet 10.9/16")]
    [InlineData("""{"Subnet":"10.9.0.0/24","IPRange":"10.9.0.0/025"}""", "invalid range 10.9.0.0/025")]
    public async Task A_network_with_an_invalid_address_is_refused(string config, string reason)
    {
        await using var host = await SwarmHost.StartAsync();
        var network = $$"""{"Name":"net","Driver":"overlay","IPAM":{"Config":[{{config}}]} }""";
        Assert.Contains(reason, await host.RefusedAsync(HttpStatusCode.BadRequest, "POST", "/networks/create", network),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_stored_gateway_that_is_no_address_is_in_no_response()
    {
        var stored = Swarm.Given.Network("net1", "net");
        var network = stored.PutNetwork.Network;
        network.Ipam.Configs[0].Gateway = "10.0.1.01";
        network.Spec.Ipam = network.Ipam.Clone();
        await using var host = await SwarmHost.StartAsync(null, stored);

        var asTasksShowIt = Skep.Api.Swarm.Conversion.NetworkConversion.ToApi(network);
        Assert.All([asTasksShowIt.IPAMOptions, asTasksShowIt.Spec.IPAMOptions], ipam => Assert.Equal("", ipam!.Configs![0].Gateway));
        Assert.Equal("""[{"Subnet":"10.0.1.0/24"}]""", (await host.GetAsync("/networks/net"))["IPAM"]!["Config"]!.ToJsonString());
    }

    [Fact]
    public async Task An_invalid_address_pool_is_refused()
    {
        await using var host = await SwarmHost.StartOutsideAsync();
        const string Init = """{"ListenAddr":"0.0.0.0:2377","DefaultAddrPool":["010.0.0.0/8"]}""";
        Assert.Contains("010.0.0.0/8", await host.RefusedAsync(HttpStatusCode.BadRequest, "POST", "/swarm/init", Init),
            StringComparison.Ordinal);
    }

    private static string Spec(params string[] servers) => $$"""
        {"Name":"web","TaskTemplate":{"ContainerSpec":{"Image":"box:1",
        "DNSConfig":{"Nameservers":["{{string.Join("\",\"", servers)}}"]} } } }
        """;

    private static Wire.TaskSpec Stored(SwarmHost host) => host.Store.Read(state => state.ServiceByName("web")!.Spec.Task);

    private static async Task<string> UpdatePathAsync(SwarmHost host) =>
        $"/services/web/update?version={(await host.GetAsync("/services/web"))["Version"]!["Index"]}";

    private static async Task UpdateAsync(SwarmHost host, Action<JsonNode> change, string query = "")
    {
        var spec = (await host.GetAsync("/services/web"))["Spec"]!;
        change(spec);
        await host.PostAsync(await UpdatePathAsync(host) + query, spec.ToJsonString());
    }

    /// <summary>As release 0.4.0 has stored it.</summary>
    private static async Task<SwarmHost> StartWithInvalidServerAsync()
    {
        Wire.Service service;
        await using (var former = await SwarmHost.StartAsync())
        {
            await former.PostAsync("/services/create", Spec(Valid), HttpStatusCode.Created);
            service = former.Store.Read(state => state.ServiceByName("web")!.Clone());
        }
        service.Spec.Task.Container.DnsConfig.Nameservers.Insert(0, Invalid);
        service.PreviousSpec = service.Spec.Clone();
        return await SwarmHost.StartAsync(null, new Mutation { PutService = new PutService { Service = service } });
    }
}
