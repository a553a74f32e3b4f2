using System.CommandLine;
using System.Globalization;
using Skep.Client;
using Skep.View;
using Skep.Volumes.Moving;
using Skep.Volumes.Restoring;
using Skep.Volumes.Saving;

namespace Skep.Cli.Volumes;

/// <summary>skep volume restore and use.</summary>
internal static class RestoreCommands
{
    public static Command CreateRestore(Option<string?> host)
    {
        var volume = new Argument<string?>("VOLUME") { Description = "Volume name", Arity = ArgumentArity.ZeroOrOne };
        var project = VolumeOptions.Project("Restore all volumes of this project, from one moment");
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
        return new VolumeOptions(host).Does(new("restore", """
            Restore a volume from its backup. Other volumes of the same services are restored with it. The present data is
            kept on the node, and put back if the services do not start.
            """) { volume, project, node, name, choice.Snapshot, choice.Before, replace }, async (arguments, work, cancellation) =>
        {
            var planner = new RestorePlanner(work.Context);
            var volumes = (arguments.GetValue(volume), arguments.GetValue(project)) switch
            {
                ({ } one, null) => [one],
                (null, { } whole) => await planner.VolumesOfAsync(whole, cancellation),
                _ => throw new CommandException("name either a volume or a project: skep volume restore VOLUME, or --project NAME"),
            };
            var request = new RestoreRequest(volumes, choice.Read(arguments)) { Node = arguments.GetValue(node), As = arguments.GetValue(name) };
            await RunAsync(work, await planner.PlanAsync(request, cancellation), arguments.GetValue(replace), cancellation);
        });
    }

    public static Command CreateUse(Option<string?> host)
    {
        var volume = new Argument<string>("VOLUME") { Description = "Volume name" };
        var node = new Argument<string>("NODE") { Description = "Node with the copy, by name or ID" };
        return new VolumeOptions(host).Does(new("use", """
            Switch a volume's services to the copy that another node already has. Nothing is copied or deleted.
            """) { volume, node }, async (arguments, work, cancellation) =>
        {
            var place = await MovePlan.ReadAsync(work.Api, arguments.GetRequiredValue(volume),
                arguments.GetRequiredValue(node), isSaved: true, cancellation);
            await RunAsync(work, [RestorePlan.InPlace(place)], replaces: false, cancellation);
        });
    }

    public static void Show(VolumeWork work, IEnumerable<RestorePlan> plans)
    {
        foreach (var line in plans.SelectMany(plan => plan.Lines(work.Context.Now)).Distinct())
            work.Say(line);
    }

    public static void Report(VolumeWork work, RestorePlan plan, RestoreResult result)
    {
        var (place, lost) = (plan.Place, plan.Lost(work.Context.Now));
        var (node, data) = (place.To.Description.Hostname, plan.Time is { } time ? $" with the data of {Snapshot.Format(time)}" : "");
        var running = result.Warning is null ? place.Services.Where(service => service.Replicas > 0).Select(service => service.Name).ToList() : [];
        var cost = place.IsSourceLost && lost is not null
            ? $"; {place.VolumeNames} lost at most the last {Quantities.Time(lost.Value.Ticks * TimeSpan.NanosecondsPerTick)}"
            : place.IsSourceLost ? "" : string.Create(CultureInfo.InvariantCulture, $", after {result.Away.TotalSeconds:0.0} s without service");
        work.Done(
            running.Count == 0 ? $"{place.VolumeNames} {(place.Names.Count() == 1 ? "is" : "are")} on {node}{data}"
                : $"{string.Join(", ", running)} run{(running.Count == 1 ? "s" : "")} on {node}{data}{cost}",
            new()
            {
                ["saved"] = plan.Time?.ToString("O"),
                ["lost"] = lost?.TotalSeconds,
                ["away"] = result.Away.TotalSeconds,
                ["kept"] = place.Names.Select(result.Kept.GetValueOrDefault).FirstOrDefault(kept => kept is not null),
            }, place);
        if (result.Warning is not null)
            work.Say($"warning: {result.Warning}");
        if (!place.Stays && !place.IsSourceLost && place.Users.Count > 0)
            work.Say($"{place.From.Description.Hostname} still has the former data. To go back to it: skep volume use {place.Volumes[0].Source} {place.From.Description.Hostname}");
    }

    private static async Task RunAsync(
        VolumeWork work, IReadOnlyList<RestorePlan> plans, bool replaces, CancellationToken cancellation)
    {
        Show(work, plans);
        if (!work.Proceed(plans.Select(plan => plan.Place)))
            return;
        var result = await new VolumeRestore(work.Context) { Replaces = replaces }.RunAsync(plans, cancellation);
        foreach (var plan in plans)
            Report(work, plan, result);
    }
}
