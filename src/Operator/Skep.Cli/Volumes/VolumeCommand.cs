using System.CommandLine;
using System.Text.Json.Nodes;
using Skep.Cli.Images;
using Skep.Client;
using Skep.Hosts.Addons;
using Skep.Images;
using Skep.Operations.Data;
using Skep.Volumes;

namespace Skep.Cli.Volumes;

/// <summary>skep volume: the data of services, on whatever node it is.</summary>
internal static class VolumeCommand
{
    public static Command Create(Option<string?> host)
    {
        var command = new Command("volume", """
            List, back up, restore, move and import volumes.

            Examples:
              skep volume ls
              skep volume move shop_data w2
              skep volume enable-backups --to s3:https://s3.example.com/backups --key-file backups.key
              skep volume backup shop_data
              skep volume snapshots shop_data
              skep volume restore shop_data
            """);
        foreach (var one in (IEnumerable<Command>)[CreateList(host), MoveCommand.Create(),
            OperatingSystem.IsLinux() ? ImportCommand.Create() : LinuxOnly.Command("import"),
            ForgetCommand.Create(), SchedulerCommands.CreateUp(),
            AddonCommand.Down(Addon.Backups, "disable-backups", "Disable scheduled backups. Existing backups can still be restored."),
            BackupCommands.CreateBackup(), BackupCommands.CreateVerify(), SnapshotCommands.CreateList(),
            SnapshotCommands.CreateFetch(), RestoreCommands.CreateRestore(), RestoreCommands.CreateUse(), RestoreCommands.CreateConfirm(),
            SnapshotCommands.CreateRemove(), SystemImageCommand.Create("volume"),
                SchedulerCommands.CreateSchedule(), .. OperatingSystem.IsLinux() ? HelperCommands.Create() : []])
            command.Subcommands.Add(one);
        return command;
    }

    private static Command CreateList(Option<string?> host)
    {
        var image = VolumeOptions.Image();
        var root = new Option<string?>("--docker-root")
        {
            Description = "Docker's data root on the nodes (default: as on the manager)",
            HelpName = "dir",
        };
        var json = CommonOptions.Json();
        return new Command("ls", "List the volumes on all nodes, with their size, latest backup and services.") { image, root, json }.Does(async (arguments, cancellation) =>
        {
            using var api = DockerApi.Connect(arguments.GetValue(host));
            var program = arguments.GetValue(image) is { } given ? new VolumeProgram(given, null)
                : await new StoreService(api, arguments.GetValue(host), Console.Error.WriteLine).FindProgramAsync(cancellation) is var (present, credentials) ? new(present, credentials) : null;
            var list = await VolumeList.ReadAsync(api, program, arguments.GetValue(root), cancellation);
            if (arguments.GetValue(json))
                Console.WriteLine(new JsonArray([.. list.Rows.Select(VolumeListOutput.ToJson)]).ToJsonString());
            else
                VolumeListOutput.Write(list);
        });
    }
}
