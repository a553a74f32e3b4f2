using Skep.Planning.Databases;
using Skep.Planning.Specs;
using Skep.Volumes.Helpers;
using static Skep.Volumes.Helpers.HelperRequest;

namespace Skep.Volumes.Databases;

/// <summary>
/// Takes data files into folders, with the journals in their containers. The containers are frozen while those are
/// saved, and are then killed, so the folder has what a crash would leave: every committed row. What is done is stored
/// in the files' own volumes, so a repeat continues wherever a killed command has ended.
/// </summary>
internal sealed class FileMoveRun(VolumeContext context, IReadOnlyList<FileMove> moves, Types.Node node)
{
    /// <param name="committing">Called just before the point of no return.</param>
    public async Task RunAsync(Action committing, CancellationToken cancellation)
    {
        string[] files = [.. moves.Select(move => move.From.Source)];
        var mounts = moves.SelectMany(move => new[] { move.From, move.Folder }).DistinctBy(mount => mount.Source);
        await context.Helpers.RemoveAsync(files, cancellation);
        await using var helper = await Helper.StartAsync(
            context, new(node) { Volumes = [.. mounts.Select(HelperSpec.MountOf)], HasEngine = true }, cancellation);
        foreach (var move in moves)
        {
            var image = move.Folder.VolumeOptions?.NoCopy == true ? null : move.Former.Image();
            await helper.AskAsync(new PrepareFolder(PlaceOf(move), image, move.Folder.Target), cancellation);
        }

        try
        {
            await helper.AskAsync(new Freeze(files), cancellation);
            foreach (var volume in files)
                await helper.AskAsync(new SaveJournals(volume), cancellation, $"saving the journals of {volume}");
            var disk = await helper.AskAsync(new Inspect(), cancellation);
            disk.Require(files.Sum(volume => disk.Of(volume).Allocated), node, "a second copy of the data");
            cancellation.ThrowIfCancellationRequested();
        }
        catch (Exception e) when (e is CommandException or OperationCanceledException)
        {
            await helper.TryAsync(new Finish(), "the frozen containers may not run again until the helper has ended");
            throw;
        }

        committing();
        await helper.AskAsync(new RetireFiles(files), CancellationToken.None);
        foreach (var move in moves)
        {
            var aside = await helper.AskAsync(new DeliverFile(PlaceOf(move)), CancellationToken.None, $"copying {move.From.Target}");
            context.Report($"copied {move}");
            if (aside.Length > 0)
                context.Report($"warning: {move.Folder.Source} had another {move.PathInVolume}, which is now {aside}");
        }
    }

    private static FilePlace PlaceOf(FileMove move) => new(move.From.Source, move.Folder.Source, move.PathInVolume);
}
