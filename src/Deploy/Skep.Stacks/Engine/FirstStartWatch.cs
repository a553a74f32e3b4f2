using Skep.Planning;
using Skep.Planning.Starting;

namespace Skep.Stacks.Engine;

/// <summary>Follows the tasks that start on new or restored data, for <see cref="ProjectStart"/> to judge.</summary>
/// <param name="services">The volumes' users, and all services that they may wait for.</param>
/// <param name="ignored">The IDs of tasks whose crashes do not concern this data.</param>
public sealed class FirstStartWatch(DeployContext context, IReadOnlyList<WantedService> services, IReadOnlySet<string> ignored)
{
    private readonly ServiceNeeds _needs = new(services);

    /// <summary>By task ID. The managers keep only the last few tasks of a service.</summary>
    private readonly Dictionary<string, (string Service, Types.Task Task)> _crashes = [];

    /// <summary>What the last poll has shown.</summary>
    public ProjectStart Start { get; private set; } = new([], new([]));

    /// <param name="tasks">By service ID.</param>
    public void Observe(IReadOnlyList<Types.Service> present, ILookup<string, Types.Task> tasks)
    {
        ServiceStart StartOf(WantedService wanted)
        {
            var start = new ServiceStart(wanted, present.FirstOrDefault(service => service.Spec.Name == wanted.Name), []);
            var listed = tasks[start.Present?.ID ?? ""].Where(task => !(IsEarlier(task) && start.IsCrash(task))).ToList();
            foreach (var task in listed.Where(start.IsCrash))
                _crashes[task.ID] = (wanted.Name, task);
            var remembered = _crashes.Values.Where(crash => crash.Service == wanted.Name).Select(crash => crash.Task);
            return start with { Tasks = [.. listed.UnionBy(remembered, task => task.ID)] };
        }
        Start = new([.. services.Select(StartOf)], _needs);
    }

    /// <summary>Whether a task had ended before the data came.</summary>
    public bool IsEarlier(Types.Task task) => ignored.Contains(task?.ID ?? "");

    /// <summary>Whether a volume may be half initialised if the command gives up now.</summary>
    public bool IsDamaged(string volume) => (Start.FindCrash(volume) ?? Start.FindStarting(volume)) is not null;

    /// <param name="describe">Begins the error's message.</param>
    /// <exception cref="CommandException">A task has crashed on one of the volumes. The details are its log.</exception>
    public async Task CheckAsync(IEnumerable<string> volumes, Func<FirstTask, string> describe)
    {
        ArgumentNullException.ThrowIfNull(describe);
        if (volumes.Select(Start.FindCrash).OfType<FirstTask>().FirstOrDefault() is not { } crash)
            return;
        var error = crash.Task.Status.Err is { Length: > 0 } text ? text : "it exited with code 0, as after a failed health check";
        throw new CommandException($"{describe(crash)}: {error}") { Details = await TaskLog.TailAsync(context, crash.Task.ID) };
    }
}
