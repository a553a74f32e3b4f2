using System.Globalization;
using System.Text.Json;
using Skep.Docker.Json;

namespace Skep.View;

/// <summary>One kind of a service's settings, in words.</summary>
public sealed record Setting(string Name, IReadOnlyList<string> Values);

/// <summary>A kind of settings that two versions of a service do not have in common, with what differs.</summary>
public sealed record SettingChange(string Name, IReadOnlyList<string> Before, IReadOnlyList<string> Now);

/// <summary>A service's settings, and what its last update changed.</summary>
/// <param name="Changes">Empty for a service that was never updated.</param>
public sealed record ServiceVersion(DateTimeOffset UpdatedAt, IReadOnlyList<Setting> Settings, IReadOnlyList<SettingChange> Changes)
{
    /// <param name="networkName">The name of a network by its id.</param>
    public static ServiceVersion Of(Types.Service service, Func<string, string> networkName)
    {
        ArgumentNullException.ThrowIfNull(service);
        var now = ServiceSettings.Of(service.Spec, networkName);
        return new(service.UpdatedAt?.ToDateTimeOffset() ?? default, now.InWords, service.PreviousSpec is { } previous ? now.ChangesSince(ServiceSettings.Of(previous, networkName)) : []);
    }
}

/// <summary>
/// Reads a service's spec. What may be secret is compared but never told: the values of variables, labels and options, and most words of commands.
/// </summary>
internal sealed class ServiceSettings
{
    public const string ChangedMark = " (changed)";

    private readonly List<(string Name, List<Item> Items)> _kinds;

    private ServiceSettings(IEnumerable<(string Name, IEnumerable<Item> Items)> kinds) =>
        _kinds = [.. kinds.Select(kind => (kind.Name, Items: kind.Items.Where(item => item.Text.Length > 0).ToList())).Where(kind => kind.Items.Count > 0)];

    public IReadOnlyList<Setting> InWords => [.. _kinds.Select(kind => new Setting(kind.Name, [.. kind.Items.Select(item => item.Text)]))];

    public static ServiceSettings Of(Types.ServiceSpec spec, Func<string, string> networkName)
    {
        var task = spec.TaskTemplate;
        var container = task.ContainerSpec ?? new();
        return new(
        [
            ("Image", [Hiding(container.Image.Split('@')[0], container.Image)]),
            ("Tasks", [new(TasksOf(spec.Mode))]),
            ("Command", [Hiding(CommandWords.Of([.. container.Command ?? [], .. container.Args ?? []]), (List<List<string>>)[container.Command ?? [], container.Args ?? []])]),
            ("Environment", Each(container.Env, variable => Hiding(variable.Split('=')[0], variable))),
            ("Secrets", Each(container.Secrets, secret => Hiding(FileOf(secret.SecretName, secret.File), secret))),
            ("Configs", Each(container.Configs, config => Hiding(FileOf(config.ConfigName, config.File), config))),
            ("Mounts", Each(container.Mounts, mount => Hiding(MountOf(mount), mount))),
            ("Networks", Each(task.Networks ?? spec.Networks, network => new Item($"{networkName(network.Target)}{Listed(" as ", network.Aliases ?? [])}"))),
            ("Ports", Each(spec.EndpointSpec?.Ports, port => new Item(PortOf(port))).Append(new(spec.EndpointSpec?.Mode == "dnsrr"
                ? "DNS round robin (dnsrr)" : ""))),
            ("Limits", task.Resources?.Limits is { } limits ? ResourcesOf(limits.NanoCPUs, limits.MemoryBytes).Append(new(limits.Pids > 0 ? $"{Plain(limits.Pids)} processes" : "")) : []),
            ("Reserved", task.Resources?.Reservations is { } reserved ? ResourcesOf(reserved.NanoCPUs, reserved.MemoryBytes).Concat(Each(reserved.GenericResources, GenericOf)) : []),
            ("Placement", task.Placement is { } placement ? PlacementOf(placement) : []),
            ("Health check", container.Healthcheck is { } check ? [Hiding(HealthOf(check), check)] : []),
            ("Restarts", task.RestartPolicy is { } policy ? [new(RestartOf(policy))] : []),
            ("Updates", spec.UpdateConfig is { } update ? [new(UpdateOf(update))] : []),
            ("Rollbacks", spec.RollbackConfig is { } rollback ? [new(UpdateOf(rollback))] : []),
            ("Container", ContainerOf(container)),
            ("Log driver", task.LogDriver is { } log ? [Hiding(log.Name, log)] : []),
            ("Labels", Sorted(spec.Labels).Concat(Sorted(container.Labels)).DistinctBy(label => label.Key).Select(label => Hiding(label.Key, label.Value))),
            ("Forced restarts", [new(task.ForceUpdate > 0 ? Plain((long)task.ForceUpdate) : "")]),
        ]);
    }

    public IReadOnlyList<SettingChange> ChangesSince(ServiceSettings before)
    {
        var names = _kinds.Select(kind => kind.Name).Union(before._kinds.Select(kind => kind.Name));
        return [.. names.Select(name => new SettingChange(name,
                Differing(before.ItemsOf(name), ItemsOf(name), ""), Differing(ItemsOf(name), before.ItemsOf(name), ChangedMark)))
            .Where(change => change.Before.Count + change.Now.Count > 0)];
    }

    private List<Item> ItemsOf(string name) => _kinds.Find(kind => kind.Name == name).Items ?? [];

    /// <param name="mark">Follows what the others have too, but with something else behind it that is not told.</param>
    private static List<string> Differing(List<Item> items, List<Item> others, string mark) =>
        [.. items.Except(others).Select(item => others.Exists(other => other.Text == item.Text) ? item.Text + mark : item.Text)];

    private static string TasksOf(Types.ServiceMode mode) => mode switch
    {
        { Global: not null } => "global (one per node)",
        { GlobalJob: not null } => "global job",
        { ReplicatedJob: { } job } =>
            $"replicated job, {job.TotalCompletions ?? 0} in "
            + $"total{(job.MaxConcurrent > 0 ? $", {job.MaxConcurrent} at a time" : "")}",
        _ => $"{mode.Replicated?.Replicas ?? 1}",
    };

    private static string FileOf(string name, Types.FileTarget? file) => file?.Name is not { Length: > 0 } path || path == name ? name : $"{name} as {path}";

    private static string MountOf(Types.Mount mount)
    {
        var what = mount.Type switch
        {
            "bind" => $"host path {mount.Source}",
            "tmpfs" => $"memory{(mount.TmpfsOptions?.SizeBytes is > 0 and var size ? $", {Quantities.Size(size)}," : "")}",
            var type when mount.Source.Length == 0 => $"anonymous {type}",
            var type => $"{type} {mount.Source}",
        };
        return $"{what} at {mount.Target}{(mount.ReadOnly ? ", read-only" : "")}";
    }

    private static string PortOf(Types.PortConfig port) =>
        $"{(port.PublishedPort > 0 ? $"{port.PublishedPort}" : "any free port")} → {port.TargetPort}/{port.Protocol} on {(port.PublishMode == "host" ? "nodes that run a task" : "every node")}";

    private static IEnumerable<Item> ResourcesOf(long cpus, long memory) =>
    [
        new(cpus > 0
            ? $"{(cpus / 1e9).ToString("0.###", CultureInfo.InvariantCulture)} CPU{(cpus == 1_000_000_000 ? "" : "s")}" : ""),
        new(memory > 0 ? $"{Quantities.Size(memory)} of memory" : ""),
    ];

    private static Item GenericOf(Types.GenericResource generic) =>
        new(generic.NamedResourceSpec is { } named ? $"{named.Kind} {named.Value}" : generic.DiscreteResourceSpec is { } discrete ? $"{discrete.Kind} {Plain(discrete.Value)}" : "");

    private static IEnumerable<Item> PlacementOf(Types.Placement placement) =>
    [
        .. Each(placement.Constraints, constraint => new Item(constraint)),
        .. Each(placement.Preferences, preference => new Item($"spread over {preference.Spread?.SpreadDescriptor}")),
        new(placement.MaxReplicas > 0 ? $"at most {placement.MaxReplicas} per node" : ""),
    ];

    private static string HealthOf(Types.HealthConfig check)
    {
        if (check.Test is not [var kind, ..] test)
            return "";
        if (kind == "NONE")
            return "disabled";
        string[] words = kind == "CMD-SHELL" ? test[^1].Split(' ') : [.. test.Skip(1)];
        return $"{CommandWords.Of(words)}{After(" every ", check.Interval)}{After(", timeout ", check.Timeout)}{(check.Retries > 0 ? $", retries {Plain(check.Retries)}" : "")}{After(", start period ", check.StartPeriod)}";
    }

    private static string RestartOf(Types.RestartPolicy policy) => policy.Condition == "none" ? "never"
        : $"{(policy.Condition == "on-failure" ? "on failure" : "always")}{After(", after ", policy.Delay)}{(policy.MaxAttempts > 0 ? $", at most {policy.MaxAttempts} times{After(" in ", policy.Window)}" : "")}";

    private static string UpdateOf(Types.UpdateConfig update) => string.Concat(
        update.Parallelism > 0 ? $"{update.Parallelism} at a time" : "all at once",
        After(", ", update.Delay) is { Length: > 0 } pause ? $"{pause} apart" : "",
        update.Order == "start-first" ? ", start-first" : ", stop-first",
        update.FailureAction switch { "rollback" => "; roll back on failure", "continue" => "; continue on failure", _ => "; pause on failure" });

    private static IEnumerable<Item> ContainerOf(Types.ContainerSpec container) =>
    [
        new(container.User.Length > 0 ? $"runs as {container.User}" : ""),
        new(container.Dir.Length > 0 ? $"working directory {container.Dir}" : ""),
        new(container.Hostname.Length > 0 ? $"hostname {container.Hostname}" : ""),
        new(container.ReadOnly ? "read-only root filesystem" : ""),
        new(container.Init == true ? "init process" : ""),
        new(container.TTY ? "TTY" : ""),
        .. Each(container.CapabilityAdd, capability => new Item($"adds capability {capability}")),
        .. Each(container.CapabilityDrop, capability => new Item($"drops capability {capability}")),
        .. Each(container.Hosts, host => new Item($"extra host {host}")),
        .. Each(container.DNSConfig?.Nameservers, server => new Item($"DNS server {server}")),
        .. Sorted(container.Sysctls).Select(setting => new Item($"{setting.Key} = {setting.Value}")),
        .. Each(container.Ulimits, limit => new Item($"ulimit {limit.Name} = {Plain(limit.Soft)}")),
        new(container.StopSignal.Length > 0 ? $"stop signal {container.StopSignal}" : ""),
        new(After("stop grace period ", container.StopGracePeriod)),
    ];

    private static string After(string words, long? nanoseconds) => nanoseconds is > 0 and var time ? words + Quantities.Time(time) : "";

    private static string Listed(string words, IEnumerable<string> names) => string.Join(", ", names) is { Length: > 0 } list ? words + list : "";

    private static Item Hiding<T>(string text, T behind) => new(text, JsonSerializer.Serialize(behind, GoJson.TypeOf<T>()));

    private static string Plain(long number) => number.ToString(CultureInfo.InvariantCulture);

    private static IEnumerable<Item> Each<T>(List<T>? list, Func<T, Item> item) => (list ?? []).Select(item);

    private static IEnumerable<KeyValuePair<string, string>> Sorted(Dictionary<string, string>? map) => (map ?? []).OrderBy(pair => pair.Key, StringComparer.Ordinal);

    /// <param name="Text">What people may read.</param>
    /// <param name="Behind">What counts for comparisons, and is never shown.</param>
    private sealed record Item(string Text, string Behind = "");
}
