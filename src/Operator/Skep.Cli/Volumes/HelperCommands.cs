using System.CommandLine;
using Skep.Volumes;
using Skep.Volumes.Helpers;
using Skep.Volumes.Storage;

namespace Skep.Cli.Volumes;

/// <summary>The parts of skep volume that run in containers.</summary>
internal static class HelperCommands
{
    public static IEnumerable<Command> Create()
    {
        yield return new Command("look", "List the volumes of this node.") { Hidden = true }.Does(_ => VolumeFolder.Read(VolumeProgram.Folder).Write(Console.Out));
        yield return FillCommands.CreateFill();
        yield return FillCommands.CreatePrune();
        yield return Program("receive", "Receive volumes from another node.", (key, stop) => HelperPrograms.ReceiveAsync(key, VolumeProgram.Folder, stop));
        yield return Program("keep", "Back up and restore volumes.", (key, stop) => HelperPrograms.KeepAsync(key, VolumeProgram.Folder, VolumeProgram.Copies, stop));
        yield return new Command("serve", "Store the backups of other nodes.").Hide().Does(async (_, cancellation) =>
        {
            await using var server = new RestServer(NodeStorage.Folder, await File.ReadAllTextAsync(NodeStorage.KeyPath, cancellation), RestServer.Port);
            await server.StartAsync(cancellation);
            await ServiceProgram.RunAsync(stop => Task.Delay(Timeout.Infinite, stop), cancellation);
        });
        var to = new Option<string>("--to") { Description = "Service name of the receiving helper", Required = true };
        yield return new Command("send", "Send volumes to another node.") { to }.Hide().Does(async (arguments, cancellation) =>
        {
            using var key = await KeyAsync(cancellation);
            await ServiceProgram.RunAsync(stop => HelperPrograms.SendAsync(key, VolumeProgram.Folder, arguments.GetRequiredValue(to), stop), cancellation);
        });
        yield return new Command("connect", "Connect stdin and stdout to another helper.") { to }.Hide().Does(async (arguments, cancellation) =>
        {
            await using var program = await HelperPrograms.ReachAsync(arguments.GetRequiredValue(to), cancellation);
            await StandardStreams.JoinAsync(program, cancellation);
        });
    }

    private static Command Program(string name, string description, Func<HelperKey, CancellationToken, Task> run) => new Command(name, description).Hide().Does(async (_, cancellation) =>
    {
        using var key = await KeyAsync(cancellation);
        await ServiceProgram.RunAsync(stop => run(key, stop), cancellation);
    });

    private static async Task<HelperKey> KeyAsync(CancellationToken cancellation) => HelperKey.Read(await File.ReadAllTextAsync(HelperKey.Path, cancellation));

    private static Command Hide(this Command command)
    {
        command.Hidden = true;
        return command;
    }
}
