namespace Skep.Planning.Nodes;

/// <summary>The ways in which a command takes a node away.</summary>
public enum NodeAction
{
    /// <summary>It is drained, and comes back. Tasks with data wait for it.</summary>
    Maintenance,

    /// <summary>It is drained or powered off, and the command does not bring it back.</summary>
    Drain,

    /// <summary>It goes to another namespace, where its services cannot follow.</summary>
    NamespaceMove,

    /// <summary>It leaves the cluster, and keeps its disk.</summary>
    Remove,

    Destroy,
}

/// <summary>What it costs to take a node away.</summary>
/// <param name="Data">All that the node has.</param>
/// <param name="AtRisk">What the action would destroy, or leave behind. The user must name each.</param>
public sealed record NodeCost(Node Node, NodeAction Action, IReadOnlyList<LocalData> Data, IReadOnlyList<LocalData> AtRisk)
{
    private const int MaxLines = 30;

    public string Hostname => Node.Description.Hostname;

    /// <summary>Whether a service has its data there, or may. Skep does not drain such a node on its own.</summary>
    public bool HasData => Data.Any(data => data.Evidence != DataEvidence.LeftBehind);

    /// <summary>The services that do not run until the node is back.</summary>
    public IEnumerable<string> WaitingServices => Action is NodeAction.Maintenance or NodeAction.Drain
        ? Data.Where(data => data is { Evidence: DataEvidence.Current, Kind: not DataKind.Images, Service.Length: > 0 })
            .Select(data => data.Service).Except(AtRisk.Select(data => data.Service))
        : [];

    /// <param name="leaving">The IDs of all nodes that the command takes away for good.</param>
    public static NodeCost Of(Node node, NodeAction action, NodeAssessment assessment, IReadOnlySet<string>? leaving = null)
    {
        ArgumentNullException.ThrowIfNull(assessment);
        var data = assessment.DataOn(node, leaving);
        var atRisk = action switch
        {
            NodeAction.Maintenance => DrainPlan.CannotWait(node, data, assessment.Facts),
            NodeAction.Drain => data.Where(one => one.IsUnpinned),
            NodeAction.Destroy => data,
            _ => data.Where(one => one.Evidence != DataEvidence.LeftBehind),
        };
        return new(node, action, data, [.. atRisk]);
    }

    /// <summary>The cost once these volumes have been moved.</summary>
    public NodeCost Without(IReadOnlySet<string> volumes) => this with
    {
        Data = [.. Data.Where(data => !volumes.Contains(data.Name))],
        AtRisk = [.. AtRisk.Where(data => !volumes.Contains(data.Name))],
    };

    /// <summary>Why a command must not go on, and what to do instead; null if the user has named all data at risk.</summary>
    /// <returns>A summary, and the lines below it.</returns>
    public static (string Summary, IReadOnlyList<string> Details)? Refusal(IEnumerable<NodeCost> costs, IReadOnlySet<string> abandoned)
    {
        var losses = costs.SelectMany(cost => cost.AtRisk, (cost, data) => (Cost: cost, Data: data))
            .Where(loss => !abandoned.Contains(loss.Data.Name)).ToList();
        if (losses.Count == 0)
            return null;
        var hosts = losses.Select(loss => loss.Cost.Hostname).Distinct().ToList();
        var where = hosts.Count <= 3 ? string.Join(", ", hosts) : $"{hosts.Count} nodes";
        List<string> details = [.. losses.Take(MaxLines).Select(loss => $"{loss.Cost.Hostname}: {loss.Data.Details}")];
        if (losses.Count > MaxLines)
            details.Add($"and {losses.Count - MaxLines} more");
        details.AddRange(losses.Select(loss => RemedyFor(loss.Cost, loss.Data)).Distinct().Take(MaxLines));
        var flags = losses.Select(loss => loss.Data.Name).Distinct().Select(name => $"{PlanOptions.AbandonOption} {Quoted(name)}");
        details.Add($"To continue without this data, add: {string.Join(' ', flags)}");
        return (losses.Exists(loss => loss.Cost.Action == NodeAction.Destroy)
            ? $"this would destroy data on {where}"
            : $"this would leave data behind on {where}", details);
    }

    private static string RemedyFor(NodeCost cost, LocalData data) => data switch
    {
        { Kind: DataKind.Images } => "The registry copies its images once another node takes tasks. See: skep doctor",
        { IsMovable: true } when cost.Node.Status.State == "ready" =>
            $"To move the volumes with their services first: skep node empty {cost.Hostname}",
        { IsMovable: true } => $"{cost.Hostname} is down. Start it and run 'skep node empty {cost.Hostname}', "
            + $"or restore its backups: skep node recover {cost.Hostname}",
        _ => "skep node empty moves only the named volume that a service has on one node. Copy other data by hand",
    };

    private static string Quoted(string name) => name.All(letter => char.IsAsciiLetterOrDigit(letter) || "/_.-".Contains(letter))
        ? name
        : $"'{name.Replace("'", @"'\''", StringComparison.Ordinal)}'";
}
