using System.CommandLine;
using System.Text.Json.Nodes;
using Skep.Client;
using Skep.Operations.Data;
using Skep.View;
using Skep.Volumes.Restoring;
using Skep.Volumes.Saving;

namespace Skep.Cli.Volumes;

/// <summary>skep volume snapshots, fetch and rm.</summary>
internal static class SnapshotCommands
{
    public static Command CreateList()
    {
        var volume = new Argument<string>("VOLUME") { Description = "Volume name. It need not exist in this cluster" };
        var node = new Option<string?>("--node")
        {
            Description = "List the copies that restores have kept on this node (default: the volume's node)",
        };
        return new VolumeOptions { IsReadOnly = true }.Does(new("snapshots", """
            List the backups of a volume, and the copies that restores have kept.
            """) { volume, node }, async (arguments, session, cancellation) =>
        {
            var listing = await BackupBrowser.ListAsync(session.Context, arguments.GetRequiredValue(volume),
                arguments.GetValue(node), cancellation);
            var (rows, json, guarded) = (new List<string[]>(), new List<JsonObject>(), listing.Protected.ToHashSet());
            foreach (var snapshot in listing.Snapshots)
            {
                var (isComplete, isProtected) = (snapshot.IsComplete, guarded.Contains(snapshot));
                var size = snapshot.Size is { } bytes ? Quantities.Size(bytes) : "?";
                var isOwn = snapshot.Origin == SnapshotOrigin.Own;
                rows.Add([snapshot.ShortId, Snapshot.Format(snapshot.Time), size, $"{snapshot.Tags.Release?.Number}",
                    VolumeBackups.NoteOf(snapshot, guarded)]);
                json.Add(new()
                {
                    ["id"] = snapshot.Id,
                    ["time"] = snapshot.Time.ToString("O"),
                    ["size"] = snapshot.Size,
                    ["complete"] = isComplete,
                    ["protected"] = isProtected,
                    ["own"] = isOwn,
                    ["release"] = snapshot.Tags.Release?.Number,
                    ["owner"] = snapshot.Tags.Owner,
                    ["contents"] = snapshot.Tags.Contents is not { } contents ? null : new JsonObject
                    {
                        ["excluded"] = Json.Array(contents.Excluded),
                        ["savedWith"] = Json.Array(contents.SavedWith),
                        ["migrations"] = Json.Array(
                            contents.Migrations.Select(migration =>
                                new JsonObject { ["job"] = migration.Job, ["release"] = migration.Release })),
                    },
                });
            }
            foreach (var copy in listing.Kept)
            {
                rows.Add([copy.Name, "", Quantities.Size(copy.Size), "", $"on {listing.Node}"]);
                json.Add(new() { ["id"] = copy.Name, ["size"] = copy.Size, ["node"] = listing.Node });
            }
            arguments.PrintJson(() => Json.Array(json));
            if (!arguments.IsJson())
                TextTable.Write(["ID", "TIME", "SIZE", "RELEASE", "NOTE"], rows);
            if (listing.Fault is not null)
                session.Fail(listing.Fault);
        });
    }

    public static Command CreateFetch()
    {
        var volume = new Argument<string>("VOLUME") { Description = "Volume name" };
        var path = new Argument<string>("PATH") { Description = "File or folder, relative to the volume's root" };
        var output = new Option<string?>("--output", "-o") { Description = "Write to this new file (default: stdout)", HelpName = "file" };
        var choice = new SnapshotOptions();
        return new VolumeOptions { IsReadOnly = true }.Does(new("fetch", """
            Download a file from a backup, or a folder as a tar archive. The volume is not changed.

            Examples:
              skep volume fetch shop_uploads logo.png -o logo.png
              skep volume fetch shop_uploads 2026/12 --before 2d | tar x
            """) { volume, path, output, choice.Snapshot, choice.Before }, async (arguments, session, cancellation) =>
        {
            var file = arguments.GetValue(output);
            if (file is null && (arguments.IsJson() || !Console.IsOutputRedirected))
                throw new CommandException("name a file with --output, or redirect stdout");
            if (Path.Exists(file))
                throw new CommandException($"{file} exists already. Remove it, or choose another file with --output");
            // A download that fails leaves no file that could pass for the whole.
            var partial = file is null ? null : $"{file}.{Environment.ProcessId}.partial";
            try
            {
                Snapshot snapshot;
                await using (var stream = partial is null ? Console.OpenStandardOutput() : CreatePrivate(partial))
                {
                    snapshot = await BackupBrowser.FetchAsync(
                        session.Context, arguments.GetRequiredValue(volume), choice.Read(arguments),
                            arguments.GetRequiredValue(path), stream, cancellation);
                }
                if (partial is not null)
                    File.Move(partial, file!);
                session.Context.Report(
                    $"Fetched {arguments.GetValue(path)} from snapshot {snapshot.ShortId} of {Snapshot.Format(snapshot.Time)}");
                arguments.PrintJson(() =>
                    new JsonArray(new JsonObject { ["id"] = snapshot.Id, ["time"] = snapshot.Time.ToString("O"), ["file"] = file }));
            }
            finally
            {
                if (File.Exists(partial))
                    File.Delete(partial);
            }
        });
    }

    public static Command CreateRemove()
    {
        var volumes = new Argument<string[]>("VOLUME") { Description = "Volume names", Arity = ArgumentArity.OneOrMore };
        var node = new Option<string?>("--node") { Description = "Node with the copy (default: that of the current one)" };
        var snapshot = new Option<string?>("--snapshot") { Description = "Delete only this backup or kept copy", HelpName = "id" };
        return new VolumeOptions().Does(new("rm", """
            Delete a copy of a volume that no service uses, a kept copy, or one backup.

            Examples:
              skep volume rm shop_data --node w1
              skep volume rm shop_data --snapshot kept-20261224-031500
            """) { volumes, node, snapshot }, (arguments, session, cancellation) => VolumeRemovals.DeleteAsync(
                session, arguments.GetRequiredValue(volumes), arguments.GetValue(node), arguments.GetValue(snapshot), cancellation));
    }

    private static FileStream CreatePrivate(string path) => new(path, new FileStreamOptions
    {
        Mode = FileMode.CreateNew,
        Access = FileAccess.Write,
        UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
    });
}
