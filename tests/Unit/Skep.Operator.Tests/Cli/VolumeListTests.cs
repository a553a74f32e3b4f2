using Skep.Docker;
using Skep.Operations.Data;
using Skep.View;
using Skep.Volumes;
using Xunit;

namespace Skep.UnitTests.Cli;

/// <summary>Who uses each volume in skep volume ls.</summary>
public sealed class VolumeListTests
{
    private const string Services = """
        [{ "ID": "web", "Spec": { "Name": "shop_web", "TaskTemplate": { "ContainerSpec": { "Mounts": [
            { "Type": "volume", "Source": "shop_rows", "Target": "/rows" },
            { "Type": "volume", "Source": "shop_web.skep-files.new", "Target": "/app" },
            { "Type": "volume", "Source": "shop_web-1a-{{.Task.Slot}}", "Target": "/data",
              "VolumeOptions": { "Labels": { "skep.unprotected": "true" } } }] } } } }]
        """;

    [Theory]
    [InlineData("running")]
    [InlineData("shutdown")]
    public void Shipped_folders_and_volumes_of_images_are_used_on_the_node_of_the_newest_task(string desiredState)
    {
        var tasks = DockerObject.List<Docker.Types.Task>($$"""
            [{ "ServiceID": "web", "Slot": 1, "NodeID": "n1", "DesiredState": "{{desiredState}}", "CreatedAt": "2026-01-02T10:00:00Z" },
             { "ServiceID": "web", "Slot": 1, "NodeID": "n2", "DesiredState": "shutdown", "CreatedAt": "2026-01-01T10:00:00Z" }]
            """);
        var uses = VolumeList.UsesOf(DockerObject.List<Docker.Types.Service>(Services), tasks, [], new Dictionary<string, VolumeRecord>());
        var found = new Dictionary<string, NodeVolumes>
        {
            ["n1"] = With("shop_rows", "shop_web-1a-1", "shop_web.skep-files.new", "shop_web.skep-files.old"),
            ["n2"] = With("shop_web-1a-1"),
        };

        var list = VolumeList.Of(uses, found, new Dictionary<string, string>(), new Dictionary<string, BackupState>(), "");
        Assert.Equal(
        [
            "shop_rows n1 shop_web",
            "shop_web-1a-1 n1 shop_web",
            "shop_web-1a-1 n2 nobody",
            "shop_web.skep-files.new n1 shop_web (shipped folder)",
            "shop_web.skep-files.old n1 nobody",
        ], list.Rows.Select(row => $"{row.Volume} {row.Node} {row.UsedBy}"));
    }

    [Fact]
    public void A_volume_without_services_shows_its_backup_if_it_has_one()
    {
        var saved = new BackupState("shop_rows", "") { Saved = DateTimeOffset.UnixEpoch };
        var row = new Operations.Data.VolumeRow("shop_rows", "n1", Size: 1, IsCopy: false, Services: [], Backup: null);
        Assert.False(row.ShowsBackup);
        Assert.True((row with { Backup = saved }).ShowsBackup);
    }

    private static NodeVolumes With(params string[] volumes) =>
        new(Free: 0, [.. volumes.Select(volume => new VolumeFacts(volume, Size: 1, IsCopy: false))]);
}
