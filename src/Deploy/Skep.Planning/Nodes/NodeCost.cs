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

    /// <summary>Whether it is to be destroyed although its host has not answered, and so may have volumes of removed services.</summary>
    public bool IsDiskUnchecked { get; init; }

    /// <summary>The services that do not run until the node is back.</summary>
    public IEnumerable<string> WaitingServices => Action is NodeAction.Maintenance or NodeAction.Drain
        ? Data.Where(data => data is { Evidence: DataEvidence.Current, Kind: DataKind.Volume or DataKind.BindMount, Service.Length: > 0 })
            .Where(data => !data.IsReplicated).Select(data => data.Service).Except(AtRisk.Select(data => data.Service))
        : [];

    /// <param name="leaving">The IDs of all nodes that the command takes away for good.</param>
    public static NodeCost Of(Node node, NodeAction action, NodeAssessment assessment, IReadOnlySet<string>? leaving = null)
    {
        var data = assessment.DataOn(node, leaving);
        // Each new task gets a new anonymous volume, on any node.
        bool IsLostOnRestart(LocalData one) => one.Kind == DataKind.AnonymousVolume && node.Spec.Availability != "drain";
        var atRisk = action switch
        {
            NodeAction.Maintenance => DrainPlan.CannotWait(node, data, assessment.Facts).Union(data.Where(IsLostOnRestart)),
            NodeAction.Drain => data.Where(one => one.IsUnpinned || IsLostOnRestart(one)),
            NodeAction.Destroy => data,
            _ => data.Where(one => one.Evidence != DataEvidence.LeftBehind),
        };
        return new(node, action, data, [.. atRisk])
        {
            IsDiskUnchecked = action == NodeAction.Destroy && !assessment.Facts.Disks.ContainsKey(node.ID) && assessment.Facts.Nodes.Contains(node),
        };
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
        var flags = losses.Select(loss => loss.Data.Name).Distinct().Select(name => $"{PlanOptions.AbandonOption} {ShellWord.Quote(name)}");
        details.Add($"To continue without this data, add: {string.Join(' ', flags)}");
        return (losses.Exists(loss => loss.Cost.Action == NodeAction.Destroy)
            ? $"this would destroy data on {where}"
            : $"this would leave data behind on {where}", details);
    }

    private static string RemedyFor(NodeCost cost, LocalData data) => data switch
    {
        { Kind: DataKind.Images } => "The registry copies its images once another node takes tasks. See: skep doctor",
        { Kind: DataKind.AnonymousVolume } => "An anonymous volume is empty in each new task. To keep its data, mount a named volume there",
        { IsReplicated: true } => $"{data.Name} is replicated. First move it to its standby: skep volume move {data.Name} NODE",
        { HasDriver: true } => $"If every node reaches the data of {data.Name}, list the volume under {MountStorage.ComposeKey}, and "
            + $"deploy. Otherwise stop {data.Service}, back up the volume, "
            + $"and run: skep volume restore {data.Name} --to NODE",
        { NeedsPin: true } => $"{data.Service} has no task, so skep node empty cannot tell where {data.Name} is. "
            + "First pin the service to the volume's node: "
            + Pin(data.Service, data.Evidence == DataEvidence.Current ? cost.Hostname : "NODE"),
        { Evidence: DataEvidence.LeftBehind, Service.Length: > 0 } =>
            $"{data.Service} now runs without this copy. To move the service back: {Pin(data.Service, cost.Hostname)}",
        { IsMovable: true } when cost.Node.Status.State == NodeState.Ready =>
            $"To move the volumes with their services first: skep node empty {cost.Hostname}",
        { IsMovable: true } => $"{cost.Hostname} is down. Start it and run 'skep node empty {cost.Hostname}', "
            + $"or if it is lost for good, restore its backups: skep node recover {cost.Hostname}",
        { Kind: DataKind.BindMount, Service.Length: > 0 } => $"To move {data.Name}: stop {data.Service}, copy the folder to the same path "
            + $"on another node, and pin the service there: {Pin(data.Service, "NODE")}",
        _ => $"skep node empty does not move {data.Name}, because no single-node service uses it. "
            + "Copy the data by hand",
    };

    private static string Pin(string service, string hostname) =>
        $"docker service update --constraint-add {NodeConstraint.OnHost(hostname)} {service}";
}
