using System.Globalization;
using System.Text;

namespace Skep.View;

/// <summary>
/// How the agents of skep monitor write down each minute, in lines of text: those of the tasks, SERVICE:TASK:NUMBERS, and then that of the node, which ends the minute. Engines cut lines
/// that are longer than 16 KiB.
/// </summary>
public static class UsageNotes
{
    /// <summary>The service that writes them into its log.</summary>
    public const string Service = "skep-monitor_agent";

    private const string TasksMark = "tasks";
    private const string NodeMark = "node";
    private const int LongestLine = 15 << 10;
    private const int Figures = 10;

    public static IEnumerable<string> Write(Usage node, IEnumerable<TaskUsage> tasks)
    {
        ArgumentNullException.ThrowIfNull(node);
        ArgumentNullException.ThrowIfNull(tasks);
        var line = new StringBuilder(TasksMark);
        foreach (var entry in tasks.Select(task => $" {task.Service}:{task.Task}:{Text(task.Usage)}"))
        {
            if (line.Length + entry.Length > LongestLine)
            {
                yield return line.ToString();
                line.Clear().Append(TasksMark);
            }
            line.Append(entry);
        }
        yield return line.ToString();
        yield return $"{NodeMark} {Text(node)}";
    }

    /// <summary>Reads the lines of one agent, the oldest first. A minute without its end is left out, as is all else that the agent may have said.</summary>
    public static IEnumerable<NodeMinute> Read(string nodeId, IEnumerable<(DateTimeOffset Time, string Text)> lines)
    {
        ArgumentNullException.ThrowIfNull(lines);
        var tasks = new List<TaskUsage>();
        foreach (var (time, text) in lines)
        {
            var words = text.Split(' ');
            if (words[0] == TasksMark)
            {
                tasks.AddRange(words.Skip(1).Select(TaskOf).OfType<TaskUsage>());
            }
            else if (words is [NodeMark, var figures] && UsageOf(figures) is { } node)
            {
                yield return new NodeMinute(time, nodeId, node, tasks);
                tasks = [];
            }
        }
    }

    private static TaskUsage? TaskOf(string word) => word.Split(':', 3) is [var service, var task, var figures] && UsageOf(figures) is { } usage ? new TaskUsage(service, task, usage) : null;

    private static string Text(Usage usage) => string.Create(CultureInfo.InvariantCulture,
        $"{usage.Cores:0.###}:{usage.CoresLimit:0.###}:{usage.Memory:0}:{usage.MemoryLimit:0}:{usage.Received:0}:{usage.Sent:0}:{usage.Read:0}:{usage.Written:0}:{usage.Disk:0}:{usage.DiskLimit:0}");

    private static Usage? UsageOf(string text)
    {
        var parts = text.Split(':');
        var figures = new double[Figures];
        if (parts.Length < Figures || !Enumerable.Range(0, Figures).All(i => double.TryParse(parts[i], NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out figures[i]) && double.IsFinite(figures[i])))
            return null;
        return new Usage(figures[0], figures[1], figures[2], figures[3], figures[4], figures[5], figures[6], figures[7], figures[8], figures[9]);
    }
}
