using Skep.Client;
using Skep.Docker;
using Skep.Planning.Projects;
using Skep.Planning.Specs;

namespace Skep.Operations.Containers;

/// <summary>No service or task has the name that the user gave.</summary>
public sealed class NoSuchTaskException(string message) : CommandException(message);

/// <summary>What the argument SERVICE|TASK means: a service with all its tasks, or one slot or task of it.</summary>
/// <param name="Name">The name that the user typed.</param>
/// <param name="IsService">Whether the whole service is meant.</param>
/// <param name="Tasks">The tasks, newest first.</param>
public sealed record TaskChoice(string Name, string ServiceId, string ServiceName, bool IsService, IReadOnlyList<ServiceTask> Tasks)
{
    private const int MaxNamedTasks = 5;

    /// <summary>The names of the service's running tasks, for a user who has asked for another.</summary>
    private IReadOnlyList<string> RunningNames { get; init; } = [];

    /// <exception cref="CommandException">Nothing has this name, or several tasks have ids that begin with it.</exception>
    public static async Task<TaskChoice> FindAsync(DockerApi api, string name, CancellationToken cancellation)
    {
        var parts = name.Split('.');
        if (await ServiceAsync(api, parts[0], cancellation) is { } service)
        {
            // A slot's tasks are found by the beginning of their names, without a list of the whole service.
            var named = parts is [_, var slot, ..]
                ? await api.Tasks.ListAsync(cancellation, Filter.Service(service.ID), Filter.Name($"{service.Spec.Name}.{slot}."))
                : [];
            return From(name, service.ID, service.Spec.Name, named) is { Tasks.Count: > 0 } found
                ? found
                : From(name, service.ID, service.Spec.Name, await api.Tasks.ListAsync(cancellation, Filter.Service(service.ID)));
        }
        var tasks = parts.Length == 1 ? await api.Tasks.ListAsync(cancellation, Filter.Id(name)) : [];
        if (tasks.Count == 0)
            throw NotFound(name, (await api.Services.ListAsync(cancellation)).Select(other => other.Spec.Name));
        if (tasks.Count > 1)
            throw new CommandException($"the ID prefix '{name}' matches {tasks.Count} tasks. Use a longer one");
        var owner = tasks[0].ServiceID;
        var ownerName = (await ServiceAsync(api, owner, cancellation))?.Spec.Name ?? owner;
        return new TaskChoice(name, owner, ownerName, IsService: false, [ServiceTask.From(tasks[0], ownerName)]);
    }

    /// <summary>Finds what is meant without listing a service's tasks, of which there may be very many.</summary>
    /// <returns>The task is a name like web.2, or empty for the whole service.</returns>
    /// <exception cref="CommandException">Nothing has this name, or several tasks have ids that begin with it.</exception>
    public static async Task<(string ServiceId, string Task)> IdentifyAsync(DockerApi api, string name, CancellationToken cancellation)
    {
        if (!name.Contains('.', StringComparison.Ordinal) && await ServiceAsync(api, name, cancellation) is { } service)
            return (service.ID, "");
        var choice = await FindAsync(api, name, cancellation);
        return choice.Tasks is [var newest, ..]
            ? (choice.ServiceId, newest.Name)
            : throw new CommandException($"{choice.ServiceName} has no task '{name}'. See: docker service ps {choice.ServiceName}");
    }

    /// <summary>Like <see cref="FindAsync"/>, or all services of the project with this name.</summary>
    /// <exception cref="CommandException">Nothing has this name, or several tasks have ids that begin with it.</exception>
    public static async Task<IReadOnlyList<TaskChoice>> FindAllAsync(DockerApi api, string name, CancellationToken cancellation)
    {
        if (!name.Contains('.', StringComparison.Ordinal) && await ServiceAsync(api, name, cancellation) is null
            && await api.Services.ListAsync(cancellation, Filter.Stack(name)) is { Count: > 0 } services)
            return await OfProjectAsync(api, services, cancellation);
        return [await FindAsync(api, name, cancellation)];
    }

    /// <summary>All services of a project that are in its Compose file.</summary>
    public static async Task<IReadOnlyList<TaskChoice>> OfProjectAsync(
        DockerApi api, IEnumerable<Types.Service> services, CancellationToken cancellation) =>
        await Task.WhenAll(services.Where(service => !service.Spec.IsFileService() && !service.Spec.IsOneOff())
            .Select(async service => From(service.Spec.Name, service.ID, service.Spec.Name,
                await api.Tasks.ListAsync(cancellation, Filter.Service(service.ID)))));

    /// <summary>People type the name from their Compose file, and the service has the project's name in front of it.</summary>
    internal static NoSuchTaskException NotFound(string name, IEnumerable<string> services)
    {
        var suffix = $"_{name.Split('.')[0]}";
        var meant = services.Where(service => service.EndsWith(suffix, StringComparison.Ordinal)).Order(StringComparer.Ordinal).Take(3).ToList();
        var advice = meant.Count > 0 ? $"Did you mean {string.Join(" or ", meant)}?" : "See: docker service ls";
        return new($"no such service or task: {name}. {advice}");
    }

    internal static TaskChoice From(string name, string serviceId, string serviceName, IEnumerable<Types.Task> tasks)
    {
        var isService = !name.Contains('.', StringComparison.Ordinal);
        var all = tasks.OrderBy(task => task.Slot).Select(task => ServiceTask.From(task, serviceName)).ToList();
        var meant = all.Where(task => isService || task.IsCalled(name)).OrderByDescending(task => task.Created);
        return new(name, serviceId, serviceName, isService, [.. meant])
        {
            RunningNames = [.. all.Where(task => task.IsRunning).Select(task => task.Name).Distinct()],
        };
    }

    /// <summary>The newest task that runs.</summary>
    /// <param name="nodeId">The node whose own tasks come first, since no ssh is needed there; null for none.</param>
    /// <exception cref="CommandException">No task runs. The message says why.</exception>
    public ServiceTask Running(string? nodeId = null) => Tasks.Where(task => task.IsRunning).OrderByDescending(task => task.NodeId == nodeId).FirstOrDefault() ?? throw new CommandException(WhyNoneRuns());

    /// <summary>The newest task that has a container, whether or not that still runs.</summary>
    /// <exception cref="CommandException">No task has a container. The message says why.</exception>
    public ServiceTask Started() => Tasks.FirstOrDefault(task => task.ContainerId is not null) ?? throw new CommandException(WhyNoneRuns());

    private string WhyNoneRuns()
    {
        if (Tasks.Count == 0 && IsService)
            return $"{ServiceName} has no tasks. If it is scaled to 0: docker service scale {ServiceName}=1";
        if (Tasks.Count == 0)
        {
            var more = RunningNames.Count > MaxNamedTasks ? $" and {RunningNames.Count - MaxNamedTasks} more" : "";
            var running = string.Join(", ", RunningNames.Take(MaxNamedTasks).DefaultIfEmpty("none"));
            return $"{ServiceName} has no task '{Name}'. Running: {running}{more}. See: docker service ps {ServiceName}";
        }
        // The newest task of a failing service has often just been created. An older one says why the service fails.
        var error = Tasks.Select(task => task.Error).FirstOrDefault(error => error.Length > 0);
        return $"{Name} is not running: its newest task is "
            + $"{Tasks[0].State.Name()}{(error is null ? "" : $", and the last error was '{error}'")}. See: skep why "
            + $"{ServiceName}";
    }

    /// <summary>The manager finds both names and ids by their beginnings.</summary>
    private static async Task<Types.Service?> ServiceAsync(DockerApi api, string name, CancellationToken cancellation) =>
        await api.Services.FindByNameAsync(name, cancellation)
        ?? (await api.Services.ListAsync(cancellation, Filter.Id(name))).FirstOrDefault(service => service.ID == name);
}
