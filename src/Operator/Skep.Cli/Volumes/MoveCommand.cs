using System.CommandLine;
using System.Globalization;
using Skep.Volumes.Moving;

namespace Skep.Cli.Volumes;

/// <summary>skep volume move.</summary>
internal static class MoveCommand
{
    public static Command Create(Option<string?> host)
    {
        var volume = new Argument<string>("VOLUME") { Description = "Volume, as shown by 'skep volume ls'" };
        var node = new Argument<string>("NODE") { Description = "Target node, by name or ID" };
        var replace = Replace();
        return new VolumeOptions(host).Does(new("move", """
            Move a volume and its services to another node. The services stop only for the final sync. If they fail
            on the target, they return to the old node with all that they wrote.
            """) { volume, node, replace }, async (arguments, work, cancellation) =>
        {
            var plan = await MovePlan.ReadAsync(work.Api, arguments.GetValue(volume)!, arguments.GetValue(node), isSaved: false, cancellation);
            if (plan.Stays)
            {
                work.Say($"{arguments.GetValue(volume)} is on {plan.To.Description.Hostname} already: nothing to do");
                return;
            }
            Show(work, plan);
            if (work.IsDryRun)
                await work.ProgramAsync(cancellation);
            if (!work.Proceed([plan]))
                return;
            await MoveAsync(work, plan, arguments.GetValue(replace), cancellation);
        });
    }

    public static async Task MoveAsync(VolumeWork work, MovePlan plan, bool replaces, CancellationToken cancellation)
    {
        var result = await new VolumeMove(work.Context, replaces).RunAsync(plan, cancellation);
        var to = plan.To.Description.Hostname;
        var outcome = plan.Services.Count == 0 ? $"{plan.VolumeNames} is on {to}" : string.Create(CultureInfo.InvariantCulture,
            $"{plan.ServiceNames} run{(plan.Services.Count == 1 ? "s" : "")} on {to}, after {result.Away.TotalSeconds:0.0} s without service");
        work.Done(outcome, new() { ["size"] = result.Copy.Size, ["away"] = result.Away.TotalSeconds }, plan);
        var from = plan.From.Description.Hostname;
        work.Say($"""
            {from} keeps the old copy until you remove it.
              to move back: skep volume move {plan.Volumes[0].Source} {from}
              to remove it: skep volume rm {string.Join(' ', plan.Names)} --node {from}
            """);
    }

    public static void Show(VolumeWork work, MovePlan plan)
    {
        work.SayNotes(plan);
        foreach (var mount in plan.Volumes)
            work.Say($"move  {mount.Source}  from {plan.From.Description.Hostname} to {plan.To.Description.Hostname}");
        if (plan.Services.Count > 0)
            work.Say($"stop  {plan.ServiceNames}  for the final sync, then start it there");
    }

    public static Option<bool> Replace() => new("--replace")
    {
        Description = "Replace other data in a volume of the same name on the target node. A copy of it is kept there",
    };
}
