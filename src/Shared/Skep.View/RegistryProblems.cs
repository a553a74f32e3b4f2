using Skep.Docker;
using Skep.View.Health;

namespace Skep.View;

/// <summary>Explains tasks that cannot pull from the built-in registry. No docker login and no rollback helps those.</summary>
public static class RegistryProblems
{
    private const string OldAgentImage = "127.0.0.1:9325/skep-monitor:";

    private static readonly RemedyCommand s_repair = Run.AsAdmin("skep image up");

    private static Remedy SystemImageRemedy => Remedy
        .Of($"{Run.AsAdmin("skep apply")} installs the system image on the hosts of cluster.yaml, "
            + $"and {s_repair} repairs the built-in registry")
        .Then($"On another node: {Run.AsAdmin("skep monitor image | ssh NODE docker load")}");

    private static Remedy OtherImageRemedy => Remedy.Of($"{s_repair} repairs the built-in registry")
        .Then($"If {Run.AsAdmin("skep image ls")} does not list the image, {Run.AsDeveloper("skep deploy")} or "
            + $"{Run.AsAdmin("skep image push")} sends it again");

    internal static bool IsPull(Problem problem) => problem.Cause == Cause.RegistryUnavailable;

    /// <returns>Null if the task's image is from another registry.</returns>
    internal static FailureCause? CauseOf(TaskRow task, ServiceNeeds needs)
    {
        var (image, node) = (task.Image.Split('@')[0], task.Node.Length > 0 ? task.Node : "its node");
        if (image.StartsWith($"{BuiltInRegistry.SystemImage}:", StringComparison.Ordinal))
            return new(Cause.RegistryUnavailable,
                $"{node} lacks Skep's system image, and cannot pull it from the built-in registry", SystemImageRemedy);
        if (image.StartsWith($"{BuiltInRegistry.Address}/", StringComparison.Ordinal))
        {
            var why = $"{node} cannot pull {image} from the built-in registry";
            return needs.LacksRegistryLogin
                ? new(Cause.PullFailed, $"{why}, because the service has no login for it",
                    $"deploy it with {Run.AsDeveloper("skep deploy")}, which adds the login. Another project's image needs an admin")
                : new(Cause.RegistryUnavailable, why, OtherImageRemedy);
        }
        if (image.StartsWith(OldAgentImage, StringComparison.Ordinal))
            return new(Cause.OldAgentImage, $"{node} lacks the monitoring agent's image of Skep 0.2, which no registry has",
                $"{Run.AsAdmin("skep monitor up")} replaces it");
        return null;
    }

    /// <summary>A replica of the registry is starting until it has copied the images from another one.</summary>
    /// <returns>Null for other services, and if no replica is starting.</returns>
    internal static Problem? Copying(ServiceCase about, List<TaskGroup> groups)
    {
        if (about.Service.Name != BuiltInRegistry.Service || groups.Find(group => group.State == TaskState.Starting) is not { } starting)
            return null;
        var who = $"The built-in registry on {starting.Newest.Node}";
        return about.Service.Running > 0
            ? about.Problem(Cause.RegistryCopying, $"{who} is copying the images.", Run.Logs(BuiltInRegistry.Service), starting.Began)
            : about.Problem(Cause.RegistryCopying,
                $"{who} is waiting for a copy of the images, and no replica that has them is running.",
                Remedy.Of($"make the node that ran the registry ready and active again")
                    .Then($"If the registry stays down: {s_repair}"),
                starting.Began);
    }

    /// <summary>While the registry itself lacks its image, it is the one cause of all failed pulls.</summary>
    internal static IEnumerable<Problem> Merge(IEnumerable<Problem> problems)
    {
        var all = problems.ToList();
        var pulls = all.FindAll(IsPull);
        if (pulls.Find(problem => problem.Subject.Name == BuiltInRegistry.Service) is not { } cause)
            return all;
        var others = pulls.Select(problem => problem.Subject.Name).Where(name => name != cause.Subject.Name).Distinct().ToList();
        var merged = cause with
        {
            Severity = pulls.Exists(problem => problem.Severity == Severity.Critical) ? Severity.Critical : cause.Severity,
            Text = others.Count == 0 ? cause.Text : $"{cause.Text}\n    Waiting for the registry: {ServiceProblems.Names(others)}",
        };
        return all.Except(pulls).Prepend(merged);
    }
}
