using System.Text.Json;
using System.Text.RegularExpressions;
using Skep.Compose.Model;

namespace Skep.Compose;

/// <summary>What a service's container is, without its disks and networks.</summary>
internal static partial class ContainerTranslation
{
    public static ContainerSpec Of(ServiceContext context)
    {
        var (project, key, service, findings) = (context.Project.Name, context.Key, context.Service, context.Findings);
        var spec = new ContainerSpec
        {
            Image = service.Image ?? "",
            Labels = Labels.Of(project, service.Labels),
            Command = service.Entrypoint?.ToList(),
            Args = service.Command?.ToList(),
            Env = service.Environment?.Select(variable => variable.Value is null ? variable.Key : $"{variable.Key}={Escaped(variable.Value, context)}").Order(StringComparer.Ordinal).ToList(),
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
            Isolation = service.Isolation ?? "",
            OomScoreAdj = service.OomScoreAdj,
            Configs = [],
            Secrets = [],
            Healthcheck = service.Healthcheck is { } check ? HealthOf(check) : null,
        };
        MisreadVariables.Note(context);
        if (service.Entrypoint is [] && !context.IsLegacy)
            ClearEntrypoint(context, spec);
        if (service.Dns is not null || service.DnsSearch is not null || service.DnsOpt is not null)
            spec.DNSConfig = DnsOf(context);
        if (service.SecurityOpt is { Count: > 0 } options)
            spec.Privileges = PrivilegesOf($"services.{key}.security_opt", options, findings);
        return spec;
    }

    private static DNSConfig DnsOf(ServiceContext context)
    {
        var service = context.Service;
        // An unset variable leaves an empty value.
        var servers = service.Dns?.Where(server => server.Length > 0).ToList();
        foreach (var server in servers?.Where(server => !Docker.GoAddress.IsAddress(server)) ?? [])
            context.Refuse("dns", $"'{server}' is not an IP address. Use an address without a port, such as 10.0.0.2");
        return new() { Nameservers = servers, Search = service.DnsSearch?.ToList(), Options = service.DnsOpt?.ToList() };
    }

    /// <summary>An engine takes an empty list for none given. With one empty word, it also ignores the image's command.</summary>
    private static void ClearEntrypoint(ServiceContext context, ContainerSpec spec)
    {
        var running = context.Running?.TaskTemplate.ContainerSpec;
        var command = spec.Args is [_, ..] ? spec.Args : context.Image?.Command ?? (running?.Command is [""] ? running.Args : null);
        if (command is [_, ..])
            (spec.Command, spec.Args) = ([""], [.. command]);
        else
            context.Note("entrypoint", "the empty entrypoint is ignored, because Skep cannot read the image's command. "
                + "Set command in the Compose file");
    }

    /// <summary>Swarm expands {{ in a value. One with Swarm's own placeholders or escapes is left to it.</summary>
    private static string Escaped(string value, ServiceContext context) =>
        context.IsLegacy || SwarmTemplate().IsMatch(value) ? value : value.Replace("{{", """{{"{{"}}""", StringComparison.Ordinal);

    /// <summary>Compose leaves out a limit of 0.</summary>
    private static Ulimit LimitOf(string name, JsonElement value)
    {
        long Limit(string kind) => value.ValueKind != JsonValueKind.Object ? ComposeValue.Integer(value)
            : value.TryGetProperty(kind, out var limit) ? ComposeValue.Integer(limit)
            : 0;
        return new() { Name = name, Soft = Limit("soft"), Hard = Limit("hard") };
    }

    /// <param name="host">database=10.0.0.5, or with a colon.</param>
    private static string HostOf(string host) => host.Split(host.Contains('=', StringComparison.Ordinal) ? '=' : ':', 2) is [var name, var address]
        ? $"{address} {name}"
        : throw new FormatException($"extra_hosts: '{host}' has no address. Write HOSTNAME:IP");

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
                default:
                    findings.Refuse(place, $"{option} is not supported for Swarm services. "
                        + "Remove it, or configure it in the Docker Engine of the node");
                    break;
            }
        }
        return privileges;
    }

    [GeneratedRegex("""\{\{(?:-?\s*["`]\{|[^{}]*\.(?:Service\.(?:ID|Name|Labels)|Node\.(?:ID|Hostname|Platform)|Task\.(?:ID|Name|Slot)))""")]
    private static partial Regex SwarmTemplate();
}
