using Skep.Stacks.Nodes;

namespace Skep.Operations.Clusters;

/// <summary>What the user says to every operation on the hosts of a cluster file.</summary>
public sealed record HostRequest(string File)
{
    /// <summary>The folder with Skep's packages; null for the default places.</summary>
    public string? Packages { get; init; }

    /// <inheritdoc cref="NodeGuard.Abandoned"/>
    public IReadOnlySet<string> AbandonedVolumes { get; init; } = new HashSet<string>();

    public bool IsDryRun { get; init; }

    /// <summary>Whether a question would fail: there is neither a terminal nor --yes.</summary>
    public bool IsUnattended { get; init; }

    /// <summary>The user's options, each after a space, for the commands that errors suggest.</summary>
    public string RetryOptions { get; init; } = "";
}
