using Skep.Operations.Addons;
using Skep.Operations.GitOps;
using Skep.Operations.Sources;
using Skep.Stacks.Engine;

namespace Skep.Operations.Deploy;

public sealed record DeployRequest
{
    public ProjectChoice Project { get; init; } = new();

    /// <summary>Only these services and what they depend on; empty for all.</summary>
    public IReadOnlyList<string> Services { get; init; } = [];

    /// <summary>Whether images are built too whose names refer to a registry.</summary>
    public bool BuildsAll { get; init; }

    /// <summary>Whether unchanged sources are built too, from the newest base images and without the cache.</summary>
    public bool Rebuilds { get; init; }

    /// <summary>Used only if this deployment starts the reverse proxy.</summary>
    public AuthorityChoice Authority { get; init; } = new();

    public DeployOptions Options { get; init; } = new();

    /// <summary>Null unless GitOps deploys.</summary>
    internal CheckedOutCommit? Commit { get; init; }
}
