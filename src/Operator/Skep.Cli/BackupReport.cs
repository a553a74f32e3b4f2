using System.Globalization;
using System.Text.Json.Nodes;
using Skep.Client;
using Skep.Security;
using Skep.State;
using Skep.Storage.Backups;

namespace Skep.Cli;

/// <summary>Prints the facts about a backup, as text or JSON.</summary>
internal static class BackupReport
{
    /// <summary>Whether an exception's message explains to the user what is wrong with a backup or a data directory.</summary>
    public static bool IsDamage(Exception failure) => failure is InvalidBackupException
        or InvalidManagerCertificateException or InvalidRootException or StateFormatException or StateDivergedException or SnapshotDamagedException;

    public static void Print(string what, string path, BackupFile backup, bool isWhole, bool asJson)
    {
        var manifest = backup.Manifest;
        if (asJson)
        {
            Console.WriteLine(Json(path, backup, isWhole).ToJsonString());
            return;
        }
        var isSealed = manifest.IsSealed ? ", encrypted with the unlock key" : "";
        Console.WriteLine($"{what} {path}: {backup.Length} bytes{isSealed}");
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"cluster {manifest.ClusterId} as of {manifest.CreatedAt:u}, by the manager at {manifest.ManagerAddr} (skepd {manifest.SkepVersion})"));
        Console.WriteLine(Amounts.OfCluster(manifest.Services, manifest.Tasks, manifest.Nodes, manifest.Secrets, manifest.Configs, manifest.Networks));
    }

    private static JsonObject Json(string path, BackupFile backup, bool isWhole)
    {
        var manifest = backup.Manifest;
        return new JsonObject
        {
            ["file"] = path,
            ["bytes"] = backup.Length,
            ["sealed"] = manifest.IsSealed,
            ["contentRead"] = isWhole,
            ["skepVersion"] = manifest.SkepVersion,
            ["createdAt"] = manifest.CreatedAt,
            ["clusterId"] = manifest.ClusterId,
            ["managerId"] = manifest.ManagerId,
            ["managerAddr"] = manifest.ManagerAddr,
            ["stateVersion"] = manifest.StateVersion,
            ["services"] = manifest.Services,
            ["tasks"] = manifest.Tasks,
            ["nodes"] = manifest.Nodes,
            ["secrets"] = manifest.Secrets,
            ["configs"] = manifest.Configs,
            ["networks"] = manifest.Networks,
        };
    }
}
