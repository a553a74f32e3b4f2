namespace Skep.Docker;

/// <summary>What the answer to /_ping says about the swarm.</summary>
public static class PingHeaders
{
    /// <summary>The host's state and role. Engines before Docker 23 do not send it.</summary>
    public const string Swarm = "Swarm";

    /// <summary>The value of <see cref="Swarm"/> on a manager.</summary>
    public const string Manager = "active/manager";

    /// <summary>Present while skepd knows no leader, so that a client can prefer another manager.</summary>
    public const string NoLeader = "Skep-No-Leader";
}
