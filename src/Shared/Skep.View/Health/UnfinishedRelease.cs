using Skep.Docker;

namespace Skep.View.Health;

/// <summary>Describes a project that an interrupted command has left between two releases.</summary>
internal static class UnfinishedRelease
{
    /// <param name="restore">How to return to the last successful release; empty if there is none.</param>
    public static Problem Of(string application, ReleaseRow latest, Remedy restore, bool hasServices, bool awaitsLeader) => new(
        Cause.ReleaseInterrupted, Severity.Warning, Subject.Application(application),
        TextOf(application, latest, hasServices, awaitsLeader), RemedyOf(application, latest, restore), latest.Time);

    private static string TextOf(string application, ReleaseRow latest, bool hasServices, bool awaitsLeader)
    {
        var what = latest.Action == "rollback"
            ? $"The rollback of {application} to release {latest.Restored}"
            : $"The deployment of release {latest.Number} of {application}";
        var left = ServiceProblems.Names([.. latest.Labels.Left]);
        var state = hasServices ? "so its services may be a mix of two releases" : "and has left no service";
        return latest.Labels switch
        {
            { Outcome: ReleaseRecords.Succeeded } =>
                $"Release {latest.Number} of {application} did not include {left}, which an interrupted release has changed.",
            { Left.Count: > 0 } => $"{what} was interrupted. The leader has undone it except for {left}, which somebody has changed since.",
            { Doubt: not RecoveryDoubt.None and var doubt } =>
                $"{what} was interrupted and not undone, {state}. The leader did not roll it back, because {doubt.Reason()}.",
            _ when awaitsLeader => $"{what} was interrupted, {state}. The leader will roll it back within a minute, if that is safe.",
            _ => $"{what} was interrupted and not undone, {state}.",
        };
    }

    private static Remedy RemedyOf(string application, ReleaseRow latest, Remedy restore)
    {
        var (project, suffix) = HealthFacts.Split(application);
        if (latest.Action == "rollback")
            return $"{Run.RollBackProject(project, latest.Restored).In(suffix)} finishes it";
        var deploy = Run.AsDeveloper($"skep deploy -p {project}").In(suffix);
        return latest.Labels.Doubt switch
        {
            RecoveryDoubt.FirstDeployment or RecoveryDoubt.Takeover =>
                Remedy.Of($"{deploy} finishes it; or {Run.AsDeveloper($"skep down -p {project}").In(suffix)} removes it"),
            RecoveryDoubt.NewStorage =>
                Remedy.Of($"{deploy} finishes it. A rollback would leave those writes behind, and says how to confirm that"),
            RecoveryDoubt.Migration or RecoveryDoubt.NewImage or RecoveryDoubt.ReplacedData => Remedy.Of(
                $"{deploy} finishes it{Remedy.If(!restore.IsEmpty, $"; or {restore}, which may not suit the data as it is now")}"),
            _ => Remedy.Of($"{Remedy.If(!restore.IsEmpty, $"{restore}; or ")}deploy again"),
        };
    }
}
