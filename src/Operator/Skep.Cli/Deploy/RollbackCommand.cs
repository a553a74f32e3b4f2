using System.CommandLine;
using Skep.Cli.Projects;
using Skep.Operations.Deploy;
using Skep.Operations.Sources;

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
        var (release, projects) = (new ReleaseOptions(), new ProjectOptions());
        var command = new Command("rollback", """
            Restore an earlier successful release of a project, and wait until it is ready. Migrations are not run again,
            and the data in volumes stays as it is.

            Examples:
              skep rollback
              skep rollback shop --to 12
            """) { name, to };
        foreach (var option in release.All)
            command.Add(option);
        projects.AddTo(command);
        return command.Does(FailureJson.Around(release.Json, async (arguments, cancellation) =>
        {
            var project = await projects.FindAsync(arguments, name, cancellation) ?? throw ProjectChoice.NoProject();
            var plan = await RollbackOperation.RunAsync(arguments.Context(), project, arguments.GetValue(to),
                release.Of(arguments), cancellation);
            arguments.Finish(() => PlanJson.Of(plan, listsUnchanged: false));
        }));
    }
}
