using Skep.Docker;
using Skep.View;

namespace Skep.Client.View;

/// <summary>Reads from the Docker API's lists what a service asks for.</summary>
internal static class StockNeeds
{
    public static ServiceNeeds Of(Types.Service service, IReadOnlyList<NetworkRow> networks)
    {
        var task = service.Spec.TaskTemplate;
        var container = task.ContainerSpec;
        return new()
        {
            Cpus = (task.Resources?.Reservations?.NanoCPUs ?? 0) / 1e9,
            Memory = task.Resources?.Reservations?.MemoryBytes ?? 0,
            MemoryLimit = task.Resources?.Limits?.MemoryBytes ?? 0,
            HealthCheck = string.Join(' ', container?.Healthcheck?.Test?.Skip(1) ?? []),
            Settings = [.. container?.Env ?? [], .. container?.Command ?? [], .. container?.Args ?? []],
            Constraints = task.Placement?.Constraints ?? [],
            PreviousImage = service.PreviousSpec?.TaskTemplate.ContainerSpec?.Image.Split('@')[0] ?? "",
            AddedLabels = (service.Spec.Labels ?? []).Keys.Except((service.PreviousSpec?.Labels ?? []).Keys),
            HasPrevious = service.PreviousSpec is not null,
            LastChanges = () => ServiceVersion.Of(service, id => networks.FirstOrDefault(one => one.Id == id)?.Name ?? id).Changes,
            // Whether they still exist shows only when an engine misses one.
            Files =
            [
                .. (container?.Secrets ?? []).Select(secret => FileOf("secret", secret.SecretID, secret.SecretName, secret.File)),
                .. (container?.Configs ?? []).Select(config => FileOf("config", config.ConfigID, config.ConfigName, config.File)),
            ],
        };
    }

    /// <summary>How many places of a service have done all that they had to do. Its restart policy may leave it at that.</summary>
    public static long CompletedOf(Types.Service service, IEnumerable<Types.Task> tasks) =>
        service.Spec.TaskTemplate.RestartPolicy?.Condition is "none" or "on-failure"
            ? tasks.GroupBy(task => (task.Slot, task.Slot == 0 ? task.NodeID : ""))
                .Count(place => place.MaxBy(task => task.CreatedAt) is { Status: { State: TaskState.Complete, Err: "" } })
            : 0;

    private static StoredFile FileOf(string kind, string id, string name, Types.FileTarget? file) =>
        new(kind, id, name, StoredFile.OptionsOf(kind, name, file?.Name ?? "", file?.UID ?? "", file?.GID ?? "", file?.Mode ?? 0), FileState.Present);
}
