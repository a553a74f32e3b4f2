using System.Diagnostics.CodeAnalysis;
using Google.Protobuf.Collections;
using Skep.Leader.Packing;

namespace Skep.Leader.Scheduling;

/// <summary>
/// The nodes that can take the tasks of one spec, as a tree by the placement preferences (spread over racks, then over hosts, …). Each task goes down the branches
/// with the fewest tasks of its service, and in the leaf to the best node: one without repeated failures, then with the fewest tasks of the service, then with the
/// fewest tasks. This takes O(log n) per task and level. The tree is valid while only its own placements change the loads of the nodes.
/// With packing, the best node is the one that crowds the first replicas least, and then the one with the best score.
/// </summary>
internal sealed class SpreadTree
{
    private readonly TaskSpecRecord _spec;
    private readonly DateTimeOffset _now;
    private readonly NodeFilters _filters;
    private readonly IReadOnlyList<NodeLoad> _nodes;
    private readonly (FirstReplicas Replicas, PackingScore Score)? _packing;
    private Branch _root = new();
    private bool _isOutdated;

    /// <param name="replicas">Null unless the tasks are packed. The tree counts its placements in it.</param>
    public SpreadTree(TaskSpecRecord spec, NodeFilters filters, IReadOnlyList<NodeLoad> nodes, DateTimeOffset now, FirstReplicas? replicas)
    {
        (_spec, _now, _filters, _nodes) = (spec, now, filters, nodes);
        _packing = replicas is null ? null : (replicas, new(nodes, spec.Spec));
        Build();
    }

    /// <summary>Calls <paramref name="place"/> with the best node for one task. Returns false if no node can take it.</summary>
    public bool TryPlace(Action<NodeLoad> place)
    {
        if (_isOutdated)
            Build();
        return TryPlace(_root, place);
    }

    private void Build()
    {
        (_root, _isOutdated) = (new(), false);
        var preferences = _spec.Spec.Placement?.Preferences ?? [];
        for (var i = 0; i < _nodes.Count; i++)
        {
            // Every node counts in its branch, even if it can take no more tasks: the branches are to be balanced as a whole.
            var tasks = _nodes[i].TasksOf(_spec.ServiceId);
            var leaf = Descend(_nodes[i].Node, preferences, tasks);
            if (_filters.Pass(_nodes[i]))
                leaf.Nodes.Enqueue(_nodes[i], RankOf(_nodes[i], i));
        }
        _root.Arrange();
    }

    private Branch Descend(Wire.Node node, RepeatedField<Wire.PlacementPreference> preferences, int tasks)
    {
        var branch = _root;
        branch.Tasks += tasks;
        foreach (var preference in preferences)
        {
            if (preference.Spread is not { } spread || ValueOf(node, spread.SpreadDescriptor) is not { } value)
                continue;
            branch = branch.Child(value);
            branch.Tasks += tasks;
        }
        return branch;
    }

    // A node without the label is in the branch of the empty value. A descriptor that is not a label makes no level.
    internal static string? ValueOf(Wire.Node node, string descriptor)
    {
        if (LabelOf(descriptor, "node.labels.") is { } nodeLabel)
            return node.Spec?.Annotations?.Labels.GetValueOrDefault(nodeLabel) ?? "";
        if (LabelOf(descriptor, "engine.labels.") is { } engineLabel)
            return node.Description?.Engine?.Labels.GetValueOrDefault(engineLabel) ?? "";
        return null;
    }

    private static string? LabelOf(string descriptor, string prefix) =>
        descriptor.Length > prefix.Length && descriptor.StartsWith(prefix, StringComparison.OrdinalIgnoreCase) ? descriptor[prefix.Length..] : null;

    private Rank RankOf(NodeLoad node, int index)
    {
        var failures = node.RecentFailures(_spec, _now);
        var (crowding, load) = _packing is var (replicas, score)
            ? (replicas.CrowdingOn(node.Node), score.Of(node))
            : (node.TasksOf(_spec.ServiceId), node.Tasks);
        return new Rank(failures >= NodeLoad.MaxFailures ? failures : 0, crowding, load, index);
    }

    private bool TryPlace(Branch branch, Action<NodeLoad> place)
    {
        if (branch.Children is null)
            return TryPlaceOnNode(branch, place);
        while (branch.Order.TryDequeue(out var child, out var rank))
        {
            // A branch that can take no more tasks is left out from now on.
            if (!TryPlace(child, place))
                continue;
            branch.Tasks++;
            branch.Order.Enqueue(child, rank with { Tasks = child.Tasks });
            return true;
        }
        return false;
    }

    private bool TryPlaceOnNode(Branch leaf, Action<NodeLoad> place)
    {
        if (!leaf.TryTakeBest(out var node, out var rank))
            return false;
        place(node);
        leaf.Tasks++;
        _isOutdated = _packing?.Replicas.Count(node.Node, 1) == true;
        if (!_filters.HasRoom(node))
            return true;
        if (_packing is null)
            leaf.Chosen.Enqueue((node, rank with { Crowding = rank.Crowding + 1, Load = rank.Load + 1 }));
        else
            leaf.Nodes.Enqueue(node, RankOf(node, rank.Index));
        return true;
    }

    private readonly record struct Rank(int Failures, int Crowding, double Load, int Index) : IComparable<Rank>
    {
        public int CompareTo(Rank other)
        {
            if (Failures != other.Failures)
                return Failures.CompareTo(other.Failures);
            if (Crowding != other.Crowding)
                return Crowding.CompareTo(other.Crowding);
            return Load != other.Load ? Load.CompareTo(other.Load) : Index.CompareTo(other.Index);
        }
    }

    private readonly record struct BranchRank(int Tasks, int Index) : IComparable<BranchRank>
    {
        public int CompareTo(BranchRank other) => Tasks != other.Tasks ? Tasks.CompareTo(other.Tasks) : Index.CompareTo(other.Index);
    }

    private sealed class Branch
    {
        /// <summary>The number of the service's tasks in this branch.</summary>
        public int Tasks { get; set; }

        /// <summary>Null in a leaf.</summary>
        public Dictionary<string, Branch>? Children { get; private set; }

        public PriorityQueue<Branch, BranchRank> Order { get; } = new();

        /// <summary>Nodes that were not chosen yet; with packing, all.</summary>
        public PriorityQueue<NodeLoad, Rank> Nodes { get; } = new();

        /// <summary>
        /// Chosen nodes with their present ranks. The best one is always first, without sorting: nodes are chosen in the order of their ranks, and each new task
        /// moves a rank back by the same amount.
        /// </summary>
        public Queue<(NodeLoad Node, Rank Rank)> Chosen { get; } = new();

        public bool TryTakeBest([MaybeNullWhen(false)] out NodeLoad node, out Rank rank)
        {
            if (Chosen.TryPeek(out var chosen) && (!Nodes.TryPeek(out _, out var first) || chosen.Rank.CompareTo(first) < 0))
            {
                (node, rank) = Chosen.Dequeue();
                return true;
            }
            return Nodes.TryDequeue(out node, out rank);
        }

        public Branch Child(string value)
        {
            Children ??= [];
            if (!Children.TryGetValue(value, out var child))
                Children[value] = child = new Branch();
            return child;
        }

        public void Arrange()
        {
            if (Children is null)
                return;
            var index = 0;
            foreach (var child in Children.Values)
            {
                child.Arrange();
                Order.Enqueue(child, new BranchRank(child.Tasks, index++));
            }
        }
    }
}
