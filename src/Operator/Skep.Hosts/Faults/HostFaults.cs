using Skep.Hosts.Network;
using Skep.View.Health;

namespace Skep.Hosts.Faults;

/// <summary>Names the faults of one host. A fault that follows from another one is left out. Pure.</summary>
/// <param name="hasLeader">Whether the cluster is known to work without this host's manager.</param>
internal sealed class HostFaults(HostReport report, HostState state, bool hasLeader)
{
    private readonly string _name = report.Name;
    private readonly string _stateFile = ShellWord.Quote($"{state.SkepdFolder}/swarm.json");
    private readonly HostUnit _skepd = report.NeedsSkepd ? state.Skepd : HostUnit.Unknown;

    /// <summary>The strongest evidence first.</summary>
    public static IEnumerable<HostFault> Of(HostReport report, IReadOnlyList<HostReport> peers, bool hasLeader)
    {
        if (report.State is not { } state)
            return [];
        var own = new HostFaults(report, state, hasLeader);
        return own.OfPrograms().Concat([own.OfEditedTunnel(peers), own.OfSession()]).OfType<HostFault>();
    }

    private IEnumerable<HostFault?> OfPrograms()
    {
        var disks = state.EngineDisks.Append(report.NeedsSkepd ? state.SkepdDisk : null).Append(state.RunDisk).OfType<HostDisk>()
            .Where(disk => disk.IsFull || disk.IsReadOnly).DistinctBy(disk => disk.Mount).Select(OfDisk).ToList();
        bool IsExplained(HostUnit unit, Effects effect) =>
            unit.IsMissing || (unit.State == UnitState.Failed && disks.Exists(disk => disk.Effects.HasFlag(effect)));
        return
        [
            .. disks,
            OfTunnel(),
            OfPackages(),
            IsExplained(state.Engine, Effects.Tasks) ? null : OfRuntime() ?? OfEngine() ?? OfNetwork(),
            LostMembership.Of(report, state),
            IsExplained(_skepd, Effects.Manager) ? null : OfSkepd(),
        ];
    }

    private HostFault OfDisk(HostDisk disk)
    {
        var hasEngine = state.EngineDisks.Any(other => other.Mount == disk.Mount);
        var hasLog = report.NeedsSkepd && state.SkepdDisk?.Mount == disk.Mount;
        if (!hasEngine && !hasLog)
        {
            return Fault(Cause.DiskFull, Effects.Tasks,
                $"The file system {disk.Mount} of {_name} is {(disk.IsReadOnly ? "read-only" : "full")}, so no container can start there.",
                $"{On("du -xah -t 1M -d 3 /run")} shows what fills it");
        }
        var effects = (hasEngine ? Effects.Node : Effects.None) | (hasLog ? Effects.Manager : Effects.None);
        var place = new Place(hasEngine ? PathStep.Engine : PathStep.Manager, _name);
        var content = hasEngine && hasLog ? "Docker's data and the Raft log" : hasEngine ? "Docker's data" : "the Raft log";
        var errors = (hasEngine ? Quote("Docker Engine", state.Engine) : "") + (hasLog ? Quote("skepd", _skepd) : "");
        var restart = Remedy.If(hasEngine && state.Engine.State == UnitState.Failed, $"Then {Start("docker", state.Engine)}");
        var which = $"The file system {disk.Mount} of {_name}, which has {content},";
        if (disk.IsReadOnly)
        {
            return Fault(Cause.DiskReadOnly, effects, $"{which} is read-only.{errors}",
                Remedy.Of($"{On("journalctl -k -p warning -n 20")} shows errors of the disk")
                    .Then($"If it has none, {On($"mount -o remount,rw {ShellWord.Quote(disk.Mount)}")}").Then(restart)).At(place);
        }
        var usage = On($"du -x{(disk.LacksInodes ? " --inodes -t 1000" : "h -t 1M")} -d 3 {ShellWord.Quote(disk.Mount)}");
        return Fault(Cause.DiskFull, effects, $"{which} is full{(disk.LacksInodes ? ": it has no inodes left" : "")}.{errors}",
            Remedy.Of($"{usage} shows what fills it")
                .Then($"Free space or enlarge the disk, but delete no {(hasEngine ? "volume" : "file of the Raft log")}")
                .Then(Remedy.If(hasEngine, $"{On("docker image prune --force")} removes dangling images")).Then(restart)).At(place);
    }

    private HostFault? OfTunnel() => state.DeadTunnel is not { } unit ? null : Fault(
        Cause.TunnelDown, Effects.Manager | Effects.Node,
        $"The WireGuard tunnel of {_name} is down, so it is cut off from the other hosts.{Quote("wg-quick", unit)}",
        Remedy.Of(On($"systemctl restart wg-quick@{Mesh.Device}")).Then($"If that fails, {Run.AsAdmin("skep apply")} sets it up again"));

    private HostFault? OfEditedTunnel(IReadOnlyList<HostReport> peers) => !state.HasEditedTunnel ? null : Suspect(
        Cause.TunnelDown, Effects.Connections, $"The WireGuard configuration of {_name} was edited: {Mesh.Files}.conf.",
        $"{Run.AsAdmin("skep apply")} writes it again") with
    { Peers = peers };

    /// <summary>The removal of the engine's package takes skepd with it.</summary>
    private HostFault? OfPackages()
    {
        var manager = _skepd.IsMissing ? Effects.Manager : Effects.None;
        var remedy = Remedy.Of($"{Run.AsAdmin("skep apply")} installs it again");
        if (state.Engine.IsMissing)
            return Suspect(Cause.EngineDown, Effects.Node | manager, $"Docker Engine is not installed on {_name}.", remedy);
        return _skepd.IsMissing ? Suspect(Cause.SkepdDown, manager, $"skepd is not installed on {_name}.", remedy) : null;
    }

    private HostFault? OfRuntime() => state.Runtime.State is UnitState.Unknown or UnitState.Running ? null
        // A stopped engine starts it.
        : state.Engine.State == UnitState.Stopped ? null
        : OfUnit(Cause.RuntimeDown, Effects.Node, "containerd", "containerd", state.Runtime);

    private HostFault? OfEngine() => state.Engine.State is UnitState.Unknown or UnitState.Running
        ? null
        : OfUnit(Cause.EngineDown, Effects.Node, "Docker Engine", "docker", state.Engine);

    private HostFault? OfSession() => state.Engine is not { State: UnitState.Running, Swarm: "error" or "pending", Error: [_, ..] error }
        ? null
        : Suspect(Cause.EngineDown, Effects.Node, $"The engine of {_name} cannot connect to the cluster.\n  Docker Engine: {error}",
            Remedy.Of($"{On("journalctl -u docker -n 30")} shows more").Then($"{Run.Doctor} checks its certificate and its ports"));

    private HostFault? OfNetwork()
    {
        const string Effect = "so its containers and their published ports are cut off from other hosts";
        var restart = Remedy.Of($"{On("systemctl restart docker")} restores that, and restarts the containers of {_name}");
        if (state.LacksFirewallRules)
        {
            return Fault(Cause.FirewallRulesMissing, Effects.Traffic, $"Docker's firewall rules are gone from {_name}, {Effect}.",
                restart.Then($"A restart or reload of nftables or iptables deletes Docker's rules, so avoid both"));
        }
        if (state.LacksBridge)
            return Fault(Cause.ForwardingOff, Effects.Traffic, $"Docker's bridge docker_gwbridge is down on {_name}, {Effect}.", restart);
        return !state.LacksForwarding ? null : Fault(Cause.ForwardingOff, Effects.Traffic, $"IP forwarding is off on {_name}, {Effect}.",
            Remedy.Of(On("sysctl -w net.ipv4.ip_forward=1"))
                .Then($"Remove the setting that turns it off from /etc/sysctl.conf or /etc/sysctl.d"));
    }

    private HostFault? OfSkepd() => _skepd switch
    {
        { HasDamagedState: true } => Fault(Cause.SkepdDown, Effects.Manager,
            $"skepd refuses to start on {_name}, because its state is missing or damaged.{Quote("skepd", _skepd)}",
            Rejoin($"{On($"mv {_stateFile} {_stateFile}.damaged")}, ")),
        { State: UnitState.Running, Swarm: "inactive" } => Suspect(Cause.SkepdDown, Effects.Manager,
            $"skepd runs on {_name}, but has lost its state.", Rejoin(Remedy.None)),
        { State: UnitState.Running, Swarm: "locked" } => Suspect(Cause.SkepdDown, Effects.Manager,
            $"The manager on {_name} is locked.", $"enter the unlock key: {On("docker swarm unlock")}"),
        { State: UnitState.Running, Swarm: "error", Error: [_, ..] error } => Suspect(Cause.SkepdDown, Effects.Manager,
            $"skepd runs on {_name}, but is not a manager.\n  skepd: {error}",
            $"correct that, and then {On("systemctl restart skepd")}"),
        { State: UnitState.Unknown or UnitState.Running } => null,
        _ => OfUnit(Cause.SkepdDown, Effects.Manager, "skepd", "skepd", _skepd),
    };

    /// <summary>Only a quorum elsewhere makes this manager's state dispensable. The node keeps its ID, tasks and volumes.</summary>
    private Remedy Rejoin(Remedy forget) => hasLeader
        ? Remedy.Of($"the other managers have the state, so let {_name} copy it: "
            + $"{Run.AsAdmin($"docker node demote {ShellWord.Quote(_name)}")}, {forget}and then {Run.AsAdmin("skep apply")}")
        : Remedy.Of($"keep its files, and start the other managers first")
            .Then($"If there are none, restore a backup: {Run.AsAdmin("skep cluster restore --help")}");

    private HostFault OfUnit(Cause cause, Effects effects, string program, string name, HostUnit unit) => unit switch
    {
        { IsSuspended: true } => Fault(cause, effects,
            $"{program} is not responding on {_name}, because a signal such as SIGSTOP has suspended it.",
            $"{On($"systemctl kill --signal CONT {name}")} resumes it"),
        { State: UnitState.Hung } => Suspect(cause, effects,
            $"{program} is not responding on {_name}, although it runs.{Quote(program, unit)}",
            Remedy.Of($"{On($"journalctl -u {name} -n 30")} and {On("uptime")} show errors and overload")
                .Then($"If there are none, {On($"systemctl restart {name}")}")),
        { BrokenProgram: { } path } => Fault(cause, effects,
            $"{program} cannot start on {_name}, because {path} is missing, damaged or not executable.",
            name == "skepd"
                ? Remedy.Of($"{Run.AsAdmin("skep apply")} installs it again")
                : Remedy.Of($"reinstall its package, and then {Start(name, unit)}")),
        { IsMasked: true } => Fault(cause, effects, $"{program} is not responding on {_name}, because its unit is masked.",
            $"{On($"systemctl unmask {name}")}, and then {Start(name, unit)}"),
        { State: UnitState.Stopped } =>
            Fault(cause, effects, $"{program} is not responding on {_name}, because it is stopped.", Start(name, unit)),
        _ => Fault(cause, effects, $"{program} is not responding on {_name}, because it has failed.{Quote(program, unit)}",
            Remedy.Of($"correct that, and then {Start(name, unit)}").Then($"Its log: {On($"journalctl -u {name} -n 30")}")),
    };

    /// <summary>systemd refuses to start Docker for a minute after three failures.</summary>
    private Remedy Start(string name, HostUnit unit) => unit.State == UnitState.Failed && name == "docker"
        ? Remedy.Of($"{On("systemctl reset-failed docker")} and {On("systemctl start docker")}")
        : On($"systemctl start {name}");

    private static string Quote(string program, HostUnit unit) =>
        unit.State is UnitState.Failed or UnitState.Hung ? unit.Details(program, unit.Error) : "";

    private RemedyCommand On(string command) => report.Command(command);

    private HostFault Suspect(Cause cause, Effects effects, string text, Remedy remedy) =>
        HostFault.Suspected(report, cause, effects, text, remedy);

    private HostFault Fault(Cause cause, Effects effects, string text, Remedy remedy) =>
        HostFault.Certain(report, cause, effects, text, remedy);
}
