using System.Net;
using Skep.Routes;
using Xunit;

namespace Skep.UnitTests.Api.Access;

/// <summary>What all projects share.</summary>
public sealed partial class DeployerTests
{
    [Theory]
    [InlineData("configs")]
    [InlineData("secrets")]
    public async Task New_content_and_labels_count_against_its_bytes(string kind)
    {
        const int Size = 500_000;
        const int Fitting = (256 << 20) / (Size + 100);
        static string Spec(string name, int size) =>
            $$"""{ {{Named("shop", name)}},"Data":"{{Convert.ToBase64String(new byte[size])}}"}""";
        async Task UpdateAsync(string refusal, string json) => await ExpectAsync(refusal,
            $"{kind}/shop_small/update?version={(await As(Deployer).GetAsync($"{kind}/shop_small"))["Version"]!["Index"]}", json);

        await CreateAsync(kind, Spec("small", 1));
        for (var number = 0; number < Fitting; number++)
            await CreateAsync(kind, Spec($"large{number}", Size));
        await UpdateAsync("Remove some", Spec("small", Size));
        await UpdateAsync("Remove some", Labelled(Spec("small", 1), $"\"a\":\"{new string('x', Size)}\""));
        await UpdateAsync("", Spec("small", 2));

        As("admin");
        await CreateAsync(kind, Spec("beyond", Size));
        await UpdateAsync("", Spec("small", 2));
        Assert.Contains($"{kind} with 256 MiB", (await ExcessesAsync())["project shop"]);
    }

    [Fact]
    public async Task An_operator_leaves_a_quarter_of_the_pool()
    {
        var answers = new List<(HttpStatusCode Code, string Body)>();
        for (var number = 1; number < 64; number++)
            answers.Add(await As("operator").CallAsync("POST", "networks/create", Network($"n{number}", $"10.{number * 4}.0.0/14")));

        // The cluster has a few small networks already.
        Assert.Equal(47, answers.Count(answer => answer.Code == HttpStatusCode.Created));
        Assert.Contains("3/4 of the address pool 10.0.0.0/8", answers[^1].Body);
        Assert.Contains("project shop has 73%", answers[^1].Body);
        await ExpectAsAsync("operator", "", "networks/create", Network("outside", "172.16.0.0/24"));
        await ExpectAsAsync("admin", "", "networks/create", Network("last", "10.252.0.0/14"));
    }

    [Theory]
    [InlineData(256, "1/64 of the address pool")]
    [InlineData(8, "")]
    public Task A_small_subnet_counts_as_the_default_subnet_that_it_blocks(uint distance, string refusal)
    {
        var subnets = Enumerable.Range(0, 1025).Select(number => (uint)number * distance)
            .Select(offset => $$"""{"Subnet":"10.{{64 + (offset >> 16)}}.{{(byte)(offset >> 8)}}.{{(byte)offset}}/29"}""");
        return ExpectAsync(refusal, "networks/create",
            $$"""{ {{Named("shop", "scattered")}},"Driver":"overlay","IPAM":{"Config":[{{string.Join(',', subnets)}}]} }""");
    }

    [Fact]
    public async Task The_audit_lists_large_networks_and_projects_over_a_limit()
    {
        await CreateAsync("networks", Network("large", "10.64.0.0/10").Replace("shop", "skep-edge"));
        Assert.Empty(await ExcessesAsync());

        await CreateAsync("networks", Network("large", "10.128.0.0/10"));
        for (var number = 0; number < 100; number++)
            await CreateAsync("networks", Network($"n{number}", $"172.16.{number}.0/24").Replace("shop", "bank"));

        var excesses = await ExcessesAsync();
        Assert.Equal(["network shop_large", "project bank", "project shop"], excesses.Keys.Order());
        Assert.Contains("1/64 of the address pool", excesses["network shop_large"]);
        Assert.Contains("101 networks", excesses["project bank"]);
        Assert.Contains("1/8 of the address pool", excesses["project shop"]);
    }

    [Fact]
    public async Task It_reads_only_its_own_request_counts()
    {
        string[] services = ["shop_web", "bank_web", "shop_v2_web"];
        var counts = new RequestCounts(9, 3, 0);
        var probes = new RouteProbes(7, [])
        {
            Requests = [.. services.Select(service => new RequestFailure(service, counts, DateTimeOffset.UnixEpoch))],
            Routes = [new("shop_web:1", 502, DateTimeOffset.UnixEpoch, default)],
        };
        await StoreAsync(EdgeNames.Traffic, RouteTraffic.ToLabels(services.ToDictionary(service => service, _ => counts)));
        await StoreAsync(EdgeNames.Probes, probes.ToLabels());

        var traffic = await ReadAsync(Deployer, EdgeNames.Traffic);
        Assert.Equal([counts, default, default], services.Select(service => RouteTraffic.Read(traffic, service)));
        Assert.Equivalent(
            probes with { Requests = [probes.Requests[0]] },
            RouteProbes.Read(await ReadAsync(Deployer, EdgeNames.Probes)), strict: true);
        Assert.DoesNotContain("bank_web", (await As(Deployer).CallAsync("GET", "configs")).Body);
        Assert.Equal(3, (await ReadAsync("viewer", EdgeNames.Traffic)).Count);

        Task StoreAsync(string name, Dictionary<string, string> labels) => CreateAsync("configs",
            $$"""{"Name":"{{name}}","Data":"AA==","Labels":{ {{string.Join(',', labels.Select(Json))}} } }""");

        static string Json(KeyValuePair<string, string> label) => $"\"{label.Key}\":\"{label.Value}\"";

        async Task<Dictionary<string, string>> ReadAsync(string permit, string name) =>
            (await As(permit).GetAsync($"configs/{name}"))["Spec"]!["Labels"]!.AsObject()
            .ToDictionary(label => label.Key, label => (string)label.Value!);
    }

    private async Task<Dictionary<string, string>> ExcessesAsync() =>
        ((await As("admin").GetAsync("skep/admission"))["OverLimit"]?.AsObject() ?? [])
        .ToDictionary(one => one.Key, one => (string)one.Value!);
}
