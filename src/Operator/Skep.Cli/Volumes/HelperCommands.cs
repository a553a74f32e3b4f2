using System.CommandLine;
using System.Runtime.Versioning;
using Skep.Client;
using Skep.Volumes;
using Skep.Volumes.Helpers;
using Skep.Volumes.Storage;
using Skep.Volumes.Worker;

namespace Skep.Cli.Volumes;

/// <summary>The parts of skep volume that run in containers.</summary>
[SupportedOSPlatform("linux")]
internal static class HelperCommands
{
    public static IEnumerable<Command> Create()
    {
        yield return new Command("look", "List the volumes of this node.") { Hidden = true }.Does(_ => VolumeFolder.Read(VolumeProgram.Folder).Write(Console.Out));
        var address = new Argument<string>("ADDRESS") { Description = "Address of another node" };
        yield return new Command("ping", "Print the round-trip time to another node.") { address }.Hide().Does(async (arguments, _) =>
            Console.WriteLine(await RoundTrip.MeasureAsync(arguments.GetValue(address)!)));
        yield return FillCommands.CreateFill();
        yield return FillCommands.CreatePrune();
        // Release 0.2.0 starts its helpers by the other names, and is then told that this image is not its own.
        foreach (var name in (string[])["keep", "receive", "send"])
            yield return CreateHelper(name);
        yield return new Command("serve", "Store the backups of other nodes.").Hide().Does(async (_, cancellation) =>
        {
            await using var server = new RestServer(NodeStorage.Folder, await File.ReadAllTextAsync(NodeStorage.KeyPath, cancellation), NodeStorage.Port);
            await server.StartAsync(cancellation);
            await ServiceProgram.RunAsync(stop => Task.Delay(Timeout.Infinite, stop), cancellation);
        });
        var to = new Option<string>("--to") { Description = "Service name of the helper", Required = true };
        yield return new Command("connect", "Connect stdin and stdout to another helper.") { to }.Hide().Does(async (arguments, cancellation) =>
        {
            // The first byte comes when the helper runs. Until then, its name would be looked up outside the cluster.
            await using var input = Console.OpenStandardInput();
            var first = new byte[1];
            if (await input.ReadAsync(first, cancellation) == 0)
                return;
            await using var program = await HelperSockets.ReachAsync(arguments.GetRequiredValue(to), cancellation);
            await program.WriteAsync(first, cancellation);
            await StandardStreams.JoinAsync(program, cancellation);
        });
    }

    private static Command CreateHelper(string name) => new Command(name, "Move, back up and restore the volumes of this node.")
    {
        new Option<string>("--to") { Description = "Ignored" },
    }.Hide().Does(async (_, cancellation) =>
    {
        using var key = HelperKey.Read(await File.ReadAllTextAsync(HelperKey.Path, cancellation));
        await ServiceProgram.RunAsync(stop => HelperProgram.RunAsync(key, stop), cancellation);
    });

    private static Command Hide(this Command command)
    {
        command.Hidden = true;
        return command;
    }
}
