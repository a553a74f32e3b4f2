using System.Text.Json;
using Skep.Docker;

namespace Skep.View;

/// <summary>A cluster at one moment, and what people are shown of it. Nothing in it changes.</summary>
public abstract partial class ClusterPicture
{
    public abstract string Version { get; }

    public abstract string Cluster { get; }

    public abstract bool IsSkep { get; }

    /// <summary>The labels of the swarm.</summary>
    protected abstract IReadOnlyDictionary<string, string>? Labels { get; }

    public abstract DateTimeOffset Time { get; }

    public abstract IReadOnlyList<NodeRow> Nodes { get; }

    public abstract IReadOnlyList<ServiceRow> Services { get; }

    public abstract IReadOnlyList<NetworkRow> Networks { get; }

    public abstract IReadOnlyList<ManagerRow> Managers { get; }

    /// <summary>Without a leader, nobody notices that a node is lost.</summary>
    private IReadOnlyList<NodeRow> ShownNodes =>
        field ??= HasLeader ? Nodes : [.. Nodes.Select(node => node with { State = NodeState.Unknown })];

    public RowPage<NodeRow> NodesOf(RowQuery query) =>
        Page(ShownNodes.Where(node => query.Node.Length == 0 || node.Id == query.Node), query, HasFault, RowOrder.KeyOf, Passes);

    public RowPage<StackRow> StacksOf(RowQuery query) => Page(
        [.. Services.Where(service => service.Stack.Length > 0 && (query.Stack.Length == 0 || service.Stack == query.Stack)).GroupBy(service => service.Stack).OrderBy(stack => stack.Key, StringComparer.Ordinal)
            .Select(stack => new StackRow(stack.Key, stack.Count(), stack.Count(service => service.IsWhole), stack.Sum(service => service.Running), stack.Sum(service => service.Wanted))
            {
                Repository = Repositories.FirstOrDefault(repository => repository.Subject.Name == stack.Key)?.Text,
            })],
        query, stack => stack.Whole < stack.Services, RowOrder.KeyOf, (filter, stack) => filter.Passes(stack.Name));

    public RowPage<ServiceRow> ServicesOf(RowQuery query) => WithAddresses(Page(query.Service.Length == 0 ? Listed(query) : [.. Services.Where(service => service.Id == query.Service).Select(WithImages)], query, service => !service.IsWhole || service.Update.EndsWith("paused", StringComparison.Ordinal), RowOrder.KeyOf,
        (filter, service) => filter.Passes([service.Name, service.Image, service.Mode, service.Stack, service.Update, service.Id,
            .. service.Ports.Select(port => $"{port}")])));

    public RowPage<NetworkRow> NetworksOf(RowQuery query) => Page(Networks, query, network => network.Size > 0 && network.Used >= network.Size, RowOrder.KeyOf,
        (filter, network) => filter.Passes(network.Name, network.Driver, network.Subnet, network.Id));

    public RowPage<TaskRow> TasksOf(RowQuery query)
    {
        ArgumentNullException.ThrowIfNull(query);
        var filter = new RowFilter(query.Filter);
        var sets = query.Sort.Length > 0 ? [SortedTasks(query)] : SetsOf(query);
        var (total, skip, rows) = (0, Math.Max(0, query.Skip), new List<TaskRow>());
        var take = Math.Clamp(query.Take, 0, RowQuery.MaxTake);
        foreach (var set in sets)
        {
            if (filter.IsEmpty)
            {
                // A cluster has up to a million tasks. Rows are made only for those that are shown.
                if (rows.Count < take && total + set.Count > skip)
                    rows.AddRange(set.Rows.Skip(Math.Max(0, skip - total)).Take(take - rows.Count));
                total += set.Count;
                continue;
            }
            foreach (var task in set.Rows)
            {
                var passes = filter.Passes(task.Name, task.Node, task.State.Name(), task.Error, task.Image, task.Id);
                if (passes && total++ >= skip && rows.Count < take)
                    rows.Add(task);
            }
        }
        return new(total, rows);
    }

    public byte[] MapAsJson(string label) => JsonSerializer.SerializeToUtf8Bytes(MapBy(label), ViewJson.Default.IReadOnlyListNodeGroup);

    public IReadOnlyList<NodeGroup> MapBy(string label)
    {
        ArgumentNullException.ThrowIfNull(label);
        return [.. ShownNodes.GroupBy(node => label.Length > 0 ? node.Labels.GetValueOrDefault(label, "") : "").OrderBy(group => group.Key.Length == 0).ThenBy(group => group.Key, StringComparer.Ordinal).Select(group => new NodeGroup(group.Key, [.. group.Select(Cell)]))];
    }

    /// <summary>A service's tasks: by slot, and the newest first within one.</summary>
    /// <param name="faults">Only those that do not simply run (<see cref="TaskStates.IsOdd"/>).</param>
    protected abstract TaskSet TasksOfService(string serviceId, bool faults);

    /// <summary>The image of each task of a service that runs.</summary>
    protected abstract IEnumerable<string> RunningImages(string serviceId);

    protected abstract TaskSet TasksOnNode(string nodeId, bool faults);

    /// <summary>What the cluster says of the addresses of its services. It is asked only if there are edges.</summary>
    /// <param name="suffix">That of a namespace's objects, such as @team-a; empty for those without one.</param>
    protected virtual Addresses ReadAddresses(string suffix) => Addresses.None;

    /// <summary>Every service on each of its networks.</summary>
    protected virtual IEnumerable<Routes.NetworkUse> NetworkUses => [];

    /// <summary>The services with mounts.</summary>
    protected virtual IEnumerable<DataService> DataServices => [];

    /// <summary>The labels of secrets, at least of those that open backups.</summary>
    protected virtual IEnumerable<IReadOnlyDictionary<string, string>?> SecretLabels => [];

    /// <summary>The tasks of the service or node, or all, in the order that the query wants.</summary>
    protected virtual TaskSet SortedTasks(RowQuery query)
    {
        var rows = SetsOf(query).SelectMany(set => set.Rows).ToList();
        return new(rows.Count, new RowOrder(query.Sort).Sort(rows, RowOrder.KeyOf));
    }

    private IEnumerable<TaskSet> SetsOf(RowQuery query) => query.Service.Length > 0 ? [TasksOfService(query.Service, query.Faults)]
        : query.Node.Length > 0 ? [TasksOnNode(query.Node, query.Faults)]
        : Services.Select(service => TasksOfService(service.Id, query.Faults));

    private IReadOnlyList<ServiceRow> Listed(RowQuery query) =>
        query.Stack.Length > 0 ? [.. Services.Where(service => service.Stack == query.Stack || service.Application == query.Stack)]
        : query.HidesSystem ? [.. Services.Where(service => service.Application.Length > 0)]
        : Services;

    private ServiceRow WithImages(ServiceRow service) => service with { Images = [.. RunningImages(service.Id).CountBy(image => image).OrderByDescending(image => image.Value).Select(image => new ImageUse(image.Key, image.Value))] };

    /// <summary>Only those that are shown get them.</summary>
    private RowPage<ServiceRow> WithAddresses(RowPage<ServiceRow> page)
    {
        var addresses = _addresses.Value.Rows.ToLookup(address => address.ServiceId, address => address.Address);
        return addresses.Count == 0 ? page : page with { Rows = [.. page.Rows.Select(service => service with { Addresses = [.. addresses[service.Id]] })] };
    }

    private static bool HasFault(NodeRow node) =>
        NodeTrust.IsTrusted(node.Labels) && (node.State != NodeState.Ready || node.Manager == ManagerRole.Unreachable);

    private static NodeCell Cell(NodeRow node)
    {
        var state = node.State switch
        {
            NodeState.Ready => node.Availability switch { "drain" => 'x', "pause" => 'p', _ => 'r' },
            _ when !NodeTrust.IsTrusted(node.Labels) => 'o',
            NodeState.Down => 'd',
            _ => 'u',
        };
        var load = Math.Max(node.Cpus > 0 ? node.ReservedCpus / node.Cpus : 0, node.Memory > 0 ? (double)node.ReservedMemory / node.Memory : 0);
        return new(node.Id, node.Name, state, (int)Math.Round(100 * load), node.Tasks);
    }

    private static bool Passes(RowFilter filter, NodeRow node) => filter.Passes([
        node.Name, node.State.Name(), node.Availability, node.Manager.Name(), node.Address, node.Engine, node.Id,
        .. node.Labels.Select(label => $"{label.Key}={label.Value}")]);

    private static RowPage<T> Page<T>(
        IEnumerable<T> rows, RowQuery query, Func<T, bool> hasFault, Func<T, string, RowKey> keyOf, Func<RowFilter, T, bool> passes)
    {
        var filter = new RowFilter(query.Filter);
        var found = rows.Where(row => (!query.Faults || hasFault(row)) && (filter.IsEmpty || passes(filter, row))).ToList();
        return new(found.Count, [.. new RowOrder(query.Sort).Sort(found, keyOf).Skip(Math.Max(0, query.Skip)).Take(Math.Clamp(query.Take, 0, RowQuery.MaxTake))]);
    }
}

/// <summary>Some tasks. Their rows are made when they are read.</summary>
public sealed record TaskSet(int Count, IEnumerable<TaskRow> Rows);
