using Skep.Docker.Types;
using Skep.View;
using Xunit;

namespace Skep.UnitTests.View;

public sealed class StoredDataTests
{
    private static readonly IReadOnlyList<Service> Services = DockerObject.List<Service>("""
        [{ "ID": "s1", "Spec": { "Name": "web", "TaskTemplate": { "ContainerSpec": {
            "Secrets": [{ "SecretID": "k1", "SecretName": "key" }, { "SecretID": "k0", "SecretName": "old" }], "Configs": [{ "ConfigID": "c1", "ConfigName": "conf" }],
            "Mounts": [{ "Type": "volume", "Source": "data", "Target": "/a" }, { "Type": "volume", "Source": "data", "Target": "/b" }, { "Type": "bind", "Source": "/srv", "Target": "/srv" }] } } } },
         { "ID": "s2", "Spec": { "Name": "db", "TaskTemplate": { "ContainerSpec": { "Secrets": [{ "SecretID": "k1", "SecretName": "key" }], "Mounts": [{ "Type": "volume", "Source": "data", "Target": "/a" }] } } } },
         { "ID": "s3", "Spec": { "Name": "plain", "TaskTemplate": {} } }]
        """);

    private static readonly IReadOnlyList<Secret> Secrets = DockerObject.List<Secret>("""[{ "ID": "k1", "CreatedAt": "2026-05-12T09:41:00Z", "Spec": { "Name": "key" } }, { "ID": "k2", "CreatedAt": "2026-05-12T09:41:00Z", "Spec": { "Name": "unused" } }]""");
    private static readonly IReadOnlyList<Config> Configs = DockerObject.List<Config>("""[{ "ID": "c1", "CreatedAt": "2026-05-12T09:41:00Z", "Spec": { "Name": "conf" } }]""");

    [Fact]
    public void Everything_has_the_services_that_use_it() => Assert.Equal(
        ["secret key: db web", "secret old: web (missing)", "secret unused: ", "config conf: web", "volume data: db web"],
        Find(new RowQuery()).Rows.Select(row => $"{row.Kind} {row.Name}: {string.Join(' ', row.UsedBy.Select(service => service.Name))}{(row.IsMissing ? " (missing)" : "")}"));

    [Fact]
    public void It_is_found_by_words_of_its_service_and_by_its_fault()
    {
        Assert.Equal(["key", "data"], Find(new RowQuery("db")).Rows.Select(row => row.Name));
        Assert.Equal("old", Assert.Single(Find(new RowQuery(Faults: true)).Rows).Name);
    }

    [Theory]
    [InlineData("skep-edge_authority", null, "reverse proxy")]
    [InlineData("skep-edge_shop.test_1764590400", null, "reverse proxy")]
    [InlineData("skep-backup_shop_data", null, "volume backups")]
    [InlineData("skep-images_key", null, "built-in registry")]
    [InlineData("shop.release-3", "release", "release history")]
    [InlineData("shop_data.volume", "volume", "volume location")]
    [InlineData("shop.lease", "lease", "lock")]
    [InlineData("shop_conf", null, null)]
    public void Skeps_own_state_has_a_purpose_although_no_service_mounts_it(string name, string? record, string? purpose)
    {
        Dictionary<string, string>? labels = record is null ? null : new() { [Docker.RecordLabels.Kind] = record };
        var rows = StoredData.Of(
            [], [new() { Spec = new() { Name = name, Labels = labels } }], [new() { Spec = new() { Name = name, Labels = labels } }], new RowQuery());
        Assert.Equal([purpose, purpose], rows.Rows.Select(row => row.Purpose));
    }

    private static RowPage<DataRow> Find(RowQuery query) => StoredData.Of(Services, Secrets, Configs, query);
}
