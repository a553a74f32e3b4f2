using System.Text.Json;
using Skep.Compose.Model;

namespace Skep.Compose;

/// <summary>What a service's container is, without its disks and networks.</summary>
internal static class ContainerTranslation
{
    public static ContainerSpec Of(string project, string key, Model.Service service, Findings findings)
    {
        var spec = new ContainerSpec
        {
            Image = service.Image ?? "",
            Labels = Labels.Of(project, service.Labels),
            Command = service.Entrypoint?.ToList(),
            Args = service.Command?.ToList(),
            Env = service.Environment?.Select(variable => variable.Value is null ? variable.Key : $"{variable.Key}={variable.Value}").Order(StringComparer.Ordinal).ToList(),
            Hostname = service.Hostname ?? "",
            User = service.User ?? "",
            Groups = service.GroupAdd?.ToList(),
            Dir = service.WorkingDir ?? "",
            Init = service.Init,
            TTY = service.Tty,
            OpenStdin = service.StdinOpen,
            ReadOnly = service.ReadOnly,
            StopSignal = service.StopSignal ?? "",
            StopGracePeriod = ComposeValue.Duration(service.StopGracePeriod),
            CapabilityAdd = service.CapAdd?.ToList(),
            CapabilityDrop = service.CapDrop?.ToList(),
            Sysctls = service.Sysctls?.ToDictionary(),
            Ulimits = service.Ulimits?.Select(limit => LimitOf(limit.Key, limit.Value)).ToList(),
            Hosts = service.ExtraHosts?.Select(HostOf).ToList(),
            Healthcheck = service.Healthcheck is { } check ? HealthOf(check) : null,
        };
        if (service.Dns is not null || service.DnsSearch is not null || service.DnsOpt is not null)
            spec.DNSConfig = new() { Nameservers = service.Dns?.ToList(), Search = service.DnsSearch?.ToList(), Options = service.DnsOpt?.ToList() };
        if (service.SecurityOpt is { Count: > 0 } options)
            spec.Privileges = PrivilegesOf($"services.{key}.security_opt", options, findings);
        return spec;
    }

    private static Ulimit LimitOf(string name, JsonElement value) => value.ValueKind == JsonValueKind.Object
        ? new() { Name = name, Soft = value.GetProperty("soft").GetInt64(), Hard = value.GetProperty("hard").GetInt64() }
        : new() { Name = name, Soft = value.GetInt64(), Hard = value.GetInt64() };

    /// <param name="host">database=10.0.0.5, or with a colon.</param>
    private static string HostOf(string host)
    {
        var parts = host.Split(host.Contains('=', StringComparison.Ordinal) ? '=' : ':', 2);
        return $"{parts[1]} {parts[0]}";
    }

    private static HealthConfig? HealthOf(Healthcheck check) => check.Disable ? new() { Test = ["NONE"] }
        : check is { Test: null, Interval: null, Timeout: null, StartPeriod: null, Retries: 0 } ? null
        : new()
        {
            Test = check.Test?.ToList(),
            Interval = ComposeValue.Duration(check.Interval) ?? 0,
            Timeout = ComposeValue.Duration(check.Timeout) ?? 0,
            StartPeriod = ComposeValue.Duration(check.StartPeriod) ?? 0,
            StartInterval = ComposeValue.Duration(check.StartInterval) ?? 0,
            Retries = check.Retries,
        };

    private static Privileges PrivilegesOf(string place, IReadOnlyList<string> options, Findings findings)
    {
        var privileges = new Privileges();
        foreach (var option in options)
        {
            switch (option.Split([':', '='], 2))
            {
                case ["no-new-privileges"] or ["no-new-privileges", "true"]: privileges.NoNewPrivileges = true; break;
                case ["no-new-privileges", "false"]: break;
                case ["label", "disable"]: privileges.SELinuxContext = new() { Disable = true }; break;
                case ["seccomp", "unconfined"]: privileges.Seccomp = new() { Mode = "unconfined" }; break;
                case ["apparmor", "unconfined"]: privileges.AppArmor = new() { Mode = "disabled" }; break;
                default: findings.Refuse(place, $"{option} cannot be given to a service: leave it out, or give it to the engine of one node"); break;
            }
        }
        return privileges;
    }
}
