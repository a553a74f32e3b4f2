namespace Skep.Docker;

/// <summary>What skepd adds to the answer to /_ping.</summary>
public static class PingHeaders
{
    /// <summary>Present while the manager knows no leader, so that a client can prefer another manager.</summary>
    public const string NoLeader = "Skep-No-Leader";
}
