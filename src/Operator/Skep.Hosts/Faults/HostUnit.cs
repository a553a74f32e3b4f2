namespace Skep.Hosts.Faults;

public enum UnitState
{
    /// <summary>It is not installed, is starting or stopping, or the host has no systemd.</summary>
    Unknown,

    Running,

    /// <summary>It runs, and does not answer.</summary>
    Hung,

    Stopped,

    /// <summary>It has crashed, or refuses to start.</summary>
    Failed,
}

/// <summary>A systemd unit.</summary>
/// <param name="Error">What it said last before it failed or hung; empty for nothing.</param>
public sealed record HostUnit(UnitState State, string Error = "")
{
    public static readonly HostUnit Unknown = new(UnitState.Unknown);

    /// <summary>See <see cref="SkepdStatus.DamagedState"/>.</summary>
    public bool HasDamagedState { get; init; }

    /// <summary>The path of its program, if that cannot even print its version.</summary>
    public string? BrokenProgram { get; init; }

    /// <summary>Whether its program is not installed.</summary>
    public bool IsMissing { get; init; }

    /// <summary>Whether systemctl mask keeps it from starting.</summary>
    public bool IsMasked { get; init; }

    /// <summary>Whether a signal has stopped its main process.</summary>
    public bool IsSuspended { get; init; }

    /// <summary>The limits on its resources and permissions that an admin has set, such as MemoryMax=20M; empty for none.</summary>
    public string Limits { get; init; } = "";

    /// <summary>Its LocalNodeState, such as active or locked; empty if it is not known. <see cref="Error"/> explains "error".</summary>
    public string Swarm { get; init; } = "";

    /// <summary>Lines for a problem, with its limits and one of its errors.</summary>
    internal string Details(string program, string error) =>
        (Limits.Length > 0 ? $"\n  Its systemd unit limits {program} to {Limits}." : "")
        + (error.Length == 0 ? ""
            : error.StartsWith($"{program}: ", StringComparison.Ordinal) ? $"\n  {error}" : $"\n  {program}: {error}");
}
