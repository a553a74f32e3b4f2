using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Skep.Cli.Containers;
using Skep.Cli.Deploy;
using Skep.Cli.Follow;
using Skep.Client;
using Skep.Planning.Projects;
using Skep.Planning.Specs;
using Skep.Stacks.Engine;
using Skep.Stacks.Nodes;
using Skep.Stacks.Projects;
using Skep.Volumes.Saving;
using FollowedRepository = Skep.Wire.FollowedRepository;

namespace Skep.Cli.Projects;

/// <summary>skep down removes a project, and on request its volumes.</summary>
internal sealed class DownCommand(Option<string?> host)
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

    public static Command Create(Option<string?> host)
    {
        var down = new DownCommand(host);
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
        var project = await _project.RequireAsync(arguments, cancellation);
        if (project is Docker.VolumeLabels.Stack or Docker.BuiltInRegistry.Stack or "skep-edge" or "skep-monitor")
            throw new CommandException(
                $"{project} is one of Skep's add-ons, which have their own commands. See: skep --help");
        var printer = new PlanPrinter(CommonOptions.TextOutput(arguments.GetValue(_json)));
        var timeout = TimeSpan.FromSeconds(arguments.GetValue(_timeout));
        using var api = DockerApi.Connect(arguments.GetValue(host));
        await ProjectContext.RequireAccessAsync(api, project, cancellation);
        using var engines = new NodeEngines(api, arguments.GetValue(host), () => _ssh.Connect(arguments));
        var removal = new ProjectRemoval(new(api, TimeProvider.System, printer), project, engines, timeout);

        var plan = await removal.PlanAsync(arguments.GetValue(_volumes), cancellation);
        var followed = await FollowedAsync(api, project, cancellation) is { IsPaused: false } active ? active : null;
        if (plan is { IsEmpty: true, Cluster.Releases.Latest: null } && followed is null)
            throw new CommandException($"the project {project} is not deployed. See: docker stack ls");
        var backups = plan.Volumes.Count == 0 ? [] : await BackupRecord.ListAsync(api, cancellation);
        DateTimeOffset? LastBackup(ProjectVolume volume) => backups.GetValueOrDefault(volume.Name)?.State.Saved;
        foreach (var line in LinesOf(plan, followed, LastBackup))
            printer.Report(line);

        IReadOnlyDictionary<string, string> failures = new Dictionary<string, string>();
        if (plan.IsEmpty && followed is null)
        {
            printer.Report($"{project} is down: nothing to do");
        }
        else if (_confirmation.Proceed(arguments))
        {
            if (followed is not null)
                await PauseAsync(api, followed, printer, timeout, cancellation);
            failures = await removal.RunAsync(plan, cancellation);
            printer.Report($"{project} is down{(arguments.GetValue(_volumes) ? "" : ". Its volumes stay on their nodes")}");
        }
        if (arguments.GetValue(_json))
            Console.WriteLine(ToJson(project, plan, followed, LastBackup, failures).ToJsonString());
        if (failures.Count > 0)
        {
            throw new CommandException(
                $"cannot remove {string.Join(", ", failures.Keys)}. Fix the cause, and run the command again. "
                + "Without ssh, use: skep volume rm VOLUME --node NODE")
            {
                Details = [.. failures.Select(failure => $"{failure.Key} {failure.Value}")],
            };
        }
    }

    private static async Task<FollowedRepository?> FollowedAsync(
        DockerApi api, string project, CancellationToken cancellation) =>
        (await FollowOptions.ListAsync(api, cancellation)).FirstOrDefault(repository => repository.Project == project);

    /// <summary>A deployment that has begun would wait for the project's lease, and then bring everything back.</summary>
    private static async Task PauseAsync(
        DockerApi api, FollowedRepository followed, PlanPrinter printer, TimeSpan timeout, CancellationToken cancellation)
    {
        await FollowOptions.PauseAsync(api, followed.Name, isPaused: true, cancellation);
        printer.Report($"paused GitOps for {followed.Name}");
        async Task<bool> IsIdleAsync()
        {
            var isIdle = (await FollowedAsync(api, followed.Project, cancellation))?.State != FollowedRepository.Deploying;
            if (!isIdle)
                printer.Waiting("waiting for the deployment that GitOps has begun");
            return isIdle;
        }
        if (await api.IsSkepAsync(cancellation)
            && !await new Poller(TimeProvider.System, timeout).UntilAsync(IsIdleAsync, cancellation))
            throw new CommandException(
                $"GitOps is still deploying {followed.Project}, so nothing was removed. Try again later");
    }

    private static IEnumerable<string> LinesOf(
        RemovalPlan plan, FollowedRepository? followed, Func<ProjectVolume, DateTimeOffset?> lastBackup)
    {
        if (followed is not null)
            yield return $"pause   GitOps from {followed[FollowedRepository.AddressLabel]}  (to undo: "
                + $"skep deploy --resume {followed.Name})";
        foreach (var service in plan.Cluster.Services.Where(service => !service.Spec.IsFileService()))
            yield return $"remove  {service.Spec.Name}";
        foreach (var (service, required) in plan.Dependents)
            yield return $"note: {service} requires {required}. Its new tasks will wait until that is deployed again";
        var counts = plan.Objects.CountBy(one => one.Kind).Select(kind => ((long)kind.Value, kind.Key));
        if (plan.Objects.Count > 0)
            yield return $"remove  {Amounts.Say(counts)}";
        foreach (var volume in plan.Volumes)
        {
            var nodes = string.Join(", ", volume.Copies.Select(copy => copy.Hostname));
            var backup = lastBackup(volume) is { } time
                ? string.Create(CultureInfo.InvariantCulture, $"last backup {time.UtcDateTime:yyyy-MM-dd HH:mm} UTC")
                : "no backup";
            if (volume.KeptBecause is { } reason)
                yield return $"keep    volume {volume.Name}  ({reason})";
            else if (volume.Copies.Count > 0)
                yield return $"DELETE  volume {volume.Name}  on {nodes}  "
                    + $"({(volume.IsShipped ? "a copy of project files" : backup)})";
            if (volume.Unasked.Count > 0)
                yield return $"note: {string.Join(", ", volume.Unasked)} could not be asked for {volume.Name}. "
                    + "A copy there stays";
        }
    }

    private static JsonObject ToJson(string project, RemovalPlan plan, FollowedRepository? followed,
        Func<ProjectVolume, DateTimeOffset?> lastBackup, IReadOnlyDictionary<string, string> failures)
    {
        static JsonArray Names(IEnumerable<string> names) => new([.. names.Select(name => (JsonNode)name)]);
        JsonArray Objects(string kind) => Names(plan.Objects.Where(one => one.Kind == kind).Select(one => one.Name));
        return new()
        {
            ["project"] = project,
            ["pausesGitOps"] = followed is not null,
            ["services"] = Names(plan.Cluster.Services.Select(service => service.Spec.Name)),
            ["networks"] = Objects("network"),
            ["configs"] = Objects("config"),
            ["secrets"] = Objects("secret"),
            ["volumes"] = new JsonArray([.. plan.Volumes.Select(volume => new JsonObject
            {
                ["name"] = volume.Name,
                ["change"] = volume.KeptBecause is null ? "remove" : "none",
                ["reason"] = volume.KeptBecause,
                ["nodes"] = Names(volume.Copies.Select(copy => copy.Hostname)),
                ["lastBackup"] = lastBackup(volume),
                ["error"] = failures.GetValueOrDefault(volume.Name),
            })]),
        };
    }
}
