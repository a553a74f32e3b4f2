using Skep.Docker;

namespace Skep.View;

/// <summary>What decides the place of a row: first the text, and then the number.</summary>
public readonly record struct RowKey(string Text, double Number = 0)
{
    public static RowKey Of(double number) => new("", number);

    /// <summary>How full something is.</summary>
    public static RowKey Of(double part, double whole) => Of(whole > 0 ? part / whole : 0);

    internal static IComparer<RowKey> Order { get; } = Comparer<RowKey>.Create((a, b) => string.Compare(a.Text, b.Text, StringComparison.OrdinalIgnoreCase) is not 0 and var texts ? texts : a.Number.CompareTo(b.Number));
}

/// <summary>The order of a list by one of its columns, and then by name.</summary>
/// <param name="text">See <see cref="RowQuery.Sort"/>.</param>
public sealed class RowOrder(string text)
{
    private const string Name = "name";

    private readonly string _column = text.TrimStart('-');
    private readonly bool _isBackwards = text.StartsWith('-');

    /// <summary>Sorts without more work than the rows that are read need.</summary>
    /// <param name="keyOf">The key of a row in a column. Columns that it does not know are equal for all.</param>
    public IEnumerable<T> Sort<T>(IEnumerable<T> rows, Func<T, string, RowKey> keyOf) => _column.Length == 0
        ? rows
        : (_isBackwards ? rows.OrderByDescending(row => keyOf(row, _column), RowKey.Order) : rows.OrderBy(row => keyOf(row, _column), RowKey.Order)).ThenBy(row => keyOf(row, Name), RowKey.Order);

    internal static RowKey KeyOf(NodeRow node, string column) => column switch
    {
        Name => new(node.Name),
        "state" => new($"{node.State.Name()} {node.Availability}"),
        "tasks" => RowKey.Of(node.Tasks),
        "cpus" => RowKey.Of(node.ReservedCpus, node.Cpus),
        "memory" => RowKey.Of(node.ReservedMemory, node.Memory),
        "manager" => new(node.Manager.Name()),
        "engine" => new(node.Engine),
        _ => default,
    };

    internal static RowKey KeyOf(ServiceRow service, string column) => column switch
    {
        Name => new(service.Name),
        "running" => RowKey.Of(service.Running, service.Wanted),
        "tasks" => RowKey.Of(service.Wanted),
        "image" => new(service.Image),
        "ports" => new(service.Ports.Count > 0 ? $"{service.Ports[0]}" : ""),
        "updated" => RowKey.Of(-service.UpdatedAt.UtcTicks),
        _ => default,
    };

    internal static RowKey KeyOf(StackRow stack, string column) => column switch
    {
        Name => new(stack.Name),
        "services" => RowKey.Of(stack.Whole, stack.Services),
        "tasks" => RowKey.Of(stack.Wanted),
        _ => default,
    };

    internal static RowKey KeyOf(ApplicationRow application, string column) => column switch
    {
        Name => new(application.Name),
        "health" => RowKey.Of(Applications.RankOf(application)),
        "release" => RowKey.Of(-(application.Release?.Time?.UtcTicks ?? 0)),
        "requests" => RowKey.Of(application.Requests?.Total ?? -1),
        "errors" => RowKey.Of(application.Requests?.Failed ?? -1),
        _ => default,
    };

    internal static RowKey KeyOf(TaskRow task, string column) => column switch
    {
        Name => new(task.Service, int.TryParse(task.Name.AsSpan(task.Name.LastIndexOf('.') + 1), out var slot) ? slot : 0),
        "state" => new(task.State.Name()),
        "since" => RowKey.Of(-task.Since.UtcTicks),
        "node" => new(task.Node),
        "image" => new(task.Image),
        "error" => new(task.Error),
        _ => default,
    };

    internal static RowKey KeyOf(NetworkRow network, string column) => column switch
    {
        Name => new(network.Name),
        "used" => RowKey.Of(network.Used, network.Size),
        "subnet" => new(network.Subnet),
        "driver" => new(network.Driver),
        _ => default,
    };
}
