namespace Skep.Planning.Takeover;

/// <summary>A container that docker compose has created.</summary>
/// <param name="Service">Its service's key in the Compose file.</param>
/// <param name="Mounts">The source of a volume is its name.</param>
public sealed record ComposeContainer(string Id, string Name, string Service, bool IsRunning, IReadOnlyList<Mount> Mounts)
{
    /// <summary>Whether docker compose run has created it.</summary>
    public bool IsOneOff { get; init; }
}

/// <summary>A network that docker compose has created on one host.</summary>
/// <param name="Strangers">The names of running containers of other projects in it.</param>
public sealed record ComposeNetwork(string Id, string Name, IReadOnlyList<string> Strangers);

/// <summary>What docker compose has of one project on one node.</summary>
public sealed record ComposeNode(
    NodeTraits Node, IReadOnlyList<ComposeContainer> Containers, IReadOnlyList<ComposeNetwork> Networks);
