using System.CommandLine;
using System.Text.Json.Nodes;
using Skep.Operations.Projects;
using Skep.Operations.Sources;
using Skep.Stacks.Engine;

namespace Skep.Cli.Projects;

/// <summary>skep down removes a project, and on request its volumes.</summary>
internal sealed class DownCommand
{
    private readonly Option<bool> _volumes = new("--volumes", "-v")
    {
        Description = "Also delete the project's volumes, with their data. External and shared ones are kept",
    };
    private readonly Option<int> _timeout = CommonOptions.Seconds(
        "--timeout", "How long to wait for services to stop", (int)DeployOptions.DefaultTimeout.TotalSeconds);
    private readonly Option<bool> _json = CommonOptions.Json();
    private readonly Confirmation _confirmation = new();
    private readonly ProjectOptions _project = new();
    private readonly SshOptions _ssh = new();

    public static Command Create()
    {
        var down = new DownCommand();
        var command = new Command("down", """
            Remove a project's services, networks, configs and secrets. It shows them and asks for confirmation first. Volumes,
            backups and releases stay.

            Examples:
              skep down                      the project in this directory
              skep down -p shop --volumes    with its data
            """) { down._volumes, down._confirmation.DryRun, down._confirmation.Yes, down._json, down._timeout };
        down._project.AddTo(command);
        down._ssh.AddTo(command);
        return command.Does(down.RunAsync);
    }

    private async Task RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var context = arguments.Context();
        var project = await _project.Of(arguments).FindNameAsync(context, cancellation) ?? throw ProjectChoice.NoProject();
        var request = new DownRequest(project, arguments.GetValue(_volumes), TimeSpan.FromSeconds(arguments.GetValue(_timeout)),
            arguments.IsDryRun());
        var result = await DownOperation.RunAsync(context, request, cancellation);
        arguments.Finish(() => ToJson(result));
        result.ThrowIfFailed();
    }

    private static JsonObject ToJson(DownResult result)
    {
        var (project, plan, followed, lastBackups) = result;
        JsonArray Objects(string kind) => Json.Array(plan.Objects.Where(one => one.Kind == kind).Select(one => one.Name));
        return new()
        {
            ["project"] = project,
            ["pausesGitOps"] = followed is not null,
            ["services"] = Json.Array(plan.Cluster.Services.Select(service => service.Spec.Name)),
            ["networks"] = Objects("network"),
            ["configs"] = Objects("config"),
            ["secrets"] = Objects("secret"),
            ["volumes"] = new JsonArray([.. plan.Volumes.Select(volume => new JsonObject
            {
                ["name"] = volume.Name,
                ["change"] = volume.KeptBecause is null ? "remove" : "none",
                ["reason"] = volume.KeptBecause,
                ["nodes"] = Json.Array(volume.Copies.Select(copy => copy.Hostname)),
                ["lastBackup"] = lastBackups.GetValueOrDefault(volume.Name),
                ["error"] = result.Failures.GetValueOrDefault(volume.Name),
            })]),
        };
    }
}
