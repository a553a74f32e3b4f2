namespace Skep.Docker;

/// <summary>The limit on a cluster's managers.</summary>
public static class ManagerLimit
{
    /// <summary>More than seven Raft members bring no benefit and make commits slower. Stock Docker advises the same.</summary>
    public const int Max = 7;
}
