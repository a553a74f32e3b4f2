using System.CommandLine;
using Skep.Cli.Hosts;
using Skep.Operations.Data;

namespace Skep.Cli.Volumes;

/// <summary>skep node: all the data of one node.</summary>
internal static class NodeCommand
{
    public static Command Create(Option<string?> host) => new("node", """
        Admit, empty, recover or expel nodes.

        Examples:
          skep node empty w1          before maintenance
          skep node recover w1        after it is permanently lost
        """) { Tokens.TokenCommands.Token(), Tokens.TokenCommands.Approve(), CreateEmpty(), CreateRecover(), ExpelCommand.Create(host) };

    private static Command CreateEmpty()
    {
        var (node, to, replace, data) = (Node(), To(), MoveCommand.Replace(), new DataOption());
        return new VolumeOptions().Does(new("empty", """
            Move all volumes and their services off a node, and drain it.
            """) { node, to, replace, data.Option }, (arguments, session, cancellation) => VolumeMoves.EmptyAsync(
                session, arguments.GetValue(node)!, arguments.GetValue(to), arguments.GetValue(replace), data.Of(arguments),
                    cancellation));
    }

    private static Command CreateRecover()
    {
        var (node, to, replace) = (Node(), To(), MoveCommand.Replace());
        return new VolumeOptions().Does(new("recover", """
            Restore the services of a lost node from their latest backups. It first shows how much data each volume
            loses. If the host has rejoined the cluster with its data, the services use that instead.
            """) { node, to, replace }, (arguments, session, cancellation) => VolumeRestores.RecoverNodeAsync(
                session, arguments.GetValue(node)!, arguments.GetValue(to), arguments.GetValue(replace), cancellation));
    }

    private static Argument<string> Node() => new("NODE") { Description = "Node name or ID" };

    private static Option<string?> To() => new("--to")
    {
        Description = "Target node (default: the least used ones)",
        HelpName = "node",
    };
}
