using System.CommandLine;
using Skep.Operations.Data;

namespace Skep.Cli.Volumes;

/// <summary>skep volume move.</summary>
internal static class MoveCommand
{
    public static Command Create()
    {
        var volume = new Argument<string>("VOLUME") { Description = "Volume, as shown by 'skep volume ls'" };
        var node = new Argument<string>("NODE") { Description = "Target node, by name or ID" };
        var replace = Replace();
        return new VolumeOptions().Does(new("move", """
            Move a volume and its services to another node. The services stop only for the final sync. If they fail
            on the target, they return to the old node with all that they wrote. A replicated volume moves to its
            standby without a copy, and stays there.
            """) { volume, node, replace }, (arguments, session, cancellation) => VolumeMoves.MoveAsync(
                session, arguments.GetValue(volume)!, arguments.GetValue(node)!, arguments.GetValue(replace), cancellation));
    }

    public static Option<bool> Replace() => new("--replace")
    {
        Description = "Replace other data in a volume of the same name on the target node. A copy of it is kept there",
    };
}
