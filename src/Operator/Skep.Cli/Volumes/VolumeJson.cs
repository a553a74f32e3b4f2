using System.Text.Json.Nodes;
using Skep.Operations.Data;

namespace Skep.Cli.Volumes;

/// <summary>The results of volume operations for --json.</summary>
internal static class VolumeJson
{
    public static JsonObject Of(VolumeResult result)
    {
        var json = result switch
        {
            VolumeResult.Moved moved => new JsonObject { ["size"] = moved.Size, ["away"] = moved.Downtime.TotalSeconds },
            VolumeResult.BackedUp { Backup: var backup } => new()
            {
                ["size"] = backup.Size,
                ["sent"] = backup.Sent,
                ["away"] = backup.Away.TotalSeconds,
                ["snapshots"] = Json.Object(backup.Snapshots.Select(volume => KeyValuePair.Create(volume.Key, volume.Value.Id))),
            },
            VolumeResult.Ordered(var order) => new()
            {
                ["snapshots"] = Json.Object(order.Volumes.Zip(order.Snapshots, KeyValuePair.Create)),
                ["volumes"] = Json.Array(order.Volumes),
            },
            VolumeResult.Restored(var plan, var restore, var lost) => new()
            {
                ["saved"] = plan.Time?.ToString("O"),
                ["snapshots"] = Json.Object(plan.SnapshotIds),
                ["lost"] = lost?.TotalSeconds,
                ["away"] = restore.Away.TotalSeconds,
                ["kept"] = plan.Place.Names.Select(restore.Kept.GetValueOrDefault).FirstOrDefault(kept => kept is not null),
            },
            VolumeResult.Confirmed(var record, var isConfirmed) =>
                new() { ["volume"] = record.Volume, ["node"] = record.Hostname, ["confirmed"] = isConfirmed },
            VolumeResult.Deleted deleted =>
                new() { ["volume"] = deleted.Volume, ["node"] = deleted.Hostname, ["snapshot"] = deleted.Snapshot },
            _ => [],
        };
        if (result.Place is { } place)
            (json["volumes"], json["node"]) = (Json.Array(place.Volumes.Select(volume => volume.Source)),
                place.To.Description.Hostname);
        return json;
    }
}
