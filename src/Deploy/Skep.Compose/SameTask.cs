using System.Text.Json;
using Skep.Docker.Json;

namespace Skep.Compose;

/// <summary>
/// Finds whether the tasks of a service are already what a project wants, though docker stack, or an older skep, wrote it down in other words. Then those words are kept, since a
/// manager starts tasks again when a letter of them changes.
/// </summary>
internal static class SameTask
{
    private const long UsualGracePeriod = 10_000_000_000;
    private const long UsualRestartDelay = 5_000_000_000;

    /// <summary>Gives the wanted settings the words of the present ones if they mean the same.</summary>
    public static bool Keep(ServiceSpec wanted, ServiceSpec present, PresentProject cluster)
    {
        if (Plain(wanted, cluster) != Plain(present, cluster))
            return false;
        var placement = wanted.TaskTemplate.Placement;
        wanted.TaskTemplate = Copy(present.TaskTemplate);
        wanted.TaskTemplate.Placement = placement;
        wanted.EndpointSpec = present.EndpointSpec;
        return true;
    }

    /// <summary>What concerns tasks, with everything that goes without saying left out.</summary>
    private static string Plain(ServiceSpec spec, PresentProject cluster)
    {
        var task = Copy(spec.TaskTemplate);
        var container = task.ContainerSpec ??= new();
        container.Image = container.Image.Split('@')[0];
        container.Isolation = "";
        container.StopGracePeriod ??= UsualGracePeriod;
        container.Labels = Sorted(container.Labels);
        container.Sysctls = Sorted(container.Sysctls);
        container.Env = Sorted(container.Env, text => text);
        container.Mounts = Sorted(container.Mounts, mount => mount.Target);
        foreach (var mount in container.Mounts ?? [])
        {
            if (mount.VolumeOptions is { } options)
                options.Labels = Sorted(options.Labels);
            // Whether a folder is made if it is missing is no matter where a task has it.
            mount.BindOptions = mount.BindOptions is { Propagation: "" or "rprivate", NonRecursive: false, ReadOnlyNonRecursive: false, ReadOnlyForceRecursive: false } ? null : mount.BindOptions;
        }
        container.DNSConfig = container.DNSConfig is { Nameservers: null, Search: null, Options: null } ? null : container.DNSConfig;
        container.Privileges = container.Privileges is { CredentialSpec: null, SELinuxContext: null, Seccomp: null, AppArmor: null, NoNewPrivileges: false } ? null : container.Privileges;
        foreach (var config in container.Configs ?? [])
            (config.ConfigID, config.ConfigName, config.File!.Name) = ("", cluster.FormerFiles.GetValueOrDefault(config.ConfigName, config.ConfigName), $"/{config.File.Name.TrimStart('/')}");
        foreach (var secret in container.Secrets ?? [])
            (secret.SecretID, secret.SecretName) = ("", cluster.FormerFiles.GetValueOrDefault(secret.SecretName, secret.SecretName));
        container.Configs = Sorted(container.Configs, config => config.File!.Name);
        container.Secrets = Sorted(container.Secrets, secret => secret.File!.Name);
        foreach (var network in task.Networks ?? [])
            (network.Target, network.Aliases) = (cluster.Networks.GetValueOrDefault(network.Target, network.Target), Sorted(network.Aliases, alias => alias));
        task.Networks = Sorted(task.Networks, network => network.Target);
        // Tasks stay when only the choice of nodes changes and theirs is still good.
        (task.Placement, task.ForceUpdate, task.Runtime) = (null, 0, "");
        task.Resources = task.Resources is { Limits: null, Reservations: null } ? null : task.Resources;
        task.RestartPolicy = new() { Condition = task.RestartPolicy?.Condition is { Length: > 0 } condition ? condition : "any", Delay = task.RestartPolicy?.Delay ?? UsualRestartDelay, MaxAttempts = task.RestartPolicy?.MaxAttempts ?? 0, Window = task.RestartPolicy?.Window ?? 0 };
        var ports = Sorted(spec.EndpointSpec?.Ports, port => $"{port.TargetPort}/{port.PublishedPort}/{port.Protocol}");
        return JsonSerializer.Serialize(task, GoJson.TypeOf<TaskSpec>()) + JsonSerializer.Serialize(new EndpointSpec { Mode = spec.EndpointSpec?.Mode is { Length: > 0 } mode ? mode : "vip", Ports = ports }, GoJson.TypeOf<EndpointSpec>());
    }

    private static List<T>? Sorted<T>(List<T>? list, Func<T, string> key) => list is { Count: > 0 } ? [.. list.OrderBy(key, StringComparer.Ordinal)] : null;

    private static Dictionary<string, string>? Sorted(Dictionary<string, string>? pairs) => pairs is { Count: > 0 } ? new(pairs.OrderBy(pair => pair.Key, StringComparer.Ordinal)) : null;

    private static TaskSpec Copy(TaskSpec spec) => JsonSerializer.Deserialize(JsonSerializer.Serialize(spec, GoJson.TypeOf<TaskSpec>()), GoJson.TypeOf<TaskSpec>())!;
}
