using System.CommandLine;
using System.Text.Json.Nodes;
using Skep.Client;
using Skep.Operations.Recovery;
using Skep.Storage.Backups;

namespace Skep.Cli;

/// <summary>skep backup FILE writes the complete cluster to a file while it runs. skep backup verify FILE checks such a file.</summary>
internal static class BackupCommand
{
    public static Command Create(Option<string?> host)
    {
        var file = new Argument<string?>("FILE")
        {
            Description = "File to write (mode 0600). An existing file is replaced only by a complete backup",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var json = CommonOptions.Json();
        var command = new Command("backup", """
            Back up the cluster state. The backup has services, nodes, secrets, configs, the root CA and tokens, but no
            volume data (see 'skep volume backup'). Without FILE, it goes to the backup storage with the images in use,
            as the scheduler's backups do. Keep a file secret: it contains the cluster's keys. With autolock, it is
            encrypted with the unlock key.

            Examples:
              skep cluster backup
              skep cluster backup /var/backups/swarm.skep
              skep -H tcp://192.0.2.10:2376 cluster backup swarm.skep --json
              skep cluster backup verify /var/backups/swarm.skep
            """) { file, json };
        command.SetAction((arguments, cancellation) => CommandException.GuardAsync(async () =>
        {
            if (arguments.GetValue(file) is not { } given)
            {
                var (storage, snapshot) = await StateBackup.ToStorageAsync(arguments.Context(), cancellation);
                arguments.PrintJson(() =>
                    new JsonObject { ["storage"] = storage, ["snapshot"] = snapshot.Id, ["createdAt"] = snapshot.Time });
                return;
            }
            var path = Path.GetFullPath(given);
            var backup = await StateBackup.ToFileAsync(arguments.Context(), path, cancellation);
            BackupReport.Print("backup written to", path, backup, isWhole: false, arguments.GetValue(json));
        }, BackupReport.IsDamage));
        command.Subcommands.Add(CreateVerify());
        return command;
    }

    private static Command CreateVerify()
    {
        var file = new Argument<string>("FILE") { Description = "Backup file" };
        var json = CommonOptions.Json();
        var command = new Command("verify", $"""
            Check a backup's integrity, and show what it contains. The contents of an encrypted backup are checked too
            if {UnlockKeyInput.Variable} is set.

            Example: skep cluster backup verify /var/backups/swarm.skep
            """) { file, json };
        command.SetAction((arguments, _) => CommandException.GuardAsync(() => Verify(arguments.GetRequiredValue(file), arguments.GetValue(json)), BackupReport.IsDamage));
        return command;
    }

    private static Task Verify(string path, bool asJson)
    {
        var backup = BackupFile.Open(path);
        var key = UnlockKeyInput.FromEnvironment();
        var isReadable = !backup.Manifest.IsSealed || !key.IsEmpty;
        if (isReadable)
            backup.Read(key).Dispose();
        BackupReport.Print("valid backup", path, backup, isWhole: isReadable, asJson);
        return Task.CompletedTask;
    }
}
