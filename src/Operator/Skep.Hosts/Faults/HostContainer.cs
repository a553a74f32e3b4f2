using static Skep.Hosts.Faults.HostOutput;

namespace Skep.Hosts.Faults;

/// <summary>What a host knows of a running task's container, and its engine does not report to the managers.</summary>
/// <param name="Id">Its first 12 digits.</param>
public sealed record HostContainer(string Id, string ServiceId)
{
    /// <summary>
    /// A shell function for the 100 newest containers of the engine at $engine. It reads cgroups of both versions.
    /// Users choose paths and labels, so those are escaped, and a mount with special characters is not measured.
    /// </summary>
    internal const string Script = """
        resources() {
            awk '
                function value(file, key,   line, words, found) {
                    while ((getline line <file) > 0)
                        if (split(line, words, " ") && (key == "" || words[1] == key)) found = words[key == "" ? 1 : 2]
                    close(file)
                    return found
                }
                function file(kind, name) { return (kind in group ? group[kind] : group[""]) "/" kind "." name }
                {
                    split($0, parts, ":")
                    folder = "/sys/fs/cgroup/" parts[2] substr($0, length(parts[1] parts[2]) + 3)
                    if (!split(parts[2], kinds, ",")) group[""] = folder
                    for (i in kinds) group[kinds[i]] = folder
                }
                END {
                    processes = ("pids" in group ? group["pids"] : group[""]) "/cgroup.procs"
                    while (count++ < 200 && (getline pid <processes) > 0)
                        if (value("/proc/" pid "/status", "State:") == "T") stopped = stopped pid ","
                    printf "stopped=%s pids=%s max=%s ", stopped, value(file("pids", "current")), value(file("pids", "max"))
                    printf "refused=%s ", value(file("pids", "events"), "max")
                    printf "kills=%s ", value(file("memory", "memory" in group ? "oom_control" : "events"), "oom_kill")
                    cpu = file("cpu", "stat")
                    printf "periods=%s throttled=%s", value(cpu, "nr_periods"), value(cpu, "nr_throttled")
                }' "/proc/$1/cgroup"
        }
        containers() {
            format='{{.State.Pid}} ,{{range .Mounts}}{{if .RW}}{{urlquery .Destination}},{{end}}{{end}}'
            format=$format' id={{printf "%.12s" .Id}} service={{index .Config.Labels "com.docker.swarm.service.id" | urlquery}}'
            format=$format' paused={{.State.Paused}} networks={{range .NetworkSettings.Networks}}{{.NetworkID}},{{end}}'
            format=$format' memory={{.HostConfig.Memory}}'
            end=$(($(date +%s) + 5))
            timeout 3 docker -H unix://$engine ps -q --filter label=com.docker.swarm.task | head -n 100 |
                timeout 3 xargs -r docker -H unix://$engine container inspect --format "$format" |
            while read -r pid mounts facts && [ "$(date +%s)" -lt $end ]; do
                down=$(nsenter -t "$pid" -n ip -o link | sed -n '/LOWER_UP/!s/^[0-9]*: \(eth[0-9]*\)@.*/\1/p')
                full=$([ "$mounts" != , ] && cd "/proc/$pid/root" && echo "$mounts" | tr , '\n' | sed -n 's|%2F|/|g; s|^/|./|p' |
                    timeout -s KILL 1 xargs -d '\n' stat -f -c '%b %a %c %d %n' |
                    awk '($1 && $2 < 16 && $2 < $1 / 20) || ($3 && !$4) { print substr($5, 2); exit }')
                echo "$facts $(resources "$pid") full=$full" down=$down
            done
        }
        """;

    /// <summary>A CPU limit is enforced ten times a second.</summary>
    private const int MinPeriods = 100;

    public bool IsPaused { get; init; }

    /// <summary>The host's IDs of its processes that a signal has stopped.</summary>
    public IReadOnlyList<long> StoppedProcesses { get; init; } = [];

    /// <summary>Their IDs.</summary>
    public IReadOnlyList<string> Networks { get; init; } = [];

    /// <summary>A network interface that is down or has no carrier.</summary>
    public string? DeadInterface { get; init; }

    /// <summary>The path of a writable mount without free blocks or inodes.</summary>
    public string? FullMount { get; init; }

    /// <summary>Its limit on processes, if it has ever hit that.</summary>
    public long? ReachedProcessLimit { get; init; }

    /// <summary>How many of its processes the kernel has killed for memory.</summary>
    public long MemoryKills { get; init; }

    /// <summary>In bytes; 0 for none.</summary>
    public long MemoryLimit { get; init; }

    /// <summary>Whether it has waited at its CPU limit for most of the time in which it had work.</summary>
    public bool IsThrottled { get; init; }

    internal static HostContainer Parse(string line)
    {
        var values = new HostOutput(line.Split(' '));
        string[] Items(string key) => values[key]?.Split(',', StringSplitOptions.RemoveEmptyEntries) ?? [];
        var (periods, limit) = (Number(values["periods"]), Number(values["max"]));
        return new(values["id"] ?? "", values["service"] ?? "")
        {
            IsPaused = values["paused"] == "true",
            StoppedProcesses = [.. Items("stopped").Select(Number).Where(id => id > 0)],
            Networks = Items("networks"),
            DeadInterface = values["down"],
            FullMount = values["full"],
            ReachedProcessLimit = limit > 0 && (Number(values["refused"]) > 0 || Number(values["pids"]) >= limit) ? limit : null,
            MemoryKills = Number(values["kills"]),
            MemoryLimit = Number(values["memory"]),
            IsThrottled = periods >= MinPeriods && 2 * Number(values["throttled"]) > periods,
        };
    }
}
