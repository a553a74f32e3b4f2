using System.Text.Json;
using Skep.Compose.Model;

namespace Skep.Compose;

/// <summary>Finds what a project says and a cluster passes over.</summary>
internal static class UnusedKeys
{
    private const string NoEffect = "has no effect in a cluster";

    /// <summary>What a service of a cluster cannot have, and what to do instead.</summary>
    private static readonly Dictionary<string, string> s_instead = new(StringComparer.Ordinal)
    {
        ["volumes_from"] = "Swarm services do not support this key. "
            + "Mount the same named volumes in both services, which places them on one node",
        ["external_links"] =
            "Swarm services do not support this key. Attach both sides to one external network, and connect by name",
        ["userns_mode"] =
            "Swarm services do not support this key. Remove it, and configure userns-remap in the node's daemon.json",
        ["cgroup_parent"] =
            "Swarm services do not support this key. Remove it, and set cgroup-parent in the node's daemon.json",
    };

    /// <summary>Shares of one host's processor, memory and disk. A service runs without them too.</summary>
    private static readonly HashSet<string> s_shares =
        ["blkio_config", "cpu_count", "cpu_percent", "cpu_period", "cpu_quota", "cpu_rt_period", "cpu_rt_runtime", "cpu_shares", "cpuset", "mem_swappiness", "memswap_limit", "oom_kill_disable", "storage_opt"];

    public static void Find(Project project, Findings findings)
    {
        foreach (var name in Said(project))
            findings.Note(name, NoEffect);
        SharedDeclaration.Check(project, findings);
        foreach (var (key, service) in project.Services)
            FindIn($"services.{key}", service, findings);
        foreach (var (key, network) in project.Networks ?? new Dictionary<string, Model.Network?>())
        {
            Note($"networks.{key}", network, findings);
            Note($"networks.{key}.ipam", network?.Ipam, findings);
            NoteAll($"networks.{key}.ipam.config", network?.Ipam?.Config, findings);
        }
        foreach (var (key, volume) in project.Volumes ?? new Dictionary<string, Volume?>())
            Note($"volumes.{key}", volume, findings);
        foreach (var (kind, objects) in new[] { ("configs", project.Configs), ("secrets", project.Secrets) })
        {
            foreach (var (key, value) in objects ?? new Dictionary<string, FileObject>())
                Note($"{kind}.{key}", value, findings);
        }
    }

    private static void FindIn(string place, Model.Service service, Findings findings)
    {
        foreach (var name in Said(service))
        {
            if (s_shares.Contains(name))
                findings.Note($"{place}.{name}",
                    "Swarm services do not support this key, so it is ignored. Set limits in deploy.resources");
            else
                findings.Refuse($"{place}.{name}", s_instead.GetValueOrDefault(name,
                    "Swarm services do not support this key. Remove it"));
        }
        NoteAll($"{place}.gpus", service.Gpus, findings);
        NoteAll($"{place}.ports", service.Ports, findings);
        NoteAll($"{place}.volumes", service.Volumes, findings);
        NoteAll($"{place}.volumes", service.Volumes?.SelectMany(mounted => new ComposeObject?[] { mounted.Bind, mounted.Volume, mounted.Tmpfs }), findings);
        NoteAll($"{place}.networks", service.Networks?.Values, findings);
        NoteAll($"{place}.depends_on", service.DependsOn?.Values, findings);
        NoteAll($"{place}.configs", service.Configs, findings);
        NoteAll($"{place}.secrets", service.Secrets, findings);
        Note($"{place}.healthcheck", service.Healthcheck, findings);
        Note($"{place}.logging", service.Logging, findings);
        if (service.Deploy is not { } deploy)
            return;
        Note($"{place}.deploy", deploy, findings);
        Note($"{place}.deploy.resources", deploy.Resources, findings);
        Note($"{place}.deploy.resources.limits", deploy.Resources?.Limits, findings);
        Note($"{place}.deploy.resources.reservations", deploy.Resources?.Reservations, findings);
        NoteAll($"{place}.deploy.resources.reservations.devices", deploy.Resources?.Reservations?.Devices, findings);
        Note($"{place}.deploy.restart_policy", deploy.RestartPolicy, findings);
        Note($"{place}.deploy.placement", deploy.Placement, findings);
        Note($"{place}.deploy.update_config", deploy.UpdateConfig, findings);
        Note($"{place}.deploy.rollback_config", deploy.RollbackConfig, findings);
    }

    private static void NoteAll(string place, IEnumerable<ComposeObject?>? objects, Findings findings)
    {
        foreach (var part in objects ?? [])
            Note(place, part, findings);
    }

    private static void Note(string place, ComposeObject? part, Findings findings)
    {
        foreach (var name in Said(part))
            findings.Note($"{place}.{name}", NoEffect);
    }

    /// <summary>The keys that say something.</summary>
    private static IEnumerable<string> Said(ComposeObject? part) =>
        (part?.Others ?? []).Where(other => !other.Key.StartsWith("x-", StringComparison.Ordinal) && other.Value.ValueKind is not (JsonValueKind.Null or JsonValueKind.False) && !(other.Value.ValueKind == JsonValueKind.Array && other.Value.GetArrayLength() == 0)).Select(other => other.Key);
}
