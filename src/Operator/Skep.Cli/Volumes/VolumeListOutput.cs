using System.Text.Json.Nodes;
using Skep.Operations.Data;

namespace Skep.Cli.Volumes;

/// <summary>The output of skep volume ls.</summary>
internal static class VolumeListOutput
{
    public static JsonObject ToJson(VolumeRow row) => new()
    {
        ["volume"] = row.Volume,
        ["node"] = row.Node,
        ["size"] = row.Size,
        ["copy"] = row.IsCopy,
        ["current"] = row.IsCurrent,
        ["incomplete"] = row.IsIncomplete,
        ["kept"] = row.Kept,
        ["saved"] = row.Backup?.Saved?.ToString("O"),
        ["storage"] = row.Backup?.Repository,
        ["due"] = row.Backup?.Due?.ToString("O"),
        ["away"] = row.Backup?.Away,
        ["verified"] = row.Backup?.Verified?.ToString("O"),
        ["failure"] = (row.Backup?.Failure ?? row.Backup?.VerifyFailure)?.Reason,
        ["replication"] = row.Replication is not { } status ? null : new JsonObject
        {
            ["state"] = status.StateName,
            ["standby"] = status.Standby,
            ["percent"] = status.Percent,
            ["error"] = status.Error,
        },
        ["services"] = new JsonArray([.. row.Services.Select(service => (JsonNode)service)]),
    };

    public static void Write(VolumeList list)
    {
        TextTable.Write(["VOLUME", "NODE", "SIZE", "SAVED", "VERIFIED", "CURRENT", "USED BY"], list.Rows.Select(row => new[]
        {
            row.Volume, row.Node.Length > 0 ? row.Node : "none yet", row.Size is { } size ? View.Quantities.Size(size) : "?",
            !row.ShowsBackup ? "" : list.HasBackups ? Ago(row.Backup?.Saved) : "?",
            row.Backup?.Saved is null ? "" : Ago(row.Backup.Verified),
            row.IsCurrent switch { true => row.IsIncomplete ? "incomplete" : "yes", false => "no", null => "" },
            row.UsedBy,
        }));
        foreach (var row in list.Rows.Where(row => row.Replication is not null))
            Console.WriteLine($"{row.Volume} is replicated: on {row.Node}, {row.Replication}");
        foreach (var fault in list.Rows.SelectMany(row => row.Backup?.Faults(row.Node, DateTimeOffset.UtcNow) ?? [])
            .Distinct())
            Console.WriteLine($"{fault.Text}\n  -> {fault.Command.Line}");
        if (list.Unknown.Length > 0)
            Console.WriteLine(list.Unknown);
    }

    private static string Ago(DateTimeOffset? time) =>
        time is null ? "never" : $"{View.Quantities.Time((DateTimeOffset.UtcNow - time.Value).Ticks * 100)} ago";
}
