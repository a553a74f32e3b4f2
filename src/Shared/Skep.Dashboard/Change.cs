using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Skep.Client;
using Skep.Docker.Json;

namespace Skep.Dashboard;

/// <summary>A change of a service or a node: what it will do, in words, and what the managers are told for it.</summary>
/// <param name="Path">Where the new spec is posted, without the version.</param>
/// <param name="Spec">The object as it shall be, also with what this program does not know.</param>
internal sealed record Change(string Title, string Text, string Button, string Path, JsonNode Spec)
{
    /// <param name="found">The service as the Docker API tells it.</param>
    /// <exception cref="CommandException">The change is impossible. The message says why.</exception>
    public static Change OfService(ChangeRequest request, JsonNode found)
    {
        var service = found.Deserialize(GoJson.TypeOf<Types.Service>())!;
        var (spec, name) = (service.Spec, service.Spec.Name);
        switch (request.Action)
        {
            case "scale":
                var replicated = spec.Mode.Replicated ?? throw new CommandException(
                    $"{name} is not a replicated service, so it cannot be scaled");
                if (request.Replicas is < 0 or > MostReplicas)
                    throw new CommandException($"the number of replicas must be from 0 to {MostReplicas}");
                return Make($"Scale {name} to {request.Replicas}?", ScaleText(name, (long)(replicated.Replicas ?? 1), request.Replicas), $"Scale to {request.Replicas}", now => now.Mode.Replicated!.Replicas = (ulong)request.Replicas);
            case "image":
                var container = spec.TaskTemplate.ContainerSpec ?? throw new CommandException(
                    $"{name} is not a container service, so it has no image");
                if (request.Image.Length is 0 or > LongestImage || request.Image.Any(char.IsWhiteSpace))
                    throw new CommandException("invalid image name: use a name such as registry.example.com/shop/web:7.4");
                var text = container.Image == request.Image ? $"{name} already uses {request.Image}, so nothing changes."
                    : $"{name} will be updated to "
                        + $"{request.Image}{(ImageOf(spec) == request.Image ? ", as currently published in its registry" : $" instead of {ImageOf(spec)}")}. "
                        + $"{Pace(spec)} {AtFailure(spec)}";
                return Make($"Change the image of {name}?", text, "Use this image", now => now.TaskTemplate.ContainerSpec!.Image = request.Image);
            case "restart":
                return Make($"Restart {name}?",
                    $"All tasks of {name} will be replaced by new ones with the same settings. {Pace(spec)}", "Restart", now => now.TaskTemplate.ForceUpdate++);
            case "rollback":
                var previous = service.PreviousSpec ?? throw new CommandException(
                    $"{name} has no previous version to roll back to");
                return Make($"Roll back {name}?",
                    $"{name} will return to the settings from before its last update{Differences(spec, previous)}. "
                    + $"{Pace(spec)} A second rollback undoes this one.", "Roll back", _ => { }, "rollback=previous&");
            default:
                throw new CommandException($"unknown action for a service: '{request.Action}'");
        }

        Change Make(string title, string text, string button, Action<Types.ServiceSpec> change, string query = "") => new(title, text, button, $"services/{request.Id}/update?{query}", Changed(found, change));
    }

    /// <param name="found">The node as the Docker API tells it.</param>
    /// <param name="tasks">How many tasks should run there.</param>
    /// <exception cref="CommandException">There is no such change.</exception>
    public static Change OfNode(ChangeRequest request, JsonNode found, int tasks)
    {
        var node = found.Deserialize(GoJson.TypeOf<Types.Node>())!;
        var name = node.Description.Hostname is { Length: > 0 } hostname ? hostname : request.Id;
        var manager = node.ManagerStatus is null ? "" : " It stays a manager.";
        var (title, text, button) = request.Action switch
        {
            "drain" => ($"Drain {name}?", $"{name} gets no new tasks. {TasksLeave(tasks)}{manager}", "Drain"),
            "pause" => ($"Pause {name}?", $"{name} gets no new tasks. Its current tasks keep running.{manager}", "Pause"),
            "active" => ($"Activate {name}?",
                $"{name} will accept new tasks again. Tasks on other nodes stay where they are.", "Activate"),
            _ => throw new CommandException($"unknown action for a node: '{request.Action}'"),
        };
        return new(title, text, button, $"nodes/{request.Id}/update?", Changed<Types.NodeSpec>(found, now => now.Availability = request.Action));
    }

    private static JsonNode Changed<TSpec>(JsonNode found, Action<TSpec> change)
    {
        var spec = found["Spec"]!.DeepClone();
        GoDocument.Edit(spec, change);
        return spec;
    }

    private const long MostReplicas = 1_000_000;
    private const int LongestImage = 255;

    private static string ScaleText(string name, long now, long then) => (then - now) switch
    {
        0 => $"{name} has {Tasks(now)} already, so nothing changes.",
        > 0 and var more => $"{name} has {Tasks(now)} now. {more.ToString(CultureInfo.InvariantCulture)} more will be started.",
        _ when then == 0 =>
            $"All tasks of {name} will be stopped, so it will be unavailable. The service is kept, and can be scaled "
            + $"up again.",
        var fewer => $"{name} has {Tasks(now)} now. {-fewer} of them will be stopped.",
    };

    private static string TasksLeave(int tasks) => tasks switch
    {
        0 => "It has no tasks.",
        1 => "Its task will be stopped, and a replicated one rescheduled on another eligible node.",
        _ => $"Its {tasks} tasks will be stopped, and replicated ones rescheduled on other eligible nodes.",
    };

    /// <summary>How the tasks of an update follow each other.</summary>
    private static string Pace(Types.ServiceSpec spec)
    {
        var update = spec.UpdateConfig ?? new() { Parallelism = 1 };
        var delay = TimeSpan.FromTicks(update.Delay / 100);
        var pace = update.Parallelism == 0 ? "Tasks are replaced all at once"
            : $"Tasks are replaced {update.Parallelism} at a time";
        var pause = delay > TimeSpan.Zero ? $", {delay.TotalSeconds:0.#} s apart" : "";
        return update.Order == "start-first"
            ? $"{pace}{pause}. Each new task starts before the old one stops."
            : $"{pace}{pause}. Each old task stops before the new one starts{(spec.Mode.Replicated?.Replicas == 1 ? ", so the service is briefly unavailable" : "")}.";
    }

    /// <summary>What becomes of an update whose new tasks fail.</summary>
    private static string AtFailure(Types.ServiceSpec spec) => spec.UpdateConfig?.FailureAction switch
    {
        "rollback" => "If a new task fails, the update is rolled back.",
        "continue" => "The update continues even if new tasks fail.",
        _ => "If a new task fails, the update is paused.",
    };

    private static string Differences(Types.ServiceSpec now, Types.ServiceSpec then)
    {
        var changes = new (string What, string Now, string Then)[] { ("image", ImageOf(now), ImageOf(then)), ("tasks", $"{now.Mode.Replicated?.Replicas}", $"{then.Mode.Replicated?.Replicas}") }
            .Where(change => change.Now != change.Then).Select(change => $"{change.What} {change.Now} → {change.Then}");
        return string.Join(", ", changes) is { Length: > 0 } text ? $": {text}" : "";
    }

    private static string ImageOf(Types.ServiceSpec spec) => spec.TaskTemplate.ContainerSpec?.Image.Split('@')[0] ?? "";

    private static string Tasks(long count) => Amounts.Say((count, "task"));
}
