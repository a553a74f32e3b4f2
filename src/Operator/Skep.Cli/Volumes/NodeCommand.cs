using System.CommandLine;
using Skep.Cli.Hosts;
using Skep.Client;
using Skep.Planning.Nodes;
using Skep.Stacks.Nodes;
using Skep.Volumes.Moving;
using Skep.Volumes.Restoring;

namespace Skep.Cli.Volumes;

/// <summary>skep node: all the data of one node.</summary>
internal static class NodeCommand
{
    public static Command Create(Option<string?> host) => new("node", """
        Empty, recover or expel a node.

        Examples:
          skep node empty w1          before maintenance
          skep node recover w1        after it is permanently lost
        """) { CreateEmpty(host), CreateRecover(host), ExpelCommand.Create(host) };

    private static Command CreateEmpty(Option<string?> host)
    {
        var (node, to, replace, data) = (Node(), To(), MoveCommand.Replace(), new DataOption());
        return new VolumeOptions(host).Does(new("empty", """
            Move all volumes and their services off a node, and drain it.
            """) { node, to, replace, data.Option }, async (arguments, work, cancellation) =>
        {
            var all = await NodePlan.ReadAsync(work.Api, arguments.GetValue(node)!, arguments.GetValue(to), isSaved: false, cancellation);
            var name = all.Node.Description.Hostname;
            if (all.Faults.Count > 0)
                throw new CommandException("not all data can move, so nothing was changed") { Details = all.Faults };
            var guard = data.GuardOf(arguments, ssh: null);
            var moved = all.Plans.SelectMany(plan => plan.Volumes).Select(volume => volume.Source).ToHashSet();
            var costs = await guard.CostsAsync(work.Api, new Dictionary<string, NodeAction> { [all.Node.ID] = NodeAction.Drain }, cancellation);
            DataOption.Report(guard, [.. costs.Select(cost => cost.Without(moved))], work.IsDryRun, Console.Error);
            foreach (var staying in costs.SelectMany(cost => cost.Data.Except(cost.AtRisk)).Where(one => !moved.Contains(one.Name)))
                work.Say($"note: this stays on {name}: {staying.Details}");
            if (all.NeedsActivation)
                work.Say($"activate  {name}  until its data is copied. Tasks can start there meanwhile");
            foreach (var plan in all.Plans)
                MoveCommand.Show(work, plan);
            if (all.HasBackups)
                work.Say($"note: {name} keeps backups of other nodes, which stay there. None is made or restored while it is drained");
            if (work.IsDryRun && all.Plans.Count > 0)
                await work.ProgramAsync(cancellation);
            work.Say($"drain  {name}");
            if (!work.Proceed(all.Plans))
                return;
            Task MoveAsync(MovePlan plan, bool isLast) => MoveCommand.MoveAsync(work, plan, arguments.GetValue(replace), cancellation);
            await all.EmptyAsync(work.Api, plan => all.PlaceAsync(work.Context, plan, MoveAsync, cancellation), cancellation);
            await new NodeDrain(work.Api, guard, TimeProvider.System, work.Say).DrainAsync(all.Node.ID, isSpare: false, cancellation);
            var waiting = string.Join(", ", costs.SelectMany(cost => cost.Without(moved).WaitingServices));
            var state = waiting.Length == 0 ? $"{name} is empty" : $"{name} is drained, and still has the data of {waiting}, which is down meanwhile";
            work.Say($"{state}. To let it take tasks again: docker node update --availability active {name}");
        });
    }

    private static Command CreateRecover(Option<string?> host)
    {
        var (node, to, replace) = (Node(), To(), MoveCommand.Replace());
        return new VolumeOptions(host).Does(new("recover", """
            Restore the services of a lost node from their latest backups. It first shows how much data each volume
            loses. If the host has rejoined the cluster with its data, the services use that instead.
            """) { node, to, replace }, async (arguments, work, cancellation) =>
        {
            var recovery = new NodeRecovery(work.Context);
            var all = await recovery.PlanAsync(arguments.GetValue(node)!, arguments.GetValue(to), cancellation);
            var name = all.Places.Node.Description.Hostname;
            work.Faults.AddRange(all.Faults);
            foreach (var volume in all.Unsaved)
                work.Say($"lost     {volume}  unless {name} returns: it has no backup");
            RestoreCommands.Show(work, all.Plans);
            if (all.Plans.Count > 0 && all.Places.Rejoined is null)
                work.Say($"note: power {name} off first. If it is only cut off, its tasks still run, and what they write stays there");
            if (all.Plans.Count > 0 && !work.Proceed(all.Plans.Select(plan => plan.Place)))
                return;
            if (all.Plans.Count == 0 && work.Faults.Count == 0)
                work.Say($"no service waits for data on {name}: nothing to do. One that was not tied to it has started elsewhere without its data, which 'skep volume restore' brings");
            await work.EachAsync(all.Plans, async plan =>
            {
                var (done, result) = await recovery.RunAsync(all, plan, arguments.GetValue(replace), cancellation);
                RestoreCommands.Report(work, done, result);
            }, plan => plan.Place.VolumeNames);
        });
    }

    private static Argument<string> Node() => new("NODE") { Description = "Node name or ID" };

    private static Option<string?> To() => new("--to")
    {
        Description = "Target node (default: the least used ones)",
        HelpName = "node",
    };
}
