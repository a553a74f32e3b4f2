using Skep.Client;
using Skep.Volumes;
using Skep.Volumes.Generations;
using Skep.Volumes.Moving;
using Skep.Volumes.Restoring;
using Skep.Volumes.Saving;
using Skep.Volumes.Storage;

namespace Skep.Simulation.Deployments.Volumes;

/// <summary>Stands for the command line: it takes the words that a user types, or that Skep's advice has.</summary>
internal static class VolumeCommands
{
    public static async Task RunAsync(string line, VolumeContext context, CancellationToken cancellation)
    {
        var words = line.Split(' ');
        string? Option(string name) => words.SkipWhile(word => word != name).Skip(1).FirstOrDefault();
        var replaces = words.Contains("--replace");
        await new PauseRecovery(context).RunAsync(volumes: null, cancellation);
        switch (words)
        {
            case ["volume", "move", var volume, var node, ..]:
                if (await MovePlan.ReadAsync(context.Api, volume, node, isSaved: false, cancellation) is { Stays: false } move)
                    await new VolumeMove(context, replaces).RunAsync(move, cancellation);
                break;
            case ["volume", "backup", var volume, ..]:
                await BackUpAsync(context, volume, Option("--project"), words.Contains("--force"), cancellation);
                break;
            case ["volume", "restore", var volume, ..]:
                var planner = new RestorePlanner(context);
                var volumes = Option("--project") is { } project ? await planner.VolumesOfAsync(project, cancellation) : [volume];
                var plans = await planner.PlanAsync(new(volumes, new(Option("--snapshot"))) { Node = Option("--to") }, cancellation);
                Show(context, plans);
                await new VolumeRestore(context) { Replaces = replaces }.RunAsync(plans, cancellation);
                break;
            case ["volume", "verify", var volume]:
                var tested = (await VolumeMap.ReadAsync(context.Api, cancellation)).PlanBackup(volume);
                var locations = await ClusterStorage.LocateAsync(context, [.. tested.Names], cancellation);
                await new RestoreTest(context).RunAsync(new BackupJob(tested, [.. locations.Values]), cancellation);
                break;
            case ["volume", "use", var volume, var node]:
                var place = await MovePlan.ReadAsync(context.Api, volume, node, isSaved: true, cancellation);
                await new VolumeRestore(context).RunAsync([RestorePlan.InPlace(place)], cancellation);
                break;
            case ["volume", "rm", var volume, ..]:
                var removal = new CopyRemoval(context, _ => true);
                await (Option("--snapshot") is { } id
                    ? removal.RemoveSnapshotAsync(volume, id, Option("--node"), cancellation)
                    : removal.RemoveVolumeAsync(volume, Option("--node"), cancellation));
                break;
            case ["volume", "confirm", var volume, "--force"]:
                var records = await MoveRecords.ReadAsync(context.Api, cancellation);
                await new VolumeConfirmation(context).AcceptAsync(records[volume], cancellation);
                break;
            case ["volume", "confirm", var volume]:
                if (await new VolumeConfirmation(context).RunAsync([volume], cancellation) is [{ Fault: { } fault }])
                    throw new CommandException(fault);
                break;
            case ["node", "recover", var node, ..]:
                await RecoverAsync(context, node, replaces, cancellation);
                break;
            default:
                throw new NotSupportedException(line);
        }
    }

    private static void Show(VolumeContext context, IEnumerable<RestorePlan> plans) =>
        plans.SelectMany(plan => plan.Lines(context.Now)).ToList().ForEach(context.Report);

    private static async Task BackUpAsync(
        VolumeContext context, string volume, string? project, bool isForced, CancellationToken cancellation)
    {
        var map = await VolumeMap.ReadAsync(context.Api, cancellation);
        var plans = (project is null ? [volume] : map.VolumesOf(project))
            .Select(name => map.PlanBackup(name)).DistinctBy(plan => plan.VolumeNames).ToList();
        var locations = await ClusterStorage.LocateAsync(context, [.. plans.SelectMany(plan => plan.Names)], cancellation);
        var backup = new VolumeBackup(context) { IsForced = isForced, IsAllOrNothing = project is not null };
        var results = await backup.RunAsync(
            plans.ConvertAll(plan => new BackupJob(plan, [.. plan.Names.Select(name => locations[name])])), cancellation);
        if (results.FirstOrDefault(result => result.Error is not null) is { } failed)
            throw failed.Error!;
    }

    private static async Task RecoverAsync(VolumeContext context, string node, bool replaces, CancellationToken cancellation)
    {
        var recovery = new NodeRecovery(context);
        var all = await recovery.PlanAsync(node, to: null, cancellation);
        Show(context, all.Plans);
        foreach (var plan in all.Plans)
            await recovery.RunAsync(all, plan, replaces, cancellation);
        if (all.Faults is [var fault, ..])
            throw new CommandException(fault);
    }
}
