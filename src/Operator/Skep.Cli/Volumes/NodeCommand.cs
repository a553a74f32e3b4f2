using System.CommandLine;
using Skep.Cli.Hosts;
using Skep.Client;
using Skep.Planning.Nodes;
using Skep.Stacks.Nodes;
using Skep.Volumes.Moving;
using Skep.Volumes.Saving;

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
            Task MoveAsync(MovePlan plan) => MoveCommand.MoveAsync(work, plan, arguments.GetValue(replace), cancellation);
            await all.EmptyAsync(work.Api, plan => PlaceAsync(work, all, plan, MoveAsync, cancellation), cancellation);
            await new NodeDrain(work.Api, guard, TimeProvider.System, work.Say).DrainAsync(all.Node.ID, isSpare: false, cancellation);
            var waiting = string.Join(", ", costs.SelectMany(cost => cost.Without(moved).WaitingServices));
            var state = waiting.Length == 0 ? $"{name} is empty" : $"{name} is drained, and still has the data of {waiting}, which is down meanwhile";
            work.Say($"{state}. To let it take tasks again: docker node update --availability active {name}");
        });
    }

    private static Command CreateRecover(Option<string?> host)
    {
        var (node, to) = (Node(), To());
        return new VolumeOptions(host).Does(new("recover", """
            Restore the services of a lost node from their latest backups. It first shows how much data each volume
            loses.
            """) { node, to }, async (arguments, work, cancellation) =>
        {
            var all = await NodePlan.ReadAsync(work.Api, arguments.GetValue(node)!, arguments.GetValue(to), isSaved: true, cancellation);
            var (name, known, saved) = (all.Node.Description.Hostname, await BackupRecord.ListAsync(work.Api, cancellation), new List<MovePlan>());
            if (all.Node.Status.State is "ready" or "unknown" or "disconnected")
                throw new CommandException($"{name} is {all.Node.Status.State}, not down. While it answers, this loses nothing: skep node empty {name}");
            work.Faults.AddRange(all.Faults);
            foreach (var plan in all.Plans)
            {
                if (plan.Volumes.Select(volume => volume.Source).Where(volume => known.GetValueOrDefault(volume)?.State.Saved is null).ToList() is { Count: > 0 } never)
                {
                    never.ForEach(volume => work.Say($"lost     {volume}  all of it: it was never saved"));
                    work.Faults.Add($"{plan.ServiceNames} goes on waiting for {name}, since {never[0]} has no backup. To begin with empty data, remove the service and deploy it again");
                    continue;
                }
                saved.Add(plan);
                BackupCommands.ShowRestore(work, plan, BackupCommands.RecordsOf(plan, known), DateTimeOffset.MaxValue);
            }
            if (saved.Count > 0)
                work.Say($"note: power {name} off first. If it is only cut off, its tasks still run, and what they write is lost");
            if (saved.Count > 0 && !work.Proceed(saved))
                return;
            if (saved.Count == 0 && work.Faults.Count == 0)
                work.Say($"no service waits for data on {name}: nothing to do. One that was not tied to it has started elsewhere without its data, which 'skep volume restore' brings");
            await work.EachAsync(saved, plan => PlaceAsync(work, all, plan, placed => BackupCommands.RestoreAsync(work, placed, BackupCommands.RecordsOf(placed, known), DateTimeOffset.MaxValue, cancellation), cancellation));
        });
    }

    /// <summary>Only the managers know whether a node takes a service. If the planned one does not, the next is asked.</summary>
    private static async Task PlaceAsync(VolumeWork work, NodePlan all, MovePlan plan, Func<MovePlan, Task> carry, CancellationToken cancellation)
    {
        var others = new Queue<Types.Node>(all.Others.Where(node => node.ID != plan.To.ID));
        for (Types.Node? next = null; ;)
        {
            try
            {
                await carry(next is null ? plan : await MovePlan.ReadAsync(work.Api, plan.Volumes[0].Source, next.ID, plan.IsSourceLost, cancellation));
                return;
            }
            catch (NodeRefusalException e) when (others.TryDequeue(out next))
            {
                work.Say($"{e.Reason}. {next.Description.Hostname} is tried instead");
            }
        }
    }

    private static Argument<string> Node() => new("NODE") { Description = "Node name or ID" };

    private static Option<string?> To() => new("--to")
    {
        Description = "Target node (default: the least used ones)",
        HelpName = "node",
    };
}
