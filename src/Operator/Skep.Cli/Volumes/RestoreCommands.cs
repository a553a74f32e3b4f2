using System.CommandLine;
using Skep.Client;
using Skep.Operations.Data;
using Skep.Volumes.Restoring;

namespace Skep.Cli.Volumes;

/// <summary>skep volume restore and use.</summary>
internal static class RestoreCommands
{
    public static Command CreateRestore()
    {
        var volume = new Argument<string?>("VOLUME") { Description = "Volume name", Arity = ArgumentArity.ZeroOrOne };
        var project = VolumeOptions.Project("Restore all volumes of this project, from the same point in time");
        var node = new Option<string?>("--to")
        {
            Description = "Restore on this node, and move the services there",
            HelpName = "node",
        };
        var name = new Option<string?>("--as")
        {
            Description = "Restore into this new volume, and leave the services alone",
            HelpName = "volume",
        };
        var (choice, replace) = (new SnapshotOptions(), MoveCommand.Replace());
        return new VolumeOptions().Does(new("restore", """
            Restore a volume from its backup. Other volumes of the same services are restored with it. The present data is
            kept on the node, and put back if the services do not start.
            """) { volume, project, node, name, choice.Snapshot, choice.Before, replace }, async (arguments, session, cancellation) =>
        {
            var volumes = (arguments.GetValue(volume), arguments.GetValue(project)) switch
            {
                ({ } one, null) => [one],
                (null, { } whole) => await new RestorePlanner(session.Context).VolumesOfAsync(whole, cancellation),
                _ => throw new CommandException("name either a volume or a project: skep volume restore VOLUME, or --project NAME"),
            };
            var request = new RestoreRequest(volumes, choice.Read(arguments)) { Node = arguments.GetValue(node), As = arguments.GetValue(name) };
            await VolumeRestores.RestoreAsync(session, request, arguments.GetValue(replace), cancellation);
        });
    }

    public static Command CreateConfirm()
    {
        var volumes = new Argument<string[]>("VOLUME") { Description = "Volume names (default: all that have a record)" };
        var force = new Option<bool>("--force") { Description = "Accept the recorded copy without asking the nodes, even if it is old" };
        var options = new VolumeOptions();
        return options.Does(new("confirm", """
            Ask the nodes which copy of a volume is current, and correct its record. Skep managers do this themselves after
            a restore of the cluster's state, and when a node returns.
            """) { volumes, force, options.Background }, (arguments, session, cancellation) =>
                VolumeConfirmations.RunAsync(session, arguments.GetValue(volumes) ?? [], arguments.GetValue(force), cancellation));
    }

    public static Command CreateUse()
    {
        var volume = new Argument<string>("VOLUME") { Description = "Volume name" };
        var node = new Argument<string>("NODE") { Description = "Node with the copy, by name or ID" };
        return new VolumeOptions().Does(new("use", """
            Switch a volume's services to the copy that another node already has. Nothing is copied or deleted.
            A replicated volume whose owner is lost continues WITHOUT the writes that only the owner has.
            """) { volume, node }, (arguments, session, cancellation) =>
                VolumeRestores.UseAsync(session, arguments.GetRequiredValue(volume), arguments.GetRequiredValue(node), cancellation));
    }
}
