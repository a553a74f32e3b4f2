using System.Diagnostics.CodeAnalysis;
using System.Text.RegularExpressions;
using Skep.Docker.Grants;
using Skep.Planning.Specs;
using Skep.Planning.Volumes;

namespace Skep.Planning;

/// <summary>A deployment's plan for people.</summary>
public static partial class PlanText
{
    private const string Indent = "          ";
    private const int DigestLength = 12;

    public static IEnumerable<string> Lines(DeployPlan plan)
    {
        foreach (var note in PlanNotes.Lines(plan))
            yield return note;
        if (plan.Refusals.Any())
            yield break;
        if (string.Join(", ", plan.Managers.Select(manager => manager.Hostname)) is { Length: > 0 } managers)
            yield return $"use     {managers}  (skep had drained them; the project needs tasks on managers)";
        foreach (var job in plan.RunningMigrations)
            yield return $"wait    {job.Spec.Name}  (its last run has not ended)";
        foreach (var move in plan.FileMoves)
        {
            yield return $"copy    {move}";
            yield return $"{Indent}with its journals; running tasks are frozen and then killed. This cannot be rolled back";
        }
        foreach (var line in plan.Services.SelectMany(step => LinesOf(step, plan.Release.IsAddon)))
            yield return line;
        foreach (var service in plan.Removed)
        {
            var successor = plan.Services.FirstOrDefault(step => step.RemovesFirst.Contains(service));
            yield return $"remove  {service.Spec.Name}{(successor is null ? "" : $"  (before {successor.Name} starts)")}";
        }
        foreach (var volume in plan.Volumes.Where(volume => volume.State != VolumeState.Existing && !plan.IsEmpty))
            yield return $"volume  {volume.Name}  {TextOf(volume)}";
        foreach (var step in plan.Replicas)
            yield return $"volume  {step.Volume}  {step}";
        if (plan.IsEmpty)
            yield return WhyNotRunning(plan) is null ? UpToDate(plan) : $"{plan.Project} has no changes";
    }

    /// <returns>Null unless services wait for a lost node.</returns>
    public static string? WhyNotRunning(DeployPlan plan)
    {
        var reasons = plan.Services.Where(step => step.WaitsForLostNode).GroupBy(step => step.Node!.Value.Hostname, step => step.Name)
            .Select(node => $"{string.Join(", ", node)} cannot run without {node.Key}. "
                + $"Bring the node back, or if it is lost for good: skep node recover {node.Key}");
        return string.Join(". ", reasons) is { Length: > 0 } text ? text : null;
    }

    internal static string Of(FieldChange change) =>
        $"{(change.IsImage ? change with { Old = ShortImage(change.Old), New = ShortImage(change.New) } : change)}";

    /// <summary>A built image as shop/web:ID, and any other with the beginning of its digest.</summary>
    [return: NotNullIfNotNull(nameof(image))]
    public static string? ShortImage(string? image) =>
        BuiltImage().Match(image ?? "") is { Success: true } built ? built.Result("${name}:${id}")
        : image?.Split("@sha256:") is [var name, { Length: > DigestLength } digest] ? $"{name}@sha256:{digest[..DigestLength]}"
        : image;

    [GeneratedRegex("^" + BuiltInRegistry.Address + @"/(?<name>[^:]+/[^:]+):(\w+-){0,2}(?<id>[0-9a-f]{12})(@|\z)")]
    private static partial Regex BuiltImage();

    private static string UpToDate(DeployPlan plan) => $"{plan.Project} is up to date: nothing to do"
        + (plan.Findings.Select(note => note.UncheckedTag).OfType<string>().ToList() is [_, ..] tags
            ? $" (no registry answers for {string.Join(", ", tags)}; after loading a new image on the nodes: skep restart SERVICE)"
            : "");

    private static IEnumerable<string> LinesOf(ServiceStep step, bool isAddon)
    {
        var node = step.Node is { } home ? $"  on {home.Hostname}" : "";
        var effect = step.HasDowntime ? "  (the old task stops before the new one starts)"
            : step is { Action: ServiceAction.Update, RestartsTasks: false } ? "  (running tasks are not restarted)" : "";
        if (step.Spec.Labels?.GetValueOrDefault(VolumeLabels.FilesFor) is { } user && step.Action is ServiceAction.Create or ServiceAction.Update)
        {
            yield return $"{(step.Present is null ? "create" : "update")}  {step.Name}  (copies the folders of {user} to the nodes)";
            yield break;
        }
        var heading = step.Action switch
        {
            ServiceAction.Create => $"create  {step.Name}{node}",
            ServiceAction.Update => $"update  {step.Name}{node}{effect}",
            ServiceAction.Replace => $"replace {step.Name}{node}{effect}",
            ServiceAction.Retry when step.IsDue => $"run     {step.Name}{node}  (unchanged, but the data is replaced)",
            ServiceAction.Retry when step.RestartedBy is not null => $"restart {step.Name}{node}",
            ServiceAction.Retry => $"retry   {step.Name}{node}  (unchanged, but it has failed)",
            _ when step is { IsSkipped: true, Present: null } => $"skip    {step.Name}  (a rollback runs no job)",
            _ when step.IsUnfinished => $"wait    {step.Name}  (unchanged, but not known to be ready)",
            _ => null,
        };
        if (heading is not null)
            yield return heading;
        if (step.RestartedBy is { } dependency)
            yield return $"{Indent}depends_on: restarts with {dependency}";
        if (step.Action == ServiceAction.Create)
            yield return $"{Indent}image: {ShortImage(step.Spec.Image())}";
        foreach (var change in step.Changes.Where(change => step.IsChange && change.Field != $"labels.{DueJobs.Label}"))
            yield return Indent + Of(change);
        // They show the remembered options. Only a project's command may hold a password.
        if (isAddon && (step.Action == ServiceAction.Create || step.Changes.Any(change => change.Field == "command"))
            && step.Spec.TaskTemplate.ContainerSpec?.Args is [_, ..] arguments)
            yield return $"{Indent}arguments: {string.Join(' ', arguments)}";
        if (step.IsChange && HostGrant.Of(step.Spec.TaskTemplate.ContainerSpec) is { } grant)
            yield return $"grant   {step.Name}  {grant}";
        if (step.Kept.Count > 0)
            yield return $"keep    {step.Name}  {string.Join(", ", step.Kept)}";
    }

    private static string TextOf(VolumeStep volume)
    {
        var node = volume.Hostname.Length > 0 ? volume.Hostname : "each node";
        return volume.State switch
        {
            VolumeState.Detached when volume.WasEmpty => "is empty, and will be detached",
            VolumeState.Empty when volume.WasEmpty => $"is empty, and will be created on {node}",
            VolumeState.OtherCopy when volume.WasEmpty && node == volume.OldRecord?.Hostname => $"is empty on {node}",
            VolumeState.New when volume.OldRecord is { } old => $"is not on {old.Hostname}, and will be created empty on {node}",
            VolumeState.New when volume.MayExist => $"will be on {node}. It starts empty, unless {node} already has this volume",
            VolumeState.New => $"is new, and will be created on {node}",
            VolumeState.Empty => $"will start EMPTY on {node}; its present data is left behind",
            VolumeState.OtherCopy => $"will be the copy on {node}; other copies are left behind",
            _ => $"will be detached; its data stays on {node}",
        };
    }
}
