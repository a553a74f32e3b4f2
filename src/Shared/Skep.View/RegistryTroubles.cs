using Skep.Docker;

namespace Skep.View;

/// <summary>Explains tasks that cannot pull from the built-in registry. No login and no rollback helps those.</summary>
public static class RegistryTroubles
{
    private const string OldAgentImage = "127.0.0.1:9325/skep-monitor:";

    private const string SystemImageRemedy =
        "`skep apply` installs the system image on the hosts of cluster.yaml, and `skep image up` repairs the built-in "
        + "registry. On another node: `skep monitor image | ssh NODE docker load`";

    private const string OtherImageRemedy =
        "`skep image up` repairs the built-in registry. If `skep image ls` does not list the image, `skep deploy` or "
        + "`skep image push` sends it again";

    public static bool IsPull(Trouble trouble) => trouble?.Remedy is SystemImageRemedy or OtherImageRemedy;

    /// <returns>Null if the task's image is from another registry.</returns>
    internal static (string Why, string Remedy)? CauseOf(TaskRow task)
    {
        var (image, node) = (task.Image.Split('@')[0], task.Node.Length > 0 ? task.Node : "its node");
        if (image.StartsWith($"{BuiltInRegistry.SystemImage}:", StringComparison.Ordinal))
            return ($"{node} lacks Skep's system image, and cannot pull it from the built-in registry", SystemImageRemedy);
        if (image.StartsWith($"{BuiltInRegistry.Address}/", StringComparison.Ordinal))
            return ($"{node} cannot pull {image} from the built-in registry", OtherImageRemedy);
        if (image.StartsWith(OldAgentImage, StringComparison.Ordinal))
            return ($"{node} lacks the agent's image of Skep 0.2, which no registry has", "`skep monitor up` replaces it");
        return null;
    }

    /// <summary>A replica of the registry is starting until it has copied the images from another one.</summary>
    /// <returns>Null for other services, and if no replica is starting.</returns>
    internal static Trouble? Copying(ServiceCase about, List<TaskGroup> groups)
    {
        if (about.Service.Name != BuiltInRegistry.Service || groups.Find(group => group.State == "starting") is not { } starting)
            return null;
        var who = $"The built-in registry on {starting.Newest.Node}";
        return about.Service.Running > 0
            ? about.Trouble($"{who} is copying the images.", $"`docker service logs {BuiltInRegistry.Service}`", starting.Began)
            : about.Trouble(
                $"{who} is waiting for a copy of the images, and no replica with one is running.",
                "make the node that ran the registry ready and active again. If the registry stays down: `skep image up`",
                starting.Began);
    }

    /// <summary>While the registry itself lacks its image, it is the one cause of all failed pulls.</summary>
    internal static IEnumerable<Trouble> Merge(IEnumerable<Trouble> troubles)
    {
        var all = troubles.ToList();
        var pulls = all.FindAll(IsPull);
        if (pulls.Find(trouble => trouble.Name == BuiltInRegistry.Service) is not { } cause)
            return all;
        var others = pulls.Select(trouble => trouble.Name).Where(name => name != cause.Name).Distinct().ToList();
        var merged = cause with
        {
            Severity = pulls.Exists(trouble => trouble.Severity == "critical") ? "critical" : cause.Severity,
            Text = others.Count == 0 ? cause.Text : $"{cause.Text}\n    Waiting for the registry: {ServiceTroubles.Names(others)}",
        };
        return all.Except(pulls).Prepend(merged);
    }
}
