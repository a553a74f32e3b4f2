using System.CommandLine;
using Skep.Cli.Projects;
using Skep.Cli.Volumes;
using Skep.Client;
using Skep.Operations.Deploy;
using Skep.Operations.Sources;
using Skep.Volumes.Restoring;

namespace Skep.Cli.Deploy;

/// <summary>skep rollback deploys an earlier release of a project.</summary>
internal static class RollbackCommand
{
    public static Command Create()
    {
        var name = new Argument<string?>("PROJECT")
        {
            Description = "Project name, as shown by 'docker stack ls' (default: the project in this directory)",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var to = new Option<int?>("--to")
        {
            Description = "Release to restore, as shown by 'skep releases' (default: the previous one)",
            HelpName = "number",
        };
        var withData = new Option<bool>("--with-data")
        {
            Description = "Also restore the volumes from that release's last backup. The present data is kept",
        };
        var (snapshot, image) = (new SnapshotOptions().Snapshot, VolumeOptions.Image());
        snapshot.Description = "With --with-data: restore this snapshot, and by default the release that it is from";
        var volume = new Option<string[]>("--volume")
        {
            Description = "With --with-data: restore only this volume. Can be repeated (default: all that the project owns)",
            HelpName = "name",
        };
        var (release, projects) = (new ReleaseOptions(), new ProjectOptions());
        var command = new Command("rollback", """
            Restore an earlier successful release of a project, and wait until it is ready. Without --with-data, the data
            in volumes stays as it is, and migrations run again only if it was restored since their last run.

            Examples:
              skep rollback
              skep rollback shop --to 12
              skep rollback shop --with-data
              skep rollback shop --with-data --volume shop_db
            """) { name, to, withData, snapshot, volume, image };
        foreach (var option in release.All)
            command.Add(option);
        projects.AddTo(command);
        return command.Does(FailureJson.Around(release.Json, async (arguments, cancellation) =>
        {
            var project = await projects.FindAsync(arguments, name, cancellation) ?? throw ProjectChoice.NoProject();
            var (context, number, options) = (arguments.Context(), arguments.GetValue(to), release.Of(arguments));
            var choice = arguments.GetValue(snapshot) is { } id ? new SnapshotChoice(id) : null;
            var wanted = new RollbackData(choice, arguments.GetValue(volume) ?? [], arguments.GetValue(image));
            var (plan, data) = arguments.GetValue(withData)
                ? await RollbackOperation.WithDataAsync(context, project, number, wanted, options, cancellation)
                : wanted is { Choice: null, Volumes: [] }
                    ? (await RollbackOperation.RunAsync(context, project, number, options, cancellation), [])
                    : throw new CommandException($"{(choice is null ? "--volume" : "--snapshot")} needs --with-data");
            var json = PlanJson.Of(plan, listsUnchanged: false);
            if (data.Count > 0)
                json["data"] = Json.Array(data.Select(VolumeJson.Of));
            arguments.Finish(() => json);
        }));
    }
}
