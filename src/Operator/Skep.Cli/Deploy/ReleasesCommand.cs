using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Skep.Cli.Projects;
using Skep.Client;
using Skep.Operations.Deploy;
using Skep.Planning.Releases;
using Skep.Planning.Specs;

namespace Skep.Cli.Deploy;

/// <summary>skep releases lists the recorded deployments.</summary>
internal static class ReleasesCommand
{
    public static Command Create()
    {
        var name = new Argument<string?>("PROJECT")
        {
            Description = "Project name (default: the project in this directory, or else --all)",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var all = new Option<bool>("--all", "-a") { Description = "List the latest release of every project" };
        var (json, options) = (CommonOptions.Json(), new ProjectOptions());
        var command = new Command("releases", """
            List a project's releases: who deployed what and when, and whether it succeeded.

            Example:
              skep releases shop
            """) { name, all, json };
        options.AddTo(command);
        return command.Does(async (arguments, cancellation) =>
        {
            if (arguments.GetValue(all) && (arguments.GetValue(name) is not null || options.Of(arguments).IsExplicit))
                throw new CommandException($"{all.Name} cannot be used with a project");
            var project = arguments.GetValue(all) ? null : await options.FindAsync(arguments, name, cancellation);
            var rows = await ReleaseList.ReadAsync(arguments.Context(), project, cancellation);
            if (arguments.GetValue(json))
                Console.WriteLine(new JsonArray([.. rows.Select(row => ToJson(row.Release, row.History))]).ToJsonString());
            else
                TextTable.Write(["PROJECT", "RELEASE", "STATUS", "DEPLOYED (UTC)", "BY", "COMMIT", "CHANGES"],
                    rows.Select(row => RowOf(row.Release, row.History)));
        });
    }

    private static string[] RowOf(Release release, ReleaseHistory history) =>
    [
        release.Project,
        release.Number.ToString(CultureInfo.InvariantCulture),
        release != history.Current ? release.Outcome : history.IsRemoved ? "removed" : "current",
        release.Time > DateTimeOffset.UnixEpoch
            ? release.Time.UtcDateTime.ToString("yyyy-MM-dd HH:mm", CultureInfo.InvariantCulture)
            : "",
        release.User,
        RollbackOperation.ShortCommit(release),
        release.Action switch
        {
            Release.Rollback => $"rollback to {release.Restored}",
            Release.Adopt => "deployed without a release record",
            _ when release.Content is null => "",
            _ => string.Join(", ", history.ChangedBy(release).Select(service => service.Key).DefaultIfEmpty("none")),
        },
    ];

    private static JsonObject ToJson(Release release, ReleaseHistory history) => new()
    {
        ["project"] = release.Project,
        ["number"] = release.Number,
        ["outcome"] = release.Outcome,
        ["current"] = release == history.Current && !history.IsRemoved,
        ["action"] = release.Action,
        ["restores"] = release.Restored > 0 ? release.Restored : null,
        ["time"] = release.Time > DateTimeOffset.UnixEpoch ? release.Time : null,
        ["user"] = release.User,
        ["commit"] = release.Commit,
        ["services"] = release.Content is null ? null
            : new JsonArray(
                [.. release.Content.Services.Select(service => new JsonObject { ["name"] = service.Name, ["image"] = service.Spec.Image() })]),
    };
}
