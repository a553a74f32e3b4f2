using Skep.Client;
using Skep.Hosts.Addons;
using Skep.Hosts.Nodes;
using Skep.Planning.Nodes;

namespace Skep.Operations.Clusters;

/// <summary>An operation on hosts goes on when some of them fail, so it has a result even then.</summary>
public abstract record ApplyResult
{
    /// <summary>The reasons, by host or machine.</summary>
    public required IReadOnlyDictionary<string, string> Failures { get; init; }

    /// <inheritdoc cref="GroupDifferences"/>
    public required IReadOnlyList<string> Differences { get; init; }

    /// <summary>Null if the operation has succeeded.</summary>
    public required string? Error { get; init; }

    public void ThrowIfFailed()
    {
        if (Error is not null)
            throw new CommandException(Error);
    }
}

/// <param name="Subject">A host, a machine or the cluster.</param>
public sealed record PlannedChange(string Subject, string Text);

/// <summary>The result of a dry run.</summary>
public sealed record ApplyPlan(IReadOnlyList<PlannedChange> Changes, IReadOnlyList<NodeCost> Costs) : ApplyResult;

/// <param name="ClusterId">Null if no cluster was created.</param>
public sealed record ApplySummary(string? ClusterId, int Managers, int Workers, TimeSpan Elapsed) : ApplyResult
{
    public IReadOnlyList<AddonStep> Addons { get; init; } = [];

    /// <summary>Whether a manager was upgraded or restarted.</summary>
    public bool HasChangedManagers { get; init; }
}
