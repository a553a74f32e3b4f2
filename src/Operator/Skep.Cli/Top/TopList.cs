using System.Globalization;
using Skep.Docker;
using Skep.View;

namespace Skep.Cli.Top;

/// <summary>How a text is meant. The terminal gives each a colour of its own.</summary>
internal enum Tone
{
    Plain,
    Faint,
    Good,
    Warning,
    Critical,
    Title,

    /// <summary>The cluster's name, in the colour that its owner chose.</summary>
    Cluster,
}

/// <summary>A column of a list.</summary>
/// <param name="Width">In characters; 0 for what is left of the line.</param>
/// <param name="IsMarked">Whether it has the colour of its row.</param>
internal sealed record TopColumn(string Title, int Width, bool IsNumber = false, bool IsMarked = false);

/// <summary>A line of a list.</summary>
/// <param name="ServiceId">The service that it is about; empty for none.</param>
/// <param name="NodeId">The node that it is about; empty for none.</param>
/// <param name="Task">The task that it is about; null for none.</param>
internal sealed record TopRow(string Name, Tone Tone, IReadOnlyList<string> Cells, string ServiceId = "", string NodeId = "", TaskRow? Task = null);

/// <summary>A list that people can go to with :NAME.</summary>
/// <param name="Names">What people type for it, k9s's habits included.</param>
internal sealed record TopList(string Title, IReadOnlyList<string> Names, IReadOnlyList<TopColumn> Columns, Func<IClusterView, RowQuery, DateTimeOffset, CancellationToken, Task<RowPage<TopRow>>> LoadAsync)
{
    public static readonly TopList Services = new("Services", ["services", "service", "svc", "s"],
        [new("NAME", 28, IsMarked: true), new("TASKS", 11, IsNumber: true, IsMarked: true), new("CPU", 5, IsNumber: true), new("MEMORY", 7, IsNumber: true), new("MODE", 14), new("UPDATE", 16), new("PORTS", 18), new("IMAGE", 0)],
        async (view, query, _, cancellation) => Page(await view.ServicesAsync(query, cancellation), service => new TopRow(
            service.Name,
            service.Health switch { "critical" => Tone.Critical, "warning" => Tone.Warning, "off" => Tone.Faint, _ => Tone.Plain },
            [service.Name, service.Standing.Replace(" of ", "/", StringComparison.Ordinal), Cores(service.Used),
                Memory(service.Used), service.Mode, service.Update.Replace('_', ' '),
                string.Join(' ', [.. service.Addresses, .. service.Ports.Select(port => $"{port}")]), service.Image],
            ServiceId: service.Id)));

    public static readonly TopList Nodes = new("Nodes", ["nodes", "node", "no", "n"],
        [new("NAME", 24, IsMarked: true), new("STATE", 12, IsMarked: true), new("AVAILABILITY", 12), new("MANAGER", 11), new("TASKS", 6, IsNumber: true), new("CPU", 5, IsNumber: true), new("RESERVED", 8, IsNumber: true), new("MEMORY", 6, IsNumber: true), new("RESERVED", 8, IsNumber: true), new("ENGINE", 10), new("ADDRESS", 0)],
        async (view, query, _, cancellation) => Page(await view.NodesAsync(query, cancellation), RowOf));

    public static readonly TopList Tasks = new("Tasks", ["tasks", "task", "ps", "t"],
        [new("NAME", 28, IsMarked: true), new("NODE", 20), new("STATE", 10, IsMarked: true), new("SINCE", 6, IsNumber: true), new("CPU, MEMORY, IMAGE; OR ERROR", 0)],
        async (view, query, now, cancellation) => Page(await view.TasksAsync(query, cancellation), task => RowOf(task, now)));

    public static readonly TopList Networks = new("Networks", ["networks", "network", "net"],
        [new("NAME", 28, IsMarked: true), new("DRIVER", 10), new("SUBNET", 20), new("USED", 8, IsNumber: true), new("FREE", 8, IsNumber: true, IsMarked: true), new("", 0)],
        async (view, query, _, cancellation) => Page(await view.NetworksAsync(query, cancellation), network => new TopRow(
            network.Name,
            network.Size > 0 && network.Used >= network.Size ? Tone.Critical : Tone.Plain,
            [network.Name, network.Driver, network.Subnet, network.Size > 0 ? Number(network.Used) : "", network.Size > 0 ? Number(Math.Max(0, network.Size - network.Used)) : "", network.IsIngress ? "published ports" : ""])));

    public static readonly IReadOnlyList<TopList> All = [Services, Nodes, Tasks, Networks];

    private static TopRow RowOf(NodeRow node)
    {
        var tone = node.State != NodeState.Ready ? Tone.Critical
            : node.Manager == ManagerRole.Unreachable ? Tone.Warning
            : node.TakesTasks() ? Tone.Plain : Tone.Faint;
        string[] cpu = [Share(node.Used?.Cores ?? 0, node.Used?.CoresLimit ?? 0), Share(node.ReservedCpus, node.Cpus)];
        string[] memory = [Share(node.Used?.Memory ?? 0, node.Used?.MemoryLimit ?? 0), Share(node.ReservedMemory, node.Memory)];
        string[] state = [node.State.Name(), node.Availability, node.Manager.Name(), Number(node.Tasks)];
        return new(node.Name, tone, [node.Name, .. state, .. cpu, .. memory, node.Engine, node.Address], NodeId: node.Id);
    }

    private static TopRow RowOf(TaskRow task, DateTimeOffset now)
    {
        var tone = TaskStates.IsFailure(task.State) ? Tone.Critical
            : task.State == TaskState.Running ? Tone.Plain
            : task.IsGivenUp() || task.State == TaskState.Complete ? Tone.Faint : Tone.Warning;
        var name = task.NodeId.Length > 0 && task.Name.EndsWith(task.NodeId, StringComparison.Ordinal) ? task.Service : task.Name;
        var usage = task.Used is null ? "" : $"{Cores(task.Used),5}  {Memory(task.Used),7}  ";
        var detail = task.Error.Length > 0 ? task.Error : usage + ImageName.Short(task.Image);
        return new(task.Name, tone, [name, task.Node, task.State.Name(), Ago(now - task.Since), detail], task.ServiceId, task.NodeId, task);
    }

    private static RowPage<TopRow> Page<T>(RowPage<T> page, Func<T, TopRow> row) => new(page.Total, [.. page.Rows.Select(row)]);

    private static string Cores(Usage? used) => used?.Cores.ToString("0.00", CultureInfo.InvariantCulture) ?? "";

    private static string Memory(Usage? used) => used is null ? "" : Quantities.Size(used.Memory);

    private static string Number(long number) => number.ToString(CultureInfo.InvariantCulture);

    private static string Share(double part, double whole) => whole > 0 ? $"{Math.Round(100 * part / whole).ToString(CultureInfo.InvariantCulture)}%" : "";

    internal static string Ago(TimeSpan time) => time switch
    {
        { TotalSeconds: < 100 } => $"{Math.Max(0, (int)time.TotalSeconds)}s",
        { TotalMinutes: < 100 } => $"{(int)time.TotalMinutes}m",
        { TotalHours: < 48 } => $"{(int)time.TotalHours}h",
        _ => $"{(int)time.TotalDays}d",
    };
}
