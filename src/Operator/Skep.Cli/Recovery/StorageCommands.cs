using System.CommandLine;
using System.Runtime.Versioning;
using System.Text.Json;
using System.Text.Json.Nodes;
using Skep.Cli.Automation;
using Skep.Cli.Volumes;
using Skep.Client;
using Skep.Images.Archiving;
using Skep.Planning.Recovery;
using Skep.Stacks.Engine;
using Skep.Volumes;
using Skep.Volumes.ClusterBackups;
using Skep.Volumes.Scheduling;
using Skep.Volumes.Storage;

namespace Skep.Cli.Recovery;

/// <summary>The commands that write and read the cluster's backups in the backup storage.</summary>
internal static class StorageCommands
{
    /// <summary>skep cluster backup without a file.</summary>
    public static async Task BackUpAsync(string? host, bool asJson, CancellationToken cancellation)
    {
        using var api = DockerApi.Connect(host);
        await SkepManagers.RequireAsync(api, cancellation);
        if (!await ClusterStorage.ExistsAsync(api, cancellation))
            throw new CommandException($"name a FILE to write, or give the cluster a backup storage first: {Docker.VolumeLabels.UpCommand}");
        var work = new VolumeWork(api, host, DeployOptions.DefaultTimeout, CommonOptions.TextOutput(asJson))
        {
            Socket = (await new SchedulerService(api).OptionsAsync(cancellation)).Socket ?? VolumeProgram.UsualSocket,
        };
        var backup = new ClusterBackup(work.Context, await ClusterStorage.ReadAsync(work.Context, cancellation));
        var snapshot = await backup.RunAsync(cancellation);
        work.Say($"The cluster's state and images are saved in {backup.Place}, as snapshot {snapshot.ShortId}.");
        if (asJson)
            Console.WriteLine(new JsonObject { ["storage"] = backup.Place, ["snapshot"] = snapshot.Id, ["createdAt"] = snapshot.Time }.ToJsonString());
    }

    /// <summary>Those that run in containers.</summary>
    public static IEnumerable<Command> CreateHidden(Option<string?> host)
    {
        yield return Export("state", (api, output, stop) => StateArchive.WriteAsync(api, output, Wire.AutomationLabels.Paused, stop));
        yield return Export("images", RegistryExport.WriteAsync);
        if (OperatingSystem.IsLinux())
            yield return Read();

        Command Export(string part, Func<DockerApi, Stream, CancellationToken, Task> write) =>
            new Command($"export-{part}", $"Print the cluster's {part} as a tar archive.") { Hidden = true }.Does(async (arguments, cancellation) =>
            {
                using var api = DockerApi.Connect(arguments.GetValue(host));
                await using var output = Console.OpenStandardOutput();
                await write(api, output, cancellation);
            });
    }

    [SupportedOSPlatform("linux")]
    private static Command Read()
    {
        var snapshot = new Option<string?>("--snapshot") { Description = "Snapshot of the state (default: the newest)" };
        var state = new Option<string?>("--state") { Description = "Folder that gets the state" };
        var images = new Option<string?>("--images") { Description = "Folder that gets the images" };
        Command command = new("read-backup", "Read a backup of a cluster. The repository's settings are on stdin.") { snapshot, state, images };
        command.Hidden = true;
        return command.Does(async (arguments, cancellation) =>
        {
            var repository = new ClusterRepository(await Console.In.ReadToEndAsync(cancellation));
            var backup = repository.Read(arguments.GetValue(snapshot), arguments.GetValue(state), arguments.GetValue(images) is { } folder
                ? archive => RegistryArchive.UnpackAsync(archive, folder, cancellation).GetAwaiter().GetResult()
                : null);
            Console.WriteLine(JsonSerializer.Serialize(backup, RecoveryJson.Default.ClusterBackupInfo));
        });
    }
}
