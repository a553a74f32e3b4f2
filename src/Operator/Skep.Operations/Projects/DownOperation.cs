using System.Globalization;
using Skep.Client;
using Skep.Operations.Containers;
using Skep.Operations.Data;
using Skep.Operations.Deploy;
using Skep.Operations.GitOps;
using Skep.Planning.Checks;
using Skep.Planning.Databases;
using Skep.Planning.Projects;
using Skep.Planning.Specs;
using Skep.Stacks.Projects;
using Skep.Volumes;
using Skep.Volumes.Saving;
using FollowedRepository = Skep.Wire.FollowedRepository;

namespace Skep.Operations.Projects;

public sealed record DownRequest(string Project, bool DeletesVolumes, TimeSpan Timeout, bool IsDryRun);

/// <param name="Followed">The repository whose GitOps is paused; null for none.</param>
/// <param name="LastBackups">By volume.</param>
public sealed record DownResult(
    string Project, RemovalPlan Plan, FollowedRepository? Followed, IReadOnlyDictionary<string, DateTimeOffset?> LastBackups)
{
    /// <summary>Why volumes were not removed, by their names.</summary>
    public IReadOnlyDictionary<string, string> Failures { get; init; } = new Dictionary<string, string>();

    public void ThrowIfFailed()
    {
        if (Failures.Count == 0)
            return;
        throw new CommandException($"cannot remove {string.Join(", ", Failures.Keys)}. Fix the cause, and run the command again")
        {
            Details = [.. Failures.Select(failure => $"{failure.Key} {failure.Value}")],
        };
    }
}

/// <summary>Removes a project, and on request its volumes.</summary>
public static class DownOperation
{
    public static async Task<DownResult> RunAsync(OperationContext context, DownRequest request, CancellationToken cancellation)
    {
        var project = request.Project;
        if (project is Docker.VolumeLabels.Stack or Docker.BuiltInRegistry.Stack or "skep-edge" or "skep-monitor")
            throw new CommandException($"{project} is one of Skep's add-ons, which have their own commands. See: skep --help");
        using var api = context.Connect();
        await ProjectContext.RequireAccessAsync(api, project, cancellation);
        using var engines = new NodeEngines(context, api);
        var printer = new PlanPrinter(context);
        var deploy = await ProjectContext.WithUserAsync(new(api, context.Clock, printer), cancellation);
        var removal = new ProjectRemoval(deploy, project, engines, request.Timeout)
        {
            WithoutSsh = new HelperVolumeRemover(new VolumeSession(context, api, new() { Timeout = request.Timeout }).Context),
        };
        var plan = await removal.PlanAsync(request.DeletesVolumes, cancellation);
        var followed = await FollowedRepositories.OfProjectAsync(api, project, cancellation) is { IsPaused: false } active
            ? active
            : null;
        if (plan is { IsEmpty: true, Cluster.Releases.Latest: null } && followed is null)
            throw new CommandException($"the project {project} is not deployed. See: docker stack ls");

        var backups = plan.Volumes.Count == 0 ? [] : await BackupRecord.ListAsync(api, cancellation);
        var result = new DownResult(project, plan, followed,
            backups.ToDictionary(backup => backup.Key, backup => backup.Value.State.Saved));
        foreach (var line in LinesOf(plan, followed, volume => result.LastBackups.GetValueOrDefault(volume.Name)))
            printer.Report(line);
        if (plan.IsEmpty && followed is null)
        {
            printer.Report($"{project} is down: nothing to do");
            return result;
        }
        if (!context.Proceed(request.IsDryRun))
            return result;
        if (followed is not null)
            await PauseAsync(api, followed, printer, new(context.Clock, request.Timeout), cancellation);
        var failures = await removal.RunAsync(plan, cancellation);
        printer.Report($"{project} is down{(request.DeletesVolumes ? "" : ". Its volumes stay on their nodes")}");
        return result with { Failures = failures };
    }

    /// <summary>A deployment that has begun would wait for the project's lease, and then bring everything back.</summary>
    private static async Task PauseAsync(
        DockerApi api, FollowedRepository followed, PlanPrinter printer, Poller poller, CancellationToken cancellation)
    {
        await FollowedRepositories.PauseAsync(api, followed.Name, isPaused: true, cancellation);
        printer.Report($"paused GitOps for {followed.Name}");
        async Task<bool> IsIdleAsync()
        {
            var isIdle = (await FollowedRepositories.OfProjectAsync(api, followed.Project,
                cancellation))?.State != FollowedRepository.Deploying;
            if (!isIdle)
                printer.Waiting("waiting for the deployment that GitOps has begun");
            return isIdle;
        }
        if (await api.IsSkepAsync(cancellation)
            && !await poller.UntilAsync(IsIdleAsync, cancellation))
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
        foreach (var spec in plan.Cluster.Services.Select(service => service.Spec))
        {
            foreach (var mount in DatabaseFiles.InUseBy(spec).Where(mount => plan.Volumes.All(volume => volume.Name != mount.Source)))
                yield return $"warning: {DatabaseFiles.Warning(spec.Name, mount)}";
        }
        foreach (var (service, required) in plan.Dependents)
            yield return $"note: {service} requires {required}. Its new tasks will wait until {required} is deployed again";
        foreach (var fault in RouteChecks.ClosedByRemoval(plan.Cluster))
            yield return $"note: removing the project disables a route of {fault}";
        var counts = plan.Objects.CountBy(one => one.Kind).Select(kind => ((long)kind.Value, kind.Key));
        if (plan.Objects.Count > 0)
            yield return $"remove  {Amounts.Say(counts)}";
        foreach (var volume in plan.Volumes)
        {
            var nodes = string.Join(", ", volume.Copies.Select(copy => copy.Hostname));
            var backup = lastBackup(volume) is { } time
                ? string.Create(CultureInfo.InvariantCulture, $"last backup {time.UtcDateTime:yyyy-MM-dd HH:mm} UTC")
                : plan.Cluster.Permit.IsConfined ? "its backups stay, if it has any" : "no backup";
            if (volume.KeptBecause is { } reason)
                yield return $"keep    volume {volume.Name}  ({reason})";
            else if (volume.IsReplicated)
                yield return $"DELETE  volume {volume.Name}  with both replicated copies  ({backup})";
            else if (volume.Copies.Count > 0)
                yield return $"DELETE  volume {volume.Name}  on {nodes}  "
                    + $"({(volume.IsShipped ? "a copy of project files" : backup)})";
            if (volume.Unasked.Count > 0)
                yield return $"note: {string.Join(", ", volume.Unasked)} could not be checked for the volume "
                    + $"{volume.Name}. Any copy there is not deleted";
        }
        if (plan.Volumes.Any(volume => volume is { KeptBecause: null, IsShipped: false, Copies.Count: > 0 }))
            yield return "note: kept copies from earlier restores and moves are not deleted. An admin finds them with: skep volume ls";
        foreach (var volume in plan.RemovedVolumes.Where(volume => volume.IsReplicated))
            yield return $"note: if {volume.Name} was converted, its former data stays in the volume {volume.Name}-old-TIME";
    }
}
