using System.CommandLine;
using System.Runtime.Versioning;
using System.Text.Json;
using Skep.Client;
using Skep.Images.Archiving;
using Skep.Planning.Recovery;
using Skep.Volumes.ClusterBackups;

namespace Skep.Cli.Recovery;

/// <summary>The commands that write and read the cluster's backups in the backup storage.</summary>
internal static class StorageCommands
{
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
