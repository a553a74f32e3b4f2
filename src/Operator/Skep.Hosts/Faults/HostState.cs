using static Skep.Hosts.HostOutput;

namespace Skep.Hosts.Faults;

/// <summary>The file system of a folder.</summary>
/// <param name="Size">In KiB, like <paramref name="Free"/>.</param>
public sealed record HostDisk(string Mount, long Size, long Free)
{
    /// <summary>In KiB. A write of a few megabytes fails before the last block is taken.</summary>
    private const long Reserve = 64 << 10;

    public bool LacksInodes { get; init; }

    public bool IsReadOnly { get; init; }

    public bool IsFull => LacksInodes || Free < Math.Min(Reserve, Size / 20);
}

/// <summary>Whether the programs, disks and network devices that a node needs work. What a host cannot say is no fault.</summary>
public sealed record HostState
{
    private const int MaxErrorLength = 400;

    public string Hostname { get; init; } = "";

    /// <summary>The engine's; null without one.</summary>
    public NodeCertificate? Certificate { get; init; }

    /// <summary>Whether the engine's certificate, key or CA is missing or cut short.</summary>
    public bool HasDamagedIdentity { get; init; }

    public string EngineSocket { get; init; } = HostFacts.EngineSocket;

    public ChangedFiles? Changes { get; init; }

    /// <summary>containerd, if the engine uses the system's.</summary>
    public HostUnit Runtime { get; init; } = HostUnit.Unknown;

    public HostUnit Engine { get; init; } = HostUnit.Unknown;

    public HostUnit Skepd { get; init; } = HostUnit.Unknown;

    /// <summary>WireGuard's unit while the mesh's interface does not work; null otherwise.</summary>
    public HostUnit? DeadTunnel { get; init; }

    /// <summary>Whether the mesh's configuration is not what skep apply has written.</summary>
    public bool HasEditedTunnel { get; init; }

    public IReadOnlyList<HostContainer> Containers { get; init; } = [];

    /// <summary>Those with images, containers and volumes.</summary>
    public IReadOnlyList<HostDisk> EngineDisks { get; init; } = [];

    /// <summary>That of /run, which has the state of running containers.</summary>
    public HostDisk? RunDisk { get; init; }

    /// <summary>The engine's data-root, if it is not the default one, and that still has a node's state.</summary>
    public string? NewDataRoot { get; init; }

    public HostDisk? SkepdDisk { get; init; }

    public string SkepdFolder { get; init; } = "/var/lib/skep";

    /// <summary>Whether net.ipv4.ip_forward is 0. The engine sets it only when it starts, like its rules and its bridge.</summary>
    public bool LacksForwarding { get; init; }

    public bool LacksFirewallRules { get; init; }

    public bool LacksBridge { get; init; }

    internal static HostState Parse(HostOutput values)
    {
        HostDisk? Disk(string name) => ParseDisk(values[$"{name}.disk"] ?? "");
        return new()
        {
            Hostname = values["host.name"] ?? "",
            Certificate = values["host.certificate"] is { } certificate ? NodeCertificate.Parse(certificate) : null,
            HasDamagedIdentity = values.Has("engine.identity"),
            EngineSocket = values["engine.socket"] ?? HostFacts.EngineSocket,
            Changes = ChangedFiles.Parse(values),
            Runtime = ParseUnit(values, "runtime"),
            Engine = ParseUnit(values, "engine"),
            Skepd = ParseUnit(values, "skepd"),
            DeadTunnel = values.Has("tunnel.down") ? ParseUnit(values, "tunnel") : null,
            HasEditedTunnel = values.Has("tunnel.edited"),
            Containers = [.. values.List("containers").Select(HostContainer.Parse)],
            EngineDisks = [.. new[] { Disk("engine"), Disk("runtime") }.OfType<HostDisk>().DistinctBy(disk => disk.Mount)],
            RunDisk = Disk("run"),
            NewDataRoot = values["engine.moved"],
            SkepdDisk = Disk("skepd"),
            SkepdFolder = values["skepd.folder"] ?? "/var/lib/skep",
            LacksForwarding = values.Has("network.forwarding"),
            LacksFirewallRules = values.Has("network.rules"),
            LacksBridge = values.Has("network.bridge"),
        };
    }

    private static HostUnit ParseUnit(HostOutput values, string name)
    {
        var unit = new HostOutput(values[$"{name}.unit"] ?? "", ' ');
        string Property(string key) => unit[key] ?? "";
        var state = (Property("ActiveState"), Property("SubState")) switch
        {
            _ when Property("LoadState") == "not-found" => UnitState.Unknown,
            ("active", _) => values.Has($"{name}.hung") ? UnitState.Hung : UnitState.Running,
            ("inactive", _) => UnitState.Stopped,
            ("failed", _) or (_, "auto-restart") => UnitState.Failed,
            _ => UnitState.Unknown,
        };
        var swarm = (values[$"{name}.swarm"] ?? "").Split(' ', 2);
        var error = values[$"{name}.error"]
            ?? (state == UnitState.Failed ? $"systemd reports the result {Property("Result")}" : swarm.ElementAtOrDefault(1) ?? "");
        return new(state, Shorten(error))
        {
            HasDamagedState = state == UnitState.Failed && Number(Property("StatusErrno")) == SkepdStatus.DamagedState,
            BrokenProgram = values[$"{name}.broken"],
            IsMissing = values.Has($"{name}.missing"),
            IsMasked = Property("LoadState") == "masked",
            IsSuspended = values[$"{name}.process"] == "T",
            Limits = Shorten(values[$"{name}.limits"] ?? ""),
            Swarm = swarm[0],
        };
    }

    /// <summary>Btrfs reports no inodes at all.</summary>
    private static HostDisk? ParseDisk(string text) =>
        text.Split(' ') is [var size, var free, var mount, var inodes, var freeInodes, var access] && Number(size) > 0
            ? new(mount, Number(size), Number(free))
            {
                LacksInodes = Number(inodes) > 0 && Number(freeInodes) == 0,
                IsReadOnly = access == "ro",
            }
            : null;

    private static string Shorten(string text) => text.Length > MaxErrorLength ? $"{text[..MaxErrorLength]}…" : text;
}
