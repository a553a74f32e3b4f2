using Skep.Api.Swarm.Conversion;
using Skep.View;

namespace Skep.Api.Swarm.View;

/// <summary>Reads from a committed state what a service asks for.</summary>
internal static class StateNeeds
{
    public static ServiceNeeds Of(ClusterState state, Wire.Service service)
    {
        var task = service.Spec.Task;
        var container = task?.Container;
        return new()
        {
            Cpus = (task?.Resources?.Reservations?.NanoCpus ?? 0) / 1e9,
            Memory = task?.Resources?.Reservations?.MemoryBytes ?? 0,
            MemoryLimit = task?.Resources?.Limits?.MemoryBytes ?? 0,
            HealthCheck = string.Join(' ', container?.Healthcheck?.Test.Skip(1) ?? []),
            ContainerHash = container is null ? "" : Docker.ContainerHash.Of(container.Image, container.Command, container.Args, container.Env),
            Settings = container?.Env.Concat(container.Command).Concat(container.Args) ?? [],
            Constraints = [.. task?.Placement?.Constraints ?? []],
            PreviousImage = service.PreviousSpec?.Task?.Container?.Image.Split('@')[0] ?? "",
            AddedLabels = service.Spec.Annotations.Labels.Keys.Except(service.PreviousSpec?.Annotations?.Labels.Keys ?? []),
            HasPrevious = service.PreviousSpec is { } previous && !IsRestartOf(previous, service.Spec) && !HasFailed(state, service, previous.Task),
            LastChanges = () => ServiceVersion.Of(
                new() { Spec = service.Spec.ToApi(), PreviousSpec = service.PreviousSpec?.ToApi() },
                id => state.Networks.TryGetValue(id, out var network) ? network.Spec.Annotations.Name : id).Changes,
            LacksRegistryLogin = string.IsNullOrEmpty(container?.PullOptions?.RegistryAuth),
            Files =
            [
                .. (container?.Secrets ?? []).Select(secret => FileOf("secret", secret.SecretId, secret.SecretName, secret.File, state.Secrets.ContainsKey(secret.SecretId), state.Secrets.Values.Any(other => other.Spec.Annotations.Name == secret.SecretName))),
                .. (container?.Configs ?? []).Select(config => FileOf("config", config.ConfigId, config.ConfigName, config.File, state.Configs.ContainsKey(config.ConfigId), state.Configs.Values.Any(other => other.Spec.Annotations.Name == config.ConfigName))),
            ],
        };
    }

    /// <summary>How many places of a service have done all that they had to do. Its restart policy may leave it at that.</summary>
    public static long CompletedOf(ClusterState state, Wire.Service service) =>
        service.Spec.Task?.Restart is { Condition: not Wire.RestartPolicy.Types.RestartCondition.Any }
            ? state.Tasks.OfService(service.Id).GroupBy(task => task.SlotKey).Count(place => place.MaxBy(task => task.CreatedAt) is { State: Wire.TaskState.Complete, Status.Err: "" })
            : 0;

    private static bool IsRestartOf(Wire.ServiceSpec previous, Wire.ServiceSpec present)
    {
        if (previous.Task is null || present.Task is null || previous.Task.ForceUpdate == present.Task.ForceUpdate)
            return false;
        var restarted = previous.Clone();
        restarted.Task.ForceUpdate = present.Task.ForceUpdate;
        if (present.Annotations.Labels.TryGetValue(Docker.DockerLabels.Deployed, out var time))
            restarted.Annotations.Labels[Docker.DockerLabels.Deployed] = time;
        return restarted.Task.Equals(present.Task) && restarted.Annotations.Equals(present.Annotations);
    }

    /// <summary>Whether the last tasks with a spec that the service no longer has all failed.</summary>
    private static bool HasFailed(ClusterState state, Wire.Service service, Wire.TaskSpec? spec)
    {
        if (spec is null || spec.Equals(service.Spec.Task))
            return false;
        var versions = state.Tasks.OfService(service.Id).GroupBy(task => task.Spec).Where(version => version.Key.Spec.Equals(spec));
        return EndsWithFailures([.. versions.SelectMany(version => version)]);
    }

    /// <summary>Failures are over if a task runs, or has outlived them by a minute until it was replaced.</summary>
    internal static bool EndsWithFailures(List<TaskRecord> tasks)
    {
        var failures = tasks.FindAll(task => task.State is Wire.TaskState.Failed or Wire.TaskState.Rejected);
        if (failures.Count < 2)
            return false;
        var recovered = failures.Max(task => task.UpdatedAt) + TimeSpan.FromMinutes(1);
        return !tasks.Exists(task =>
            task.State == Wire.TaskState.Running || (task.State == Wire.TaskState.Shutdown && task.UpdatedAt > recovered));
    }

    private static StoredFile FileOf(string kind, string id, string name, Wire.FileTarget? file, bool exists, bool isReplaced) =>
        new(kind, id, name, StoredFile.OptionsOf(kind, name, file?.Name ?? "", file?.Uid ?? "", file?.Gid ?? "", file?.Mode ?? 0), exists ? FileState.Present : isReplaced ? FileState.Replaced : FileState.Removed);
}
